//! Renders a review for CI services: GitHub annotations, GitLab Code Quality and SARIF.

use std::fmt::Write;

use serde_json::{Value, json};

use super::document::{Item, Level, Line, Review};
use crate::escape::{github_log, github_message, github_property};
use crate::fingerprint::digest;
use crate::format::clean;
use crate::sarif;
use crate::text::severity_name;

impl Review {
    /// Renders workflow commands. The log lists the findings that GitHub does not annotate.
    pub fn github(&self) -> String {
        let mut out = format!("{}\n", github_log(&self.headline()));
        for item in &self.findings {
            let at = (item.location.as_ref())
                .map(|at| format!("file={},line={},", github_property(&at.file), at.line));
            let _ = writeln!(
                out,
                "::{} {}title={}::{}",
                severity_name(item.severity()),
                at.unwrap_or_default(),
                github_property(&format!("{} {}", item.rule, item.name)),
                github_message(&self.description(item).join("\n"))
            );
        }
        for (label, gap) in self.labelled_gaps() {
            let _ = writeln!(
                out,
                "::warning title={label}::{}",
                github_message(&clean(&gap))
            );
        }
        let rows = self.rows(true).into_iter();
        let rows = rows.map(|row| format!("{} {}: {}", row.action.name(), row.names, row.summary));
        out.extend(
            rows.chain(self.remarks())
                .map(|line| github_log(&line) + "\n"),
        );
        out
    }

    /// Renders a Code Quality report with a trailing newline.
    pub fn gitlab(&self) -> String {
        let issue = |description: String, check: &str, print: &str, severity, at: Option<&Line>| {
            let (path, line) = self.position(at);
            json!({
                "description": description,
                "check_name": check,
                "fingerprint": print,
                "severity": severity,
                "location": { "path": path, "lines": { "begin": line } },
            })
        };
        let findings = self.findings.iter().map(|item| {
            let severity = match item.severity {
                Level::Error => "critical",
                Level::Warning => "minor",
            };
            let text = format!("{}: {}", item.name, self.description(item).join(". "));
            issue(
                text,
                &item.rule,
                &item.fingerprint,
                severity,
                item.location.as_ref(),
            )
        });
        let gaps = self.labelled_gaps().enumerate().map(|(at, (label, gap))| {
            let check = label.replace(' ', "-");
            // Names can contain secrets, so they are not hashed.
            let print = digest([&check, &at.to_string()].into_iter().map(String::as_str));
            let severity = if check == "not-proven" {
                "major"
            } else {
                "minor"
            };
            issue(
                format!("{label}: {}", clean(&gap)),
                &check,
                &print,
                severity,
                None,
            )
        });
        let issues = Vec::from_iter(findings.chain(gaps));
        serde_json::to_string_pretty(&issues).unwrap_or_default() + "\n"
    }

    /// Renders a SARIF log with a trailing newline.
    pub fn sarif(&self) -> String {
        let results = self.findings.iter().map(|item| {
            let (path, line) = self.position(item.location.as_ref());
            let lines = Vec::from_iter(self.description(item).iter().map(|it| sarif::plain(it)));
            json!({
                "ruleId": item.rule,
                "level": severity_name(item.severity()),
                "message": { "text": lines.join("\n") },
                "locations": [{ "physicalLocation": {
                    "artifactLocation": sarif::artifact(path),
                    "region": { "startLine": line },
                }}],
                "partialFingerprints": { "fluxlint/v1": item.fingerprint },
                "baselineState": "new",
                "properties": { "entrypoints": item.entrypoints, "components": item.components },
            })
        });
        let mut rules = Vec::from_iter(self.findings.iter().map(|item| item.rule.as_str()));
        rules.sort_unstable();
        rules.dedup();
        let mut log = sarif::log(&self.version, &rules, results.collect());
        let gaps = self
            .labelled_gaps()
            .map(|(label, gap)| format!("{label}: {gap}"));
        let notifications = gaps.chain(self.notices.clone()).chain(self.omissions());
        let notifications = notifications
            .map(|text| json!({ "level": "warning", "message": { "text": sarif::plain(&text) } }));
        let run = &mut log["runs"][0];
        run["invocations"][0]["toolExecutionNotifications"] = Value::from_iter(notifications);
        run["properties"] = json!({ "verdict": self.verdict, "summary": clean(&self.summary) });
        serde_json::to_string_pretty(&log).unwrap_or_default() + "\n"
    }

    fn labelled_gaps(&self) -> impl Iterator<Item = (&'static str, String)> {
        let lists = self.gaps().into_iter();
        lists.flat_map(|list| list.lines.into_iter().map(move |line| (list.label, line)))
    }

    /// Returns a file and a line for formats that require them, or else the first entrypoint.
    fn position<'a>(&'a self, at: Option<&'a Line>) -> (&'a str, u32) {
        let entrypoint = self.entrypoints.first().map_or(".", String::as_str);
        at.map_or((entrypoint, 1), |at| (&at.file, at.line))
    }

    /// Returns the lines of an annotation.
    fn description(&self, item: &Item) -> Vec<String> {
        let removed = (item.location.iter().filter(|at| at.removed))
            .filter_map(|at| Some(format!("removed here: {}", at.source.as_ref()?.trim())));
        let footers = item.footers(true).into_iter();
        let footers = footers.map(|(label, line)| format!("{label}: {line}"));
        let acceptance = (item.acceptance(true).into_iter())
            .flat_map(|(help, trailers)| [format!("help: {help}")].into_iter().chain(trailers));
        let lines = [self.message(item)]
            .into_iter()
            .chain(removed)
            .chain(footers);
        (lines
            .chain(acceptance)
            .map(|line| clean(&line).into_owned()))
        .collect()
    }
}
