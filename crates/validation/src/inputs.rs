//! The variables, values and files that objects are rendered from, and whether they are known.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use model::{Component, Identity, Object, Problem, Reference, RenderedEntrypoint};
use yaml::{Node, Span};

use crate::{Cluster, Diagnostic, RuleId};

/// Reports the plain manifests that could not be read.
pub(crate) fn check(cluster: &Cluster<'_>) -> Vec<Diagnostic> {
    let mut found = Vec::new();
    for (id, component) in cluster
        .components()
        .filter(|_| cluster.entrypoint.standalone)
    {
        for problem in &component.problems {
            if let Problem::Build { message, span, .. } = problem {
                let diagnostic = Diagnostic::new(
                    RuleId::BUILD_FAILED,
                    id,
                    span.unwrap_or(Span::NONE),
                    message,
                );
                found.push(
                    diagnostic
                        .key("manifest")
                        .help("fix the manifest, or leave it out of the input"),
                );
            }
        }
    }

    found
}

/// Finds a ConfigMap or Secret that `consumer` reads, and the component that applies it.
pub(crate) fn find<'a>(
    entrypoint: &'a RenderedEntrypoint,
    consumer: &Component,
    reference: &Reference,
) -> Option<(&'a Component, &'a Object)> {
    let mut components = entrypoint
        .components
        .iter()
        .filter(|component| component.cluster == consumer.home);
    components.find_map(|component| {
        let object = component.objects().iter().find(|object| {
            let identity = &object.identity;
            identity.name == reference.name
                && identity.kind == reference.kind
                && identity.namespace == reference.namespace
        })?;
        Some((component, object.as_ref()))
    })
}

/// Returns each value of a ConfigMap or Secret with its decoded text.
pub(crate) fn data(object: &Object) -> Vec<(&Node, String)> {
    let mut values = Vec::new();
    for (field, is_encoded) in [
        ("data", object.identity.kind == "Secret"),
        ("stringData", false),
    ] {
        for entry in object.node.get(field).into_iter().flat_map(Node::entries) {
            let text = entry
                .value
                .text()
                .map_or_else(|| yaml::to_json(&entry.value), ToString::to_string);
            let decoded = is_encoded
                .then(|| STANDARD.decode(text.replace(['\n', '\r'], "")).ok())
                .flatten();
            values.push((
                &entry.value,
                decoded
                    .and_then(|bytes| String::from_utf8(bytes).ok())
                    .unwrap_or(text),
            ));
        }
    }

    values
}

pub(crate) fn contains_unknown(node: &Node) -> bool {
    node.unknown
        || node
            .text()
            .is_some_and(|text| yaml::unknown::contains_part(text))
        || node.items().iter().any(contains_unknown)
        || node
            .entries()
            .iter()
            .any(|entry| contains_unknown(&entry.key) || contains_unknown(&entry.value))
}

/// Returns the locations in an object where substitution failed. Other rules report those.
pub(crate) fn failed_substitutions(component: &Component, identity: &Identity) -> Vec<Span> {
    component
        .problems
        .iter()
        .filter_map(|problem| match problem {
            // The name itself may contain the variable.
            Problem::UndefinedVariable { object, span, .. }
            | Problem::UnsupportedExpression { object, span, .. }
                if object.kind == identity.kind
                    && (object.name == identity.name || object.name.contains('$')) =>
            {
                Some(*span)
            }
            _ => None,
        })
        .collect()
}

/// Whether the cluster may replace a `${…}` that remains in a component's objects: substitution
/// failed, or `postBuild` may come from outside Git or from a mutating webhook.
pub(crate) fn may_be_substituted(cluster: &Cluster<'_>, component: &Component) -> bool {
    let parent = component
        .parents
        .first()
        .and_then(|index| cluster.entrypoint.components.get(*index));
    let owner = parent
        .filter(|_| !component.supports_substitution())
        .unwrap_or(component);

    // A root without a manifest may patch `postBuild` into its descendants.
    cluster
        .entrypoint
        .components
        .first()
        .is_some_and(|root| root.object.is_none())
        || !owner.is_rendered()
        || owner.object.as_ref().is_none_or(|object| {
            let applied = cluster
                .objects
                .iter()
                .find(|applied| applied.object.identity == object.identity);
            applied.is_some_and(|applied| cluster.mutator(applied).is_some())
        })
}

/// Whether a release's chart is rendered with values that may differ in the cluster.
pub fn has_unknown_values(entrypoint: &RenderedEntrypoint, release: &Component) -> bool {
    let is_unknown = |(applier, object): (&Component, &Object)| {
        contains_unknown(&object.node)
            || !failed_substitutions(applier, &object.identity).is_empty()
    };

    let parent = release
        .parents
        .first()
        .and_then(|index| entrypoint.components.get(*index));
    !release.is_rendered()
        || parent
            .zip(release.object.as_deref())
            .is_some_and(is_unknown)
        || release
            .value_sources()
            .iter()
            .any(|source| find(entrypoint, release, &source.reference).is_none_or(is_unknown))
}
