//! Runs the examples of the rule pages and of `tests/cases`.
//!
//! `FLUXLINT_BLESS=1` rewrites the `expect` blocks that do not match.

use engine::{AnalysisOptions, Comparison};
use lint::{Finding, FindingSource, Severity};
use yaml::{SourceMap, Span};

use crate::fixture::{self, CLUSTER_STATE};
use crate::markdown::{Example, Expected, NO_FINDINGS, documents};

#[test]
fn examples_produce_the_expected_findings() {
    let bless = std::env::var_os("FLUXLINT_BLESS").is_some();
    let mut failures = Vec::new();
    for document in documents() {
        if document.rule == "FL-V007" && testkit::program("kyverno").is_none() {
            continue;
        }
        let mut lines: Vec<String> = document.text.lines().map(String::from).collect();
        // In reverse, so that rewriting a block does not move the remaining ones.
        for example in document.examples.iter().rev() {
            let actual = check(document.rule, example);
            let mismatches = compare(&example.expected, &actual);
            if mismatches.is_empty() {
                continue;
            }
            if bless {
                lines.splice(
                    example.expect_lines.clone(),
                    expect_block(&actual, document.is_page),
                );
                std::fs::write(&document.path, lines.join("\n") + "\n").expect("a writable file");
            } else {
                failures.push(format!(
                    "{}:{} \"{}\":\n  {}",
                    document.path.display(),
                    example.expect_lines.start,
                    example.title,
                    mismatches.join("\n  ")
                ));
            }
        }
    }
    assert!(
        failures.is_empty(),
        "\n{}\nIf this is intended, run with FLUXLINT_BLESS=1.",
        failures.join("\n")
    );
}

/// Returns all findings of `rule`, and the warnings and errors of all but the timing rules.
fn check(rule: &str, example: &Example) -> Vec<Actual> {
    let snapshot = fixture::render(&example.files);
    let mut options = AnalysisOptions::default();
    if let Some(state) = example.files.get(CLUSTER_STATE) {
        options
            .observations
            .read_cluster_state(&snapshot, CLUSTER_STATE, state.as_bytes())
            .expect("a cluster state");
    }
    let analysis = match &example.base {
        Some(base) => Comparison::new(fixture::render(base), snapshot.clone()).analyse(&options),
        None => snapshot.analyse(&options),
    };
    analysis
        .findings()
        .filter(|finding| !finding.is_existing())
        .filter(|f| {
            f.rule == rule || (f.severity > Severity::Info && f.source != FindingSource::Timing)
        })
        .map(|finding| Actual::new(finding, snapshot.source_map()))
        .collect()
}

/// A finding in the notation of an `expect` block.
struct Actual {
    headline: String,
    /// The details and the help, one per line.
    notes: String,
}

impl Actual {
    fn new(finding: &Finding, source_map: &SourceMap) -> Self {
        let locate = |span: Option<Span>| {
            let location = source_map.location(span?)?;
            Some(format!("{}:{}", location.file, location.line))
        };
        let component = finding.components.first().map(ToString::to_string);
        let headline = format!(
            "{} {} {} {} {}",
            format!("{:?}", finding.severity).to_lowercase(),
            finding.rule,
            component.unwrap_or_default(),
            locate(finding.span).unwrap_or_else(|| "-".into()),
            finding.message.as_str().replace('\n', " ")
        );
        let details = finding
            .details
            .iter()
            .map(|detail| match locate(detail.span) {
                Some(location) => format!("{} [{location}]", detail.message),
                None => detail.message.to_string(),
            });
        let notes: Vec<String> = details
            .chain(finding.help.as_deref().map(String::from))
            .collect();
        Self {
            headline,
            notes: notes.join("\n"),
        }
    }
}

fn compare(expected: &[Expected], actual: &[Actual]) -> Vec<String> {
    let mut unmatched: Vec<&Actual> = actual.iter().collect();
    let mut mismatches = Vec::new();
    for Expected { headline, notes } in expected {
        let Some(index) = unmatched
            .iter()
            .position(|f| f.headline.starts_with(headline))
        else {
            mismatches.push(format!("missing: {headline}"));
            continue;
        };
        let actual = &unmatched.remove(index).notes;
        for note in notes.iter().filter(|note| !actual.contains(*note)) {
            mismatches.push(format!("missing note: {note}\n  in:\n{actual}"));
        }
    }
    for Actual { headline, notes } in unmatched {
        mismatches.push(format!("unexpected: {headline}\n{notes}"));
    }
    mismatches
}

/// Formats the lines of an `expect` block. Pages omit the notes to stay short.
fn expect_block(actual: &[Actual], is_page: bool) -> Vec<String> {
    let mut lines = Vec::new();
    for finding in actual {
        lines.push(finding.headline.clone());
        if !is_page {
            let notes = finding.notes.lines().filter(|note| !note.is_empty());
            lines.extend(notes.map(|note| format!("  {note}")));
        }
    }
    if lines.is_empty() {
        lines.push(NO_FINDINGS.into());
    }
    lines
}
