//! FL-G004: objects are applied to a namespace that is never created.

use std::cell::LazyCell;
use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use link::{Cause, ClusterResourceRef, Import, Linked, ResourceRef};
use model::Component;
use rustc_hash::FxHashMap;

use crate::compat::legacy;
use crate::framework::package_advice::{ADD_IMPORT, PackageAdvice};
use crate::message::message;
use crate::{Evidence, External, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-G004",
    name: "missing-namespace",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "an object is applied to a namespace that is never created",
    check,
};

pub(crate) const IN_PACKAGES: PackageAdvice = PackageAdvice::HelpFor(|finding| {
    // A finding that suggests another name has no external.
    let remedy = match finding.external {
        Some(_) => "add the Namespace to `resources`",
        None => "correct the spelling of the namespace, or add it to `resources`",
    };
    Some(format!("{remedy}; if {ADD_IMPORT}").into())
});

/// The maximum number of components listed in notes.
const MAX_LISTED: usize = 6;

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let mut missing: BTreeMap<&ClusterResourceRef, Vec<&Import>> = BTreeMap::new();
    for import in &linked.imports {
        if matches!(import.cause, Cause::Namespace | Cause::TargetNamespace)
            && linked.is_missing(import)
        {
            missing.entry(&import.place).or_default().push(import);
        }
    }

    for (at, component) in linked.world.components.iter().enumerate() {
        check_remote_storage(linked, at, component, sink);
    }

    let decoys = LazyCell::new(|| Decoys::new(linked));
    for (place, imports) in missing {
        if let ResourceRef::Namespace(name) = &place.item {
            report(linked, &decoys, place, name, &imports, sink);
        }
    }
}

/// Settings and objects that appear to create a namespace but do not.
#[derive(Default)]
struct Decoys<'a> {
    /// The first release in each namespace that has `createNamespace` but no other target.
    releases: FxHashMap<&'a str, &'a Component>,
    /// The API group of the first custom resource of kind Namespace, by cluster and name.
    groups: FxHashMap<[&'a str; 2], &'a str>,
}

impl<'a> Decoys<'a> {
    fn new(linked: &Linked<'a>) -> Self {
        let mut decoys = Decoys::default();
        for component in &linked.world.components {
            if component.creates_namespace() && component.target_namespace().is_none() {
                decoys
                    .releases
                    .entry(&component.key.namespace)
                    .or_insert(component);
            }

            for identity in component.objects().iter().map(|object| &object.identity) {
                if identity.kind == "Namespace" && !identity.group.is_empty() {
                    decoys
                        .groups
                        .entry([&component.cluster, &identity.name])
                        .or_insert(&identity.group);
                }
            }
        }

        decoys
    }
}

fn report(
    linked: &Linked<'_>,
    decoys: &Decoys<'_>,
    place: &ClusterResourceRef,
    name: &str,
    imports: &[&Import],
    sink: &mut Sink<'_>,
) {
    let Some(first) = imports.first() else { return };
    let mut users: Vec<EcoString> = imports
        .iter()
        .map(|import| linked.name(import.component))
        .collect();
    // A release and its hooks import the namespace separately.
    users.dedup();

    let verb = if users.len() == 1 { "needs" } else { "need" };
    let message = message!(
        "namespace `{name}` is never created, but {} {verb} it",
        phrases::list(&users)
    );
    let mut report = sink
        .report(imports.iter().map(|import| import.component), message)
        .key(name)
        .key(legacy::names(&users))
        .at(first.span);
    if let Some(object) = linked.objects(first).next() {
        report = report.object(&object.identity);
    }

    for import in imports.iter().take(MAX_LISTED) {
        report = report.detail_of(demand(linked, import), import.span, import.component);
    }

    report = report.detail(eco_format!(
        "the apply fails with: namespaces \"{name}\" not found"
    ));
    for reason in ineffective_producers(decoys, &place.cluster, name) {
        report = report.detail(reason);
    }

    let near = linked.near_match(place);
    let external = match near {
        Some(_) => None,
        None => Some(External::Namespace(name.into())),
    };
    let help = match near {
        Some(near) => eco_format!("did you mean namespace `{near}`? Otherwise "),
        None => EcoString::new(),
    };

    let user = linked.name(first.component);
    let add = eco_format!(
        "add a manifest for Namespace `{name}` to `{user}` or its parent Kustomization; if it is \
         created outside Git, list it under `externals.namespaces` in the fluxlint configuration"
    );
    report
        .help(eco_format!("{help}{add}"))
        .external(external)
        .missing(imports)
        .done();
}

/// Describes the objects that a component applies to the namespace.
fn demand(linked: &Linked<'_>, import: &Import) -> EcoString {
    let mut objects = linked.objects(import);
    match objects.next() {
        None => linked.describe_import(import),
        Some(first) => {
            let more = match objects.count() {
                0 => EcoString::new(),
                more => eco_format!(" and {}", phrases::count(more, "other object")),
            };
            eco_format!(
                "`{}` applies {}{more}",
                linked.name(import.component),
                phrases::object(&first.identity)
            )
        }
    }
}

/// Explains settings and objects that appear to create the namespace but do not.
fn ineffective_producers(decoys: &Decoys<'_>, cluster: &str, name: &str) -> Vec<EcoString> {
    let mut reasons = Vec::new();
    if let Some(release) = decoys.releases.get(name) {
        reasons.push(eco_format!(
            "`install.createNamespace` of `{}` has no effect, because the HelmRelease itself is \
             in that namespace and is rejected first",
            release.key
        ));
    }

    if let Some(group) = decoys.groups.get(&[cluster, name]) {
        reasons.push(eco_format!(
            "Namespace `{name}` of API group `{group}` is a custom resource, not a Kubernetes \
             namespace",
        ));
    }

    reasons
}

/// Checks the default storage namespace of a release in another cluster. That cluster's content
/// is unknown, but it rarely has the namespace of the HelmRelease.
fn check_remote_storage(linked: &Linked<'_>, at: usize, release: &Component, sink: &mut Sink<'_>) {
    let Some(kube_config) = release.spec.kube_config() else {
        return;
    };

    let name = &release.key.namespace;
    let storage = ClusterResourceRef {
        cluster: release.cluster.clone(),
        item: ResourceRef::Namespace(name.clone()),
    };
    let Some(target) = release.target_namespace().filter(|target| *target != name) else {
        return;
    };

    if !release.key.kind.installs_chart()
        || release.field(&["spec", "storageNamespace"]).is_some()
        || storage.item.is_undecided()
        || linked.given.has(&storage)
        || !linked.exports.producers(&storage).is_empty()
    {
        return;
    }

    let message = message!(
        "namespace `{name}` is never created in the target cluster of `{}`",
        release.key
    );
    sink.report([at], message).key(name).key(linked.name(at)).severity(Severity::Warning).at(kube_config.span)
.detail(eco_format!("Helm stores the release there, so unless it exists the install fails with: namespaces \"{name}\" not found"))
.help(eco_format!("set `storageNamespace: {target}`")).done();
}
