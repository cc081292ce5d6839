//! Flux kinds that are not components.

use yaml::Node;

use crate::entry::{ANY, Entry, Fact, SECRET};
use crate::fields::{get, list, name_or, named};
use crate::types::{Created, GroupKind, Namespaces, Purpose, Requirement, Resource};

/// The API group of Flux sources.
pub const SOURCE_GROUP: &str = "source.toolkit.fluxcd.io";

pub(super) const ENTRIES: &[Entry] = &[
    Entry::AddsKeys("fluxcd.controlplane.io/copyFrom"),
    Entry::AddsKeys("fluxcd.controlplane.io/convertKubeConfigFrom"),
    Entry::Kinds(SOURCE_GROUP, &[ANY], SOURCE),
    Entry::Kinds("image.toolkit.fluxcd.io", &["ImageRepository"], SOURCE),
    Entry::Kinds(
        "notification.toolkit.fluxcd.io",
        &["Receiver"],
        &[
            Fact::Credentials(SECRET, "spec.secretRef.name"),
            Fact::UnhealthyUntilReconciled(|_| true),
        ],
    ),
    Entry::Kinds(
        "source.extensions.fluxcd.io",
        &["ArtifactGenerator"],
        &[
            Fact::CreatesWith(artifacts),
            // A pattern yields one artifact per matching directory.
            Fact::CreatesUnknown(|object| get(object.node, "spec.pathPattern").is_some()),
            Fact::RequiresWith(generator_sources),
        ],
    ),
];

const SOURCE: &[Fact] = &[
    Fact::Credentials(SECRET, "spec.secretRef.name"),
    Fact::Credentials(SECRET, "spec.certSecretRef.name"),
    Fact::Credentials(SECRET, "spec.proxySecretRef.name"),
    Fact::Credentials(SECRET, "spec.verify.secretRef.name"),
    Fact::Credentials(SECRET, "spec.sts.secretRef.name"),
    Fact::Credentials(SECRET, "spec.sts.certSecretRef.name"),
    Fact::Credentials(
        GroupKind::new("", "ServiceAccount"),
        "spec.serviceAccountName",
    ),
    Fact::RequiresWith(upstream_sources),
    Fact::UnhealthyUntilReconciled(is_fetched),
];

/// Whether source-controller fetches a source. A HelmRepository of type `oci` is static.
pub fn is_fetched(source: Resource<'_>) -> bool {
    source.kind != "HelmRepository" || source.node.str_at(&["spec", "type"]) != Some("oci")
}

fn upstream_sources(source: Resource<'_>) -> Vec<Requirement> {
    let chart_source = get(source.node, "spec.sourceRef")
        .filter(|_| source.kind == "HelmChart")
        .and_then(|reference| upstream(source, reference, None));
    let included = list(source.node, "spec.include")
        .iter()
        .filter_map(|entry| upstream(source, entry.get("repository")?, Some("GitRepository")));
    chart_source.into_iter().chain(included).collect()
}

fn generator_sources(generator: Resource<'_>) -> Vec<Requirement> {
    list(generator.node, "spec.sources")
        .iter()
        .filter_map(|source| upstream(generator, source, None))
        .collect()
}

fn upstream(object: Resource<'_>, reference: &Node, kind: Option<&str>) -> Option<Requirement> {
    Some(Requirement::new(
        Purpose::Upstream,
        SOURCE_GROUP,
        kind.or_else(|| reference.str_at(&["kind"]))?,
        &name_or(reference, "namespace", object.namespace),
        named(reference, "name")?,
    ))
}

fn artifacts(generator: Resource<'_>) -> Vec<Created> {
    list(generator.node, "spec.artifacts")
        .iter()
        .filter_map(|artifact| {
            let (name, span) = named(artifact, "name")?;
            Some(Created {
                kind: GroupKind::new(SOURCE_GROUP, "ExternalArtifact"),
                name,
                namespaces: Namespaces::One(name_or(artifact, "namespace", generator.namespace)),
                span,
            })
        })
        .collect()
}
