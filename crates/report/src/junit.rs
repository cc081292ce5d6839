//! Renders findings as JUnit XML: one suite per entrypoint and one test case per component.

use std::collections::HashSet;
use std::fmt::Write;

use lint::Finding;
use model::{ComponentKey, RenderedEntrypoint, State};
use yaml::SourceMap;

use crate::coverage::Coverage;
use crate::document::directory;
use crate::escape::{xml, xml_lines};
use crate::order::{LocatedFinding, locate_sorted};
use crate::text::{format_location, format_note, severity_name};
use crate::{EntrypointResult, Run};

/// Renders the run as JUnit XML with a trailing newline. A component fails if `fails` is true
/// for any of its findings; other findings go to `<system-out>`. An unrendered component
/// without a failure is skipped.
pub fn junit(run: &Run<'_>, fails: &dyn Fn(&Finding) -> bool) -> String {
    render(run, &Coverage::default(), fails)
}

/// Renders the run with the given coverage.
pub fn render(run: &Run<'_>, coverage: &Coverage, fails: &dyn Fn(&Finding) -> bool) -> String {
    let source_map = &run.repository.texts;
    let worlds = run.repository.worlds.iter().zip(&run.judged);
    let suites: Vec<Suite> = worlds
        .map(|(rendered, result)| {
            let mut suite = suite(rendered, result, source_map, fails);
            let name = directory(&rendered.entrypoint);
            // A skipped test shows the line in every viewer.
            let gaps = coverage.0.iter().find(|gaps| gaps.entrypoint == name);
            if let Some(line) =
                gaps.and_then(|gaps| crate::coverage::line(std::slice::from_ref(gaps)))
            {
                suite.case("coverage", &[], Some(&line), source_map, fails);
            }
            suite
        })
        .collect();
    let total = |of: fn(&Suite) -> usize| suites.iter().map(of).sum::<usize>();
    let (tests, failures) = (total(|s| s.tests), total(|s| s.failures));
    let (skipped, time) = (total(|s| s.skipped), run.elapsed.as_secs_f64());
    let mut out = String::from("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n");
    let _ = writeln!(
        out,
        "<testsuites name=\"fluxlint\" tests=\"{tests}\" failures=\"{failures}\" errors=\"0\" \
         skipped=\"{skipped}\" time=\"{time:.3}\">",
    );
    for suite in &suites {
        let _ = writeln!(
            out,
            "  <testsuite name=\"{}\" tests=\"{}\" failures=\"{}\" errors=\"0\" skipped=\"{}\">",
            suite.name, suite.tests, suite.failures, suite.skipped
        );
        out.push_str(&suite.cases);
        out.push_str("  </testsuite>\n");
    }
    out.push_str("</testsuites>\n");
    out
}

struct Suite {
    /// The XML-escaped suite name.
    name: String,
    tests: usize,
    failures: usize,
    skipped: usize,
    /// The test cases as XML.
    cases: String,
}

fn suite(
    rendered: &RenderedEntrypoint,
    result: &EntrypointResult,
    source_map: &SourceMap,
    fails: &dyn Fn(&Finding) -> bool,
) -> Suite {
    let findings = locate_sorted(&result.findings, source_map);
    let mut suite = Suite {
        name: xml(&directory(&rendered.entrypoint)),
        tests: 0,
        failures: 0,
        skipped: 0,
        cases: String::new(),
    };
    let known: HashSet<&ComponentKey> = rendered.components.iter().map(|c| &c.key).collect();
    // A failure applies to all of its components, any other finding only to the primary one.
    let applies_to = |located: &LocatedFinding<'_>, key: &ComponentKey| {
        let finding = located.finding;
        match fails(finding) {
            true => finding.components.contains(key),
            false => finding.components.first() == Some(key),
        }
    };
    for component in &rendered.components {
        let skip_reason = match &component.state {
            State::Opaque(reason) | State::Partial(_, reason) => Some(reason.as_str()),
            _ => None,
        };
        let found = findings
            .iter()
            .filter(|located| applies_to(located, &component.key));
        let found: Vec<&LocatedFinding<'_>> = found.collect();
        suite.case(
            &component.key.to_string(),
            &found,
            skip_reason,
            source_map,
            fails,
        );
    }
    let is_known = |located: &LocatedFinding<'_>| {
        let mut components = located.finding.components.iter();
        components.any(|key| known.contains(key))
    };
    let rest: Vec<&LocatedFinding<'_>> = findings
        .iter()
        .filter(|located| !is_known(located))
        .collect();
    if !rest.is_empty() {
        suite.case("repository", &rest, None, source_map, fails);
    }
    suite
}

impl Suite {
    fn case(
        &mut self,
        name: &str,
        findings: &[&LocatedFinding<'_>],
        skip_reason: Option<&str>,
        source_map: &SourceMap,
        fails: &dyn Fn(&Finding) -> bool,
    ) {
        self.tests += 1;
        let (failing, others): (Vec<&LocatedFinding<'_>>, Vec<&LocatedFinding<'_>>) =
            findings.iter().partition(|located| fails(located.finding));
        let mut body = String::new();
        if let Some(first) = failing.first() {
            self.failures += 1;
            let message = match failing.len() {
                1 => first.finding.message.to_string(),
                more => format!("{} (and {} more)", first.finding.message, more - 1),
            };
            // Some consumers read only one `<failure>` per test case.
            let _ = writeln!(
                body,
                "      <failure type=\"{}\" message=\"{}\">{}</failure>",
                first.finding.rule,
                xml(&message),
                xml_lines(&format_findings(&failing, source_map))
            );
        } else if let Some(reason) = skip_reason {
            self.skipped += 1;
            let _ = writeln!(body, "      <skipped message=\"{}\"/>", xml(reason));
        }
        if !others.is_empty() {
            let text = xml_lines(&format_findings(&others, source_map));
            let _ = writeln!(body, "      <system-out>{text}</system-out>");
        }
        let (class, name) = (&self.name, xml(name));
        let _ = match body.is_empty() {
            true => writeln!(
                self.cases,
                "    <testcase classname=\"{class}\" name=\"{name}\"/>"
            ),
            false => writeln!(
                self.cases,
                "    <testcase classname=\"{class}\" name=\"{name}\">\n{body}    </testcase>"
            ),
        };
    }
}

/// Findings as plain text.
fn format_findings(findings: &[&LocatedFinding<'_>], source_map: &SourceMap) -> String {
    let mut out = String::new();
    for located in findings {
        let finding = located.finding;
        let severity = severity_name(finding.severity);
        let _ = writeln!(
            out,
            "{severity}[{}] {}: {}",
            finding.rule,
            crate::status::labelled_name(finding),
            finding.message
        );
        if let Some(location) = &located.location {
            let _ = writeln!(out, "  --> {}", format_location(location));
        }
        if let Some(object) = &finding.object {
            let _ = writeln!(out, "  object: {object}");
        }
        for detail in &finding.details {
            let _ = writeln!(out, "  note: {}", format_note(detail, source_map));
        }
        if let Some(help) = &finding.help {
            let _ = writeln!(out, "  help: {help}");
        }
    }
    out
}
