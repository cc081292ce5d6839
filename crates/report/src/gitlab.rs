//! Findings as a GitLab Code Quality report.

use lint::Severity;
use serde_json::{Value, json};

use crate::Run;
use crate::coverage::Coverage;
use crate::entry::{Entry, MapPath, entries, first_location};
use crate::fingerprint::digest;
use crate::format::clean;

/// Renders the run as a Code Quality report with a trailing newline. Fingerprints do not depend
/// on line numbers, so a merge request does not show moved findings as new.
pub fn gitlab(run: &Run<'_>) -> String {
    gitlab_with_paths(run, &str::to_owned)
}

/// Like [`gitlab`], for a run in a subdirectory of the Git repository.
pub fn gitlab_with_paths(run: &Run<'_>, paths: MapPath<'_>) -> String {
    render(run, &Coverage::default(), paths)
}

/// Renders the run with the given coverage.
pub fn render(run: &Run<'_>, coverage: &Coverage, paths: MapPath<'_>) -> String {
    let issues: Vec<Value> = entries(run)
        .iter()
        .map(|entry| issue(entry, run, paths))
        .chain(coverage_issue(coverage, run, paths))
        .collect();
    // A value of strings and numbers always serialises.
    let mut text = serde_json::to_string_pretty(&issues).unwrap_or_default();
    text.push('\n');
    text
}

fn issue(entry: &Entry<'_>, run: &Run<'_>, paths: MapPath<'_>) -> Value {
    let finding = entry.finding();
    // The merge request widget shows only the description.
    let mut description = format!(
        "{}: {}",
        crate::status::labelled_name(finding),
        clean(&finding.message)
    );
    if let Some(help) = &finding.help {
        description.push_str(". Help: ");
        description.push_str(&clean(help));
    }
    let (file, line) = entry.file_and_line(run);
    json!({
        "description": description,
        "check_name": finding.rule,
        "fingerprint": entry.fingerprint,
        "severity": match finding.severity {
            Severity::Error => "critical",
            Severity::Warning => "minor",
            Severity::Info => "info",
        },
        "location": {
            "path": paths(&file),
            "lines": { "begin": line },
        },
    })
}

/// Reports what was not checked, because the format has no place for anything but issues.
fn coverage_issue(coverage: &Coverage, run: &Run<'_>, paths: MapPath<'_>) -> Option<Value> {
    let (file, line) = first_location(run, &coverage.0.first()?.entrypoint);
    let description = coverage.line()?;
    // A merge request shows the issue as new if the counts change. Names can contain secrets.
    let entrypoints = coverage.0.iter().map(|gaps| gaps.entrypoint.as_str());
    let fingerprint = digest(entrypoints.chain([description.as_str()]));
    Some(json!({
        "description": description,
        "check_name": "not-checked",
        "fingerprint": fingerprint,
        "severity": "info",
        "location": { "path": paths(&file), "lines": { "begin": line } },
    }))
}
