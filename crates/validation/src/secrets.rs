//! Removes Secret values from diagnostics. The API server quotes the values that it rejects, and
//! substitution or a chart can copy a Secret's value into any field.

use std::collections::BTreeSet;

use model::{ComponentId, Object, RenderedEntrypoint};
use rustc_hash::FxHashMap;
use yaml::{FileId, Node};

use crate::{Cluster, Diagnostic, inputs};

/// Shorter values are replaced only as whole words, because they occur in unrelated text.
pub(crate) const MIN_SUBSTRING_LEN: usize = 4;

pub(crate) fn redact(cluster: &Cluster<'_>, diagnostics: &mut [Diagnostic]) {
    let entrypoint = cluster.entrypoint;
    let mut by_component = FxHashMap::default();
    for diagnostic in diagnostics {
        let id = diagnostic.component;
        let mut secrets = by_component
            .entry(id)
            .or_insert_with(|| consumed(entrypoint, id))
            .clone();
        secrets.extend(
            diagnostic
                .object
                .and_then(|id| entrypoint.object(id))
                .into_iter()
                .flat_map(values),
        );
        secrets.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
        let notes = diagnostic.notes.iter_mut().map(|(text, _)| text);
        for text in notes
            .chain(&mut diagnostic.help)
            .chain(&mut diagnostic.key)
            .chain([&mut diagnostic.message])
        {
            for secret in &secrets {
                mask(text, secret);
            }
        }
    }
}

/// Removes the Secret values that another component consumes from the notes of diagnostics.
pub(crate) fn redact_consumed(
    cluster: &Cluster<'_>,
    id: ComponentId,
    diagnostics: &mut [Diagnostic],
) {
    if diagnostics.is_empty() {
        return;
    }
    let mut secrets = consumed(cluster.entrypoint, id);
    secrets.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
    for (text, _) in diagnostics
        .iter_mut()
        .flat_map(|diagnostic| &mut diagnostic.notes)
    {
        secrets.iter().for_each(|secret| mask(text, secret));
    }
}

/// Replaces a value, as written and as escaped in a quotation.
pub(crate) fn mask(text: &mut String, secret: &str) {
    let secret = secret.trim();
    let quoted = format!("{secret:?}");
    for form in [quoted.get(1..quoted.len() - 1).unwrap_or(secret), secret] {
        let starts: Vec<_> = text
            .match_indices(form)
            .map(|(start, _)| start)
            .filter(|_| !form.is_empty())
            .collect();
        for start in starts.into_iter().rev() {
            let end = start + form.len();
            let is_word = !text[..start].ends_with(|c: char| c.is_alphanumeric() || c == '[')
                && !text[end..].starts_with(char::is_alphanumeric);
            if is_word || form.len() >= MIN_SUBSTRING_LEN {
                text.replace_range(start..end, "***");
            }
        }
    }
}

/// Returns the values of the Secrets that can reach a component's objects, directly or through
/// the components that apply its inputs.
pub(crate) fn consumed(entrypoint: &RenderedEntrypoint, id: ComponentId) -> Vec<String> {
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
fn values(object: &Object) -> Vec<String> {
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
