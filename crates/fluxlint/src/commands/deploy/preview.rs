//! The output of `deploy --dry-run`.

use std::collections::BTreeSet;

use base64::prelude::{BASE64_STANDARD, Engine};
use cluster::deploy::{Difference, Preview};
use engine::Error;
use sealed::Graph;
use serde_json::{Value, json};
use yaml::FileId;

use super::summary::{Summary, effect_name};
use crate::output;

/// The length below which a Secret's value is too common to hide in other objects.
const MIN_SECRET_LEN: usize = 8;

/// Summarises the difference between a graph and the live cluster.
pub fn summarise(graph: &Graph, preview: &Preview) -> Result<Summary, Error> {
    let mut summary = Summary::new("preview", preview.failures.is_empty());
    let secrets = secret_values(graph, preview);
    let mut changes = Vec::new();
    for change in &preview.changes {
        let (effect, object) = (effect_name(change.effect), change.object.to_string());
        let lines = diff_lines(change, &secrets)?;
        let remark = if lines.is_empty() {
            " (annotations of fluxlint only)"
        } else {
            ""
        };
        summary.lines.push(format!("{effect} {object}{remark}"));
        summary
            .lines
            .extend(lines.iter().map(|line| format!("  {line}")));
        changes.push(json!({"object": object, "effect": effect, "diff": lines}));
    }
    summary.add_pruning(&preview.deleted, &preview.retained);
    summary.add_failures(&preview.failures);
    summary.lines.push(format!(
        "dry run: {} to apply, {} to delete, {} unchanged; nothing was written",
        changes.len(),
        preview.deleted.len(),
        preview.unchanged
    ));
    summary.json["changes"] = changes.into();
    summary.json["unchanged"] = preview.unchanged.into();
    Ok(summary)
}

fn diff_lines(change: &Difference, secrets: &BTreeSet<String>) -> Result<Vec<String>, Error> {
    let parse = |object: &Value| {
        yaml::from_json(&object.to_string(), FileId::NONE)
            .map_err(|_| Error::new(format!("{} is too large to compare", change.object)))
    };
    let old = change.old.as_ref().map(parse).transpose()?;
    let is_secret = |text: &str| secrets.iter().any(|secret| text.contains(secret));
    let mut options = diff::Options::default();
    options.redact = Some(&output::redacted);
    options.is_secret = Some(&is_secret);
    let changes = diff::objects(old.as_ref(), Some(&parse(&change.new)?), &options);
    Ok(diff::text(&changes).lines().map(String::from).collect())
}

/// Collects the values of live and stored Secrets, which the repository's redactor does not cover.
fn secret_values(graph: &Graph, preview: &Preview) -> BTreeSet<String> {
    let desired = (0..graph.nodes().len())
        .filter(|index| graph.nodes()[*index].object.kind == "Secret")
        .filter_map(|index| graph.manifest(index));
    let live = preview
        .changes
        .iter()
        .filter(|change| change.object.kind == "Secret")
        .filter_map(|change| change.old.clone());
    let mut values = BTreeSet::new();
    for secret in desired.chain(live) {
        values.extend(strings(&secret["stringData"]).map(String::from));
        values.extend(
            strings(&secret["data"])
                .filter_map(|data| String::from_utf8(BASE64_STANDARD.decode(data).ok()?).ok()),
        );
    }
    values.retain(|value| value.len() >= MIN_SECRET_LEN);
    values
}

fn strings(map: &Value) -> impl Iterator<Item = &str> {
    map.as_object()
        .into_iter()
        .flatten()
        .filter_map(|(_, value)| value.as_str())
}
