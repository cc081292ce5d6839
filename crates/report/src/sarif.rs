//! Findings as SARIF 2.1.0, for code scanning.

use annotate_snippets::Renderer;
use lint::{Detail, Finding, Notice, Severity};
use serde_json::{Map, Value, json};
use yaml::{Location, SourceMap};

use crate::Run;
use crate::coverage::Coverage;
use crate::entry::{Entry, MapPath, entries};
use crate::escape::uri;
use crate::excerpt::Excerpts;
use crate::format::clean;
use crate::text::format_note;

/// The URI base ID of the repository root.
const ROOT: &str = "%SRCROOT%";

/// The maximum number of related locations per finding.
const MAX_RELATED: usize = 50;

/// The maximum number of results. GitHub rejects a run with more.
const MAX_RESULTS: usize = 25_000;

/// Renders the run as a SARIF log with a trailing newline. Identical findings from several
/// entrypoints become one result.
pub fn sarif(run: &Run<'_>) -> String {
    sarif_with_paths(run, &str::to_owned)
}

/// Like [`sarif`], for a run in a subdirectory of the Git repository.
pub fn sarif_with_paths(run: &Run<'_>, paths: MapPath<'_>) -> String {
    render(run, &Coverage::default(), paths)
}

/// Renders the run with the given coverage.
pub fn render(run: &Run<'_>, coverage: &Coverage, paths: MapPath<'_>) -> String {
    let source_map = &run.repository.texts;
    let mut entries = entries(run);
    let truncation = truncate(&mut entries);
    let mut rules: Vec<&'static str> = entries.iter().map(|entry| entry.finding().rule).collect();
    rules.sort_unstable();
    rules.dedup();
    let mut excerpts = Excerpts::new(source_map, Renderer::plain());
    let results: Vec<Value> = entries
        .iter()
        .map(|entry| result(entry, &rules, run, paths, &mut excerpts))
        .collect();
    let notices: Vec<Value> = run
        .notices
        .iter()
        .chain(&truncation)
        .map(|notice| {
            let location = notice.span.and_then(|span| source_map.location(span));
            let mut notification = json!({
                "level": "warning",
                "message": { "text": plain(&notice.message) },
            });
            if let Some(location) = location {
                notification["locations"] =
                    json!([physical_location(&location, source_map, paths)]);
            }
            notification
        })
        .collect();
    let mut log = log(run.version, &rules, results);
    log["runs"][0]["invocations"][0]["toolConfigurationNotifications"] = notices.into();
    if let Some(line) = coverage.line() {
        log["runs"][0]["invocations"][0]["toolExecutionNotifications"] =
            json!([{ "level": "warning", "message": { "text": line } }]);
    }
    // A value of strings and numbers always serialises.
    let mut text = serde_json::to_string_pretty(&log).unwrap_or_default();
    text.push('\n');
    text
}

/// Returns a log with one run.
pub(crate) fn log(version: &str, rules: &[&str], results: Vec<Value>) -> Value {
    json!({
        "$schema": "https://json.schemastore.org/sarif-2.1.0.json",
        "version": "2.1.0",
        "runs": [{
            "tool": { "driver": {
                "name": "fluxlint",
                "version": version,
                "semanticVersion": version,
                "rules": rules.iter().map(|id| rule(id)).collect::<Vec<_>>(),
            }},
            "columnKind": "unicodeCodePoints",
            "originalUriBaseIds": { ROOT: { "description": { "text": "The root of the repository" } } },
            "invocations": [{ "executionSuccessful": true }],
            "results": results,
        }],
    })
}

/// Drops the least severe findings over the limit, and returns a notice if there were any.
fn truncate(entries: &mut Vec<Entry<'_>>) -> Option<Notice> {
    let total = entries.len();
    if total <= MAX_RESULTS {
        return None;
    }
    entries.sort_by_key(|entry| std::cmp::Reverse(entry.finding().severity));
    entries.truncate(MAX_RESULTS);
    let message = format!("only the {MAX_RESULTS} most severe of {total} findings are listed");
    Some(Notice {
        message: message.into(),
        span: None,
    })
}

fn rule(id: &str) -> Value {
    let Some(rule) = lint::find(id) else {
        return json!({ "id": id });
    };
    let mut descriptor = json!({
        "id": rule.id,
        "name": rule.name,
        "shortDescription": { "text": rule.summary },
        "defaultConfiguration": { "level": level(rule.severity) },
        "properties": { "tags": ["flux", "kubernetes"] },
    });
    if let Some(page) = lint::explain(rule.id) {
        // Omit the examples, which `fluxlint explain` prints.
        let page = page
            .split("\n## ")
            .take(3)
            .collect::<Vec<_>>()
            .join("\n## ");
        let text = format!(
            "{}. Run `fluxlint explain {}` for details.",
            rule.summary, rule.id
        );
        descriptor["help"] = json!({ "text": text, "markdown": page });
    }
    descriptor
}

