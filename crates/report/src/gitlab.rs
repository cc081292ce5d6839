//! Findings as a GitLab Code Quality report.

use lint::Severity;
use serde_json::{Value, json};

use crate::Run;
use crate::entry::{Entry, MapPath, entries};
use crate::format::clean;

/// Renders the run as a Code Quality report with a trailing newline. Fingerprints do not depend
/// on line numbers, so a merge request does not show moved findings as new.
pub fn gitlab(run: &Run<'_>) -> String {
    gitlab_with_paths(run, &str::to_owned)
}

/// Like [`gitlab`], for a run in a subdirectory of the Git repository.
pub fn gitlab_with_paths(run: &Run<'_>, paths: MapPath<'_>) -> String {
    let issues: Vec<Value> = entries(run)
        .iter()
        .map(|entry| issue(entry, run, paths))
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
