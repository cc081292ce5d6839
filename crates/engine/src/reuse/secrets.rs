//! Keeps secrets out of stored results, and out of the reports that use them.

use std::cell::LazyCell;
use std::collections::HashSet;

use flux::internal::Share;
use kubeapi::internal::redact::{MASK, Matcher, recognisable_parts, secret_data};
use lint::internal::written_secrets;
use model::{Object, RenderedEntrypoint};
use serde_json::Value;
use yaml::Node;

use crate::{Project, Snapshot};

/// Whether a document has a secret of the snapshots, or a value of any Secret in `rendered`.
pub(super) fn is_in(
    document: &Value,
    snapshots: &[&Snapshot],
    rendered: Option<&RenderedEntrypoint>,
) -> bool {
    let (mut strings, mut pending) = (HashSet::new(), vec![document]);
    while let Some(value) = pending.pop() {
        match value {
            Value::String(text) => strings.extend([text.as_str()]),
            Value::Array(items) => pending.extend(items),
            Value::Object(entries) => {
                // The keys are our own names of fields, except for paths and URLs.
                strings.extend(
                    entries
                        .keys()
                        .map(String::as_str)
                        .filter(|it| it.contains(['/', '.', ':'])),
                );
                pending.extend(entries.values());
            }
            _ => {}
        }
    }

    // The redactor does not know the values that only a chart puts into a Secret.
    let secrets = rendered
        .into_iter()
        .flat_map(objects)
        .filter(|it| it.identity.kind == "Secret" && it.template.is_some());
    let values = Vec::from_iter(secrets.flat_map(|it| secret_data(&it.node)));
    let of_charts = Matcher::exact(values.iter().flat_map(|it| recognisable_parts(it)), MASK);

    strings.into_iter().any(|text| {
        !of_charts.is_empty() && of_charts.is_match(text)
            || snapshots
                .iter()
                .any(|it| it.redactor().contains_secret(text))
    })
}

/// Whether an entrypoint has a secret that the redactor cannot learn from the files of `share`.
pub(super) fn has_derived(
    snapshot: &Snapshot,
    rendered: &RenderedEntrypoint,
    share: &Share,
) -> bool {
    let source_map = snapshot.source_map();
    let is_secret = |text: &str| snapshot.redactor().contains_secret(text);

    objects(rendered).any(|object| {
        if object.identity.kind != "Secret" {
            return object.node.str_at(&["spec", "url"]).is_some_and(is_secret);
        }

        let manifest = source_map
            .resolve(object.node.span)
            .and_then(|it| source_map.get(it.file));
        let manifest = manifest
            .filter(|it| object.template.is_none() && share.parsed.contains(it.name.as_str()));
        let fields = ["data", "stringData"]
            .into_iter()
            .filter_map(|it| object.node.get(it));

        // It is not enough that the file contains a value. Behind an alias, in a flow mapping or
        // on several lines, only the parser finds it.
        let written =
            LazyCell::new(|| manifest.as_deref().map(written_secrets).unwrap_or_default());
        fields.flat_map(Node::entries).any(|entry| {
            let (Some(key), Some(value)) = (entry.key.text(), entry.value.text()) else {
                return true;
            };

            // A line of an env file that lacks `NAME=` becomes a key.
            let has_key = || {
                manifest
                    .as_ref()
                    .is_some_and(|it| it.text.contains(key.as_str()))
            };
            is_secret(key) && !has_key() || is_secret(value) && !written.contains(&value.as_str())
        })
    })
}

/// Whether someone who has the commit could test a guess of a secret against a digest of the inputs.
/// That takes a secret which the commit lacks.
pub(super) fn may_be_guessed(project: &Project, snapshots: &[&Snapshot]) -> bool {
    let redactors = snapshots.iter().map(|it| it.redactor());
    let redactors = Vec::from_iter(redactors.filter(|it| !lint::internal::matcher(it).is_empty()));
    let has_secret = |text: &str| redactors.iter().any(|it| it.contains_secret(text));
    if redactors.is_empty() {
        return false;
    }

    let tree = project.tree();
    if let Some(file) = &project.config_file
        && tree.probe(&file.name).is_none()
        && has_secret(&file.text)
    {
        return true;
    }

    let (None, Ok(committed)) = (project.revision(), project.base("HEAD")) else {
        return false;
    };
    let edited =
        vfs::internal::changed_paths(committed.tree(), crate::project::merge::own_tree(project));
    let Ok(edited) = edited else { return true };
    let mut contents = edited.iter().filter_map(|path| tree.read(path).ok());
    contents.any(|bytes| {
        has_secret(&config::decode_text(&bytes).unwrap_or_else(|_| String::from_utf8_lossy(&bytes)))
    })
}

fn objects(rendered: &RenderedEntrypoint) -> impl Iterator<Item = &Object> {
    rendered
        .components
        .iter()
        .flat_map(|it| it.objects())
        .map(|it| &**it)
}