fn result(
    entry: &Entry<'_>,
    rules: &[&str],
    run: &Run<'_>,
    paths: MapPath<'_>,
    excerpts: &mut Excerpts<'_>,
) -> Value {
    let source_map = &run.repository.texts;
    let finding = entry.finding();
    let mut result = json!({
        "ruleId": finding.rule,
        "ruleIndex": rules.binary_search(&finding.rule).unwrap_or_default(),
        "level": level(finding.severity),
        "message": { "text": message(finding, source_map) },
        "locations": [location(entry, run, paths, excerpts)],
        "partialFingerprints": { "fluxlint/v1": entry.fingerprint },
        "properties": {
            "entrypoints": entry.entrypoints(),
            "components": entry.components(),
        },
    });
    if finding.status.is_some() {
        result["baselineState"] = json!(if finding.is_existing() {
            "unchanged"
        } else {
            "new"
        });
    }
    let located: Vec<(&Detail, Location)> = finding
        .details
        .iter()
        .filter_map(|detail| Some((detail, source_map.location(detail.span?)?)))
        .take(MAX_RELATED)
        .collect();
    if !located.is_empty() {
        let related = located.iter().enumerate().map(|(at, (detail, location))| {
            let mut related = physical_location(location, source_map, paths);
            related["id"] = json!(at + 1);
            related["message"] = json!({ "text": plain(&detail.message) });
            related
        });
        result["relatedLocations"] = related.collect();
    }
    // Viewers display a code flow as a sequence of steps.
    if located.len() > 1 {
        let steps = located.iter().map(|(detail, location)| {
            let mut step = physical_location(location, source_map, paths);
            step["message"] = json!({ "text": plain(&detail.message) });
            json!({ "location": step })
        });
        let steps: Vec<Value> = steps.collect();
        result["codeFlows"] = json!([{ "threadFlows": [{ "locations": steps }] }]);
    }
    let changes = changes(finding, source_map, paths);
    if !changes.is_empty() {
        let text = finding.help.as_ref().map_or("suggested fix", |help| help);
        result["fixes"] = json!([{
            "description": { "text": plain(text) },
            "artifactChanges": changes,
        }]);
    }
    result
}

/// Joins the finding's message, notes and help.
fn message(finding: &Finding, source_map: &SourceMap) -> String {
    let mut text = plain(&finding.message);
    for detail in finding.details.iter().take(MAX_RELATED) {
        text.push_str("\n- ");
        text.push_str(&plain(&format_note(detail, source_map)));
    }
    if let Some(help) = &finding.help {
        text.push_str("\nHelp: ");
        text.push_str(&plain(help));
    }
    text
}

fn location(
    entry: &Entry<'_>,
    run: &Run<'_>,
    paths: MapPath<'_>,
    excerpts: &mut Excerpts<'_>,
) -> Value {
    let source_map = &run.repository.texts;
    let mut location = match &entry.location {
        Some(location) => {
            let mut value = physical_location(location, source_map, paths);
            if let Some((line, hidden)) = excerpts.line(location) {
                let region = &mut value["physicalLocation"]["region"];
                region["snippet"] = json!({ "text": clean(&line) });
                // The masked line is shorter than the real one.
                if hidden && let Some(region) = region.as_object_mut() {
                    region.remove("endColumn");
                }
            }
            value
        }
        None => {
            let (file, line) = entry.file_and_line(run);
            json!({ "physicalLocation": {
                "artifactLocation": artifact(&paths(&file)),
                "region": { "startLine": line },
            }})
        }
    };
    let names = entry.components().into_iter();
    let mut logical: Vec<Value> = names
        .map(|name| json!({ "fullyQualifiedName": clean(&name), "kind": "resource" }))
        .collect();
    if let Some(object) = &entry.finding().object {
        let name = object.to_string();
        logical.push(json!({ "fullyQualifiedName": clean(&name), "kind": "object" }));
    }
    if !logical.is_empty() {
        location["logicalLocations"] = json!(logical);
    }
    location
}

fn physical_location(location: &Location, source_map: &SourceMap, paths: MapPath<'_>) -> Value {
    let mut region = Map::new();
    region.insert("startLine".into(), json!(location.line));
    region.insert("startColumn".into(), json!(location.column));
    // Without `endColumn`, a multi-line span extends to the end of its first line.
    let file = source_map.get(location.span.file);
    let end = file.map(|file| file.line_column(location.span.end));
    if let Some((line, column)) = end
        && line == location.line
        && column > location.column
    {
        region.insert("endColumn".into(), json!(column));
    }
    json!({ "physicalLocation": {
        "artifactLocation": artifact(&paths(&location.file)),
        "region": region,
    }})
}

pub(crate) fn artifact(path: &str) -> Value {
    let uri = uri(path);
    match path.starts_with('/') {
        true => json!({ "uri": format!("file://{uri}") }),
        false => json!({ "uri": uri, "uriBaseId": ROOT }),
    }
}

/// Returns one change per file, because the offsets of all its replacements refer to the same text.
fn changes(finding: &Finding, source_map: &SourceMap, paths: MapPath<'_>) -> Vec<Value> {
    let mut by_file = std::collections::BTreeMap::<_, Vec<_>>::new();
    for fix in &finding.fix {
        if let Some(location) = source_map.location(fix.span) {
            (by_file.entry(location.file).or_default()).push((location.span, fix.text.as_str()));
        }
    }
    let changes = by_file.into_iter().map(|(file, mut edits)| {
        // In this order they can also be applied one after another.
        edits.sort_by_key(|(span, _)| std::cmp::Reverse(span.start));
        let replacements = edits.iter().map(|(span, text)| {
            json!({
                "deletedRegion": {
                    "byteOffset": span.start,
                    "byteLength": span.end.saturating_sub(span.start),
                },
                "insertedContent": { "text": text },
            })
        });
        json!({
            "artifactLocation": artifact(&paths(&file)),
            "replacements": Vec::from_iter(replacements),
        })
    });
    changes.collect()
}

/// Escapes message text that SARIF would interpret as an embedded link.
pub(crate) fn plain(text: &str) -> String {
    let text = clean(text);
    match text.contains("](") {
        true => text
            .replace('\\', "\\\\")
            .replace('[', "\\[")
            .replace(']', "\\]"),
        false => text.into_owned(),
    }
}

fn level(severity: Severity) -> &'static str {
    match severity {
        Severity::Error => "error",
        Severity::Warning => "warning",
        Severity::Info => "note",
    }
}
