//! Renders a review for CI services: GitHub annotations, GitLab Code Quality and SARIF.

use lint::Severity;
use serde_json::json;

use super::Weight;
use super::document::{Item, Line, Review};
use crate::escape::github_log;
use crate::fingerprint::digest;
use crate::format::{clean, pretty_json};
use crate::github::Annotation;
use crate::gitlab::{self, Issue};
use crate::sarif;

impl Review {
    /// Renders workflow commands. The log lists the findings that GitHub does not annotate.
    pub fn github(&self) -> String {
        let mut out = format!("{}\n", github_log(&self.headline()));
        for item in &self.findings {
            let annotation = Annotation {
                severity: item.severity(),
                position: item
                    .location
                    .as_ref()
                    .map(|at| (at.file.clone(), at.line, None)),
                title: &format!("{} {}", item.rule, item.name),
                message: &self.description(item).join("\n"),
            };
            annotation.write(&mut out);
        }
        for (label, _, gap) in self.labelled_gaps() {
            let annotation = Annotation {
                severity: Severity::Warning,
                position: None,
                title: label,
                message: &clean(&gap),
            };
            annotation.write(&mut out);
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
        let findings = self.findings.iter().map(|item| {
            let (path, line) = self.position(item.location.as_ref());
            Issue {
                description: format!("{}: {}", item.name, self.description(item).join(". ")),
                check_name: item.rule.clone(),
                fingerprint: item.fingerprint.clone(),
                severity: gitlab::severity(item.severity()),
                path: path.into(),
                line,
            }
        });
        let gaps = self
            .labelled_gaps()
            .enumerate()
            .map(|(at, (label, weight, gap))| {
                let (check_name, (path, line)) = (label.replace(' ', "-"), self.position(None));
                Issue {
                    description: format!("{label}: {}", clean(&gap)),
                    // Names can contain secrets, so they are not hashed.
                    fingerprint: digest([check_name.as_str(), &at.to_string()].into_iter()),
                    severity: if weight == Weight::NotProven {
                        "major"
                    } else {
                        "minor"
                    },
                    check_name,
                    path: path.into(),
                    line,
                }
            });
        gitlab::write(findings.chain(gaps))
    }

    /// Renders a SARIF log with a trailing newline.
    pub fn sarif(&self) -> String {
        let results = self.findings.iter().map(|item| {
            let (path, line) = self.position(item.location.as_ref());
            let lines = Vec::from_iter(self.description(item).iter().map(|it| sarif::plain(it)));
            let outcome = sarif::Outcome {
                rule: &item.rule,
                severity: item.severity(),
                message: lines.join("\n"),
                location: sarif::line_location(path, line),
                fingerprint: &item.fingerprint,
                entrypoints: &item.entrypoints,
                components: &item.components,
                is_existing: Some(false),
                help: item.help.as_deref(),
                fix: &item.fix,
            };
            outcome.into_json(&str::to_owned)
        });
        let rules = sarif::sorted_rules(self.findings.iter().map(|item| item.rule.as_str()));
        let mut log = sarif::log(&self.version, &rules, results.collect());
        let gaps = self
            .labelled_gaps()
            .map(|(label, _, gap)| format!("{label}: {gap}"));
        let notifications = gaps.chain(self.notices.clone()).chain(self.omissions());
        let run = &mut log["runs"][0];
        run["invocations"][0]["toolExecutionNotifications"] = notifications
            .map(|text| sarif::notification(&text))
            .collect();
        run["properties"] = json!({ "verdict": self.verdict, "summary": clean(&self.summary) });
        pretty_json(&log)
    }

    fn labelled_gaps(&self) -> impl Iterator<Item = (&'static str, Weight, String)> {
        let lists = self.gaps().into_iter();
        lists.flat_map(|list| {
            list.lines
                .into_iter()
                .map(move |line| (list.label, list.weight, line))
        })
    }

    /// Returns a file and a line for formats that require them, or else the first entrypoint.
    fn position<'a>(&'a self, at: Option<&'a Line>) -> (&'a str, u32) {
        let entrypoint = self.entrypoints.first().map_or(".", String::as_str);
        at.map_or((entrypoint, 1), |at| (&at.file, at.line))
    }

    /// Returns the lines of an annotation.
    pub(super) fn description(&self, item: &Item) -> Vec<String> {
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
