//! Collects the Secret values that a diagnostic can quote. The API server quotes the values that
//! it rejects, and substitution or a chart can copy a Secret's value into any field.

use std::borrow::Cow;
use std::collections::BTreeSet;

use kubeapi::internal::redact::{Matcher, recognisable_parts, secret_data};
use model::{Component, ComponentId, Object, RenderedEntrypoint};
use rustc_hash::FxHashMap;
use yaml::{FileId, Node};

use crate::compat::quoted_names;
use crate::{Cluster, Diagnostic, inputs};

/// The replacement for a value in a diagnostic.
pub(crate) const MASK: &str = "***";

/// Removes the values that can reach each diagnostic's object, even short and common ones.
pub(crate) fn redact(cluster: &Cluster<'_>, diagnostics: &mut [Diagnostic]) {
    let entrypoint = cluster.entrypoint;
    let mut by_component = FxHashMap::default();
    for diagnostic in diagnostics {
        let id = diagnostic.component;
        let read = by_component.entry(id).or_insert_with(|| {
            let rendered = entrypoint.component(id).map(chart_secrets);
            let all = consumed(entrypoint, id).into_iter();
            Matcher::exact(all.chain(rendered.into_iter().flatten()), MASK)
        });
        let object = diagnostic.object.and_then(|id| entrypoint.object(id));
        let own = Matcher::exact(object.into_iter().flat_map(values), MASK);
        mask(entrypoint, diagnostic, &[read, &own]);
    }
}

/// Removes the Secret values that another component consumes from diagnostics.
pub(crate) fn redact_consumed(
    cluster: &Cluster<'_>,
    id: ComponentId,
    diagnostics: &mut [Diagnostic],
) {
    if diagnostics.is_empty() {
        return;
    }
    let secrets = Matcher::exact(consumed(cluster.entrypoint, id), MASK);
    for diagnostic in diagnostics {
        mask(cluster.entrypoint, diagnostic, &[&secrets]);
    }
}

/// Masks the text of a diagnostic, except for names and field paths. Only the repository's
/// redactor can tell whether Git shows those in clear, so it handles them and the key.
fn mask(entrypoint: &RenderedEntrypoint, diagnostic: &mut Diagnostic, secrets: &[&Matcher]) {
    if secrets.iter().all(|matcher| matcher.is_empty()) {
        return;
    }

    let mut names: Vec<_> = quoted_names(diagnostic).map(str::to_owned).collect();
    names.extend(
        entrypoint
            .component(diagnostic.component)
            .map(|it| it.key.to_string()),
    );

    if let Some(object) = diagnostic.object.and_then(|id| entrypoint.object(id)) {
        let identity = &object.identity;
        names.extend([
            identity.to_string(),
            format!("{} {:?}", identity.kind, identity.name.as_str()),
        ]);
    }

    let secrets = Vec::from_iter(secrets.iter().map(|matcher| matcher.sparing(&names)));
    let secrets = Vec::from_iter(&secrets);
    let notes = diagnostic.notes.iter_mut().map(|(text, _)| text);
    for text in notes
        .chain(&mut diagnostic.help)
        .chain([&mut diagnostic.message])
    {
        if let Cow::Owned(redacted) = Matcher::message_of_all(&secrets, text) {
            *text = redacted;
        }
    }
}

/// Returns what a chart puts into its Secrets and may copy to its other objects, without the
/// names of those objects.
pub fn chart_secrets(release: &Component) -> Vec<String> {
    let objects = release.objects();
    let secrets = objects
        .iter()
        .filter(|object| object.template.is_some() && object.identity.kind == "Secret");
    let mut parts = Vec::new();
    for value in secrets.flat_map(|secret| secret_data(&secret.node)) {
        parts.extend(recognisable_parts(&value).map(str::to_owned));
    }
    parts.retain(|part| !is_in_names(release, part));
    parts
}

/// Whether a value is a part of the name or namespace of one of a component's objects.
pub fn is_in_names(component: &Component, value: &str) -> bool {
    let objects = component.objects().iter().chain(&component.object);
    objects
        .flat_map(|object| [&object.identity.namespace, &object.identity.name])
        .any(|name| name.contains(value))
}

/// Returns the values of the Secrets that can reach a component's objects, directly or through
/// the components that apply its inputs.
pub fn consumed(entrypoint: &RenderedEntrypoint, id: ComponentId) -> Vec<String> {
    let (mut secrets, mut seen) = (Vec::new(), BTreeSet::new());
    let mut pending = Vec::from_iter(entrypoint.component(id));
    while let Some(component) = pending.pop() {
        if !seen.insert((&component.home, &component.key)) {
            continue;
        }

        pending.extend(
            component
                .parents
                .iter()
                .filter_map(|index| entrypoint.components.get(*index)),
        );

        for source in component
            .variable_sources()
            .iter()
            .chain(component.value_sources())
        {
            if let Some((applier, object)) = inputs::find(entrypoint, component, &source.reference)
            {
                secrets.extend(values(object));
                pending.push(applier);
            }
        }
    }

    secrets
}

/// Returns a Secret's values: as written, decoded, and the scalars that they parse as.
pub fn values(object: &Object) -> Vec<String> {
    let mut secrets = Vec::new();
    if object.identity.kind == "Secret" {
        for (written, text) in inputs::data(object) {
            scalars(written, &mut secrets);
            if let Ok(parsed) = yaml::manifest_to_json(&text, FileId::NONE, false) {
                scalars(&parsed, &mut secrets);
            }
            secrets.push(text);
        }
        secrets.retain(|text| !yaml::unknown::is_marker(text));
    }
    secrets
}

pub(crate) fn scalars(node: &Node, into: &mut Vec<String>) {
    into.extend(
        node.text()
            .filter(|_| !node.is_null())
            .map(ToString::to_string),
    );
    for child in node
        .items()
        .iter()
        .chain(node.entries().iter().map(|entry| &entry.value))
    {
        scalars(child, into);
    }
}
