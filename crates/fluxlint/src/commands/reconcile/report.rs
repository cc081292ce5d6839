//! The output and exit status of `fluxlint reconcile`.

use std::collections::{BTreeMap, BTreeSet};

use cluster::ClusterError;
use cluster::reconcile::Summary;
use evidence::Decline;
use rollout::reconcile::{Declined, Key, Kind, Plan};
use rollout::{Phase, Status};
use serde_json::{Value, json};

use crate::Outcome;
use crate::output::single_line;
use crate::rollout_progress::status_line;

/// The maximum number of components that are named for one cause.
const MAX_NAMES: usize = 5;

/// A plan and, unless no cluster was contacted, its result.
pub struct Report {
    trigger: Vec<Key>,
    declined: Vec<Declined>,
    has_failed_verdict: bool,
    summary: Option<Summary>,
}

impl Report {
    /// Creates the report of a plan that has not run.
    pub fn planned(plan: &Plan) -> Self {
        Report {
            trigger: plan.trigger.clone(),
            declined: plan.declined.clone(),
            has_failed_verdict: plan.has_failed_verdict,
            summary: None,
        }
    }

    /// Adds the result of the run, including what only the live state could decline.
    pub fn record(&mut self, summary: Summary) {
        self.trigger.retain(|key| summary.requested.contains(key));
        let listed: BTreeSet<String> = self
            .declined
            .iter()
            .map(|entry| entry.component.clone())
            .collect();
        for key in summary.existing.iter().filter(|key| !key.kind.is_source()) {
            let component = key.to_string();
            let reason = match summary.results.get(key) {
                Some(status) if matches!(status.phase, Phase::Declined | Phase::Suspended) => {
                    status.message.clone()
                }
                None if key.kind == Kind::Kustomization && !listed.contains(&component) => {
                    Decline::NoVerdict.to_string()
                }
                _ => continue,
            };
            self.declined.push(Declined { component, reason });
        }
        self.summary = Some(summary);
    }

    /// Returns the number of the signal that ended the run.
    pub fn signal(&self) -> Option<u8> {
        self.summary.as_ref()?.signal
    }

    /// Returns the exit status, or the failure that left the run incomplete.
    pub fn outcome(&self) -> Result<Outcome, &ClusterError> {
        if let Some(error) = self
            .summary
            .as_ref()
            .and_then(|summary| summary.error.as_ref())
        {
            return Err(error);
        }

        let is_complete = self
            .components()
            .all(|(_, status)| matches!(status.phase, Phase::Ready | Phase::Suspended));

        // Flux applies a declined Kustomization anyway, whether or not anything depends on it.
        let is_broken = self.has_failed_verdict && self.summary.is_some();
        Ok(if is_complete && !is_broken && !self.trigger.is_empty() {
            Outcome::Clean
        } else {
            Outcome::Findings
        })
    }

    /// Renders the report as text, with colours.
    pub fn text(&self, quiet: bool) -> String {
        let mut lines = Vec::new();
        if self.summary.is_none() {
            lines.extend(
                self.trigger
                    .iter()
                    .map(|key| single_line(&format!("trigger   {key}"))),
            );
        }

        let declined = self.declined.iter().map(|Declined { component, reason }| {
            (component.clone(), Phase::Declined, reason.as_str())
        });
        let mut unfinished =
            Vec::from_iter(self.results().filter(|(_, status)| is_unfinished(status)));
        unfinished.sort_by_key(|(_, status)| status.phase != Phase::Failed);

        let has_failure = unfinished
            .iter()
            .any(|(_, status)| status.phase == Phase::Failed);
        let unfinished = unfinished
            .into_iter()
            .map(|(key, status)| (key.to_string(), status.phase, status.message.as_str()));
        lines.extend(lines_by_cause(declined.chain(unfinished)));

        if self
            .summary
            .as_ref()
            .is_some_and(|summary| summary.timed_out)
        {
            lines.push(if has_failure {
                "timed out; Flux continues".into()
            } else {
                "timed out; Flux continues, and a longer --timeout waits for it".into()
            });
        }

        if !quiet {
            lines.push(self.totals());
        }

        lines.into_iter().map(|line| line + "\n").collect()
    }

    /// Renders the report as JSON.
    pub fn json(&self) -> Value {
        let trigger: Value = self.trigger.iter().map(Key::to_string).collect();
        let declined: Value = self
            .declined
            .iter()
            .map(|entry| json!({"component": entry.component, "reason": entry.reason}))
            .collect();
        let mut report = json!({"trigger": trigger, "declined": declined});
        if let Some(summary) = &self.summary {
            report["timedOut"] = summary.timed_out.into();
            report["interrupted"] = summary.signal.is_some().into();
            report["results"] = self
                .results()
                .map(|(key, status)| {
                    json!({
                        "component": key.to_string(),
                        "status": status.phase.name(),
                        "message": status.message,
                        "seconds": status.duration.map(|duration| duration.as_secs_f64()),
                    })
                })
                .collect();
        }

        report
    }

    /// Renders the measured durations as the YAML mapping that `--observed` reads.
    pub fn durations(&self) -> String {
        let lines: String = self
            .components()
            .filter_map(|(key, status)| {
                Some(format!("{key}: {:.3}s\n", status.duration?.as_secs_f64()))
            })
            .collect();
        if lines.is_empty() {
            "{}\n".into()
        } else {
            lines
        }
    }

    fn totals(&self) -> String {
        let triggered = match self.summary {
            None => format!("{} to trigger", self.trigger.len()),
            Some(_) => format!(
                "{} ready, {} not ready",
                self.components()
                    .filter(|(_, status)| status.phase == Phase::Ready)
                    .count(),
                self.components()
                    .filter(|(_, status)| is_unfinished(status))
                    .count()
            ),
        };

        match self.declined.len() {
            0 => triggered,
            declined => format!("{triggered}, {declined} declined (declining does not stop Flux)"),
        }
    }

    fn results(&self) -> impl Iterator<Item = (&Key, &Status)> {
        self.summary.iter().flat_map(|summary| &summary.results)
    }

    fn components(&self) -> impl Iterator<Item = (&Key, &Status)> {
        self.results().filter(|(key, _)| !key.kind.is_source())
    }
}

/// Formats one line for all components that have the same phase and message.
fn lines_by_cause<'a>(statuses: impl Iterator<Item = (String, Phase, &'a str)>) -> Vec<String> {
    let mut causes: Vec<(Status, Vec<String>)> = Vec::new();
    let mut positions = BTreeMap::new();
    for (name, phase, message) in statuses {
        let position = *positions
            .entry((phase.name(), message))
            .or_insert(causes.len());
        match causes.get_mut(position) {
            Some((_, names)) => names.push(name),
            None => causes.push((Status::new(phase, message), vec![name])),
        }
    }

    let lines = causes.into_iter().map(|(status, names)| {
        let subject = match names.split_at_checked(MAX_NAMES) {
            Some((shown, rest @ [_, ..])) => {
                format!("{} and {} more", shown.join(", "), rest.len())
            }
            _ => names.join(", "),
        };
        status_line(&subject, &status)
    });
    lines.collect()
}

fn is_unfinished(status: &Status) -> bool {
    !matches!(
        status.phase,
        Phase::Ready | Phase::Declined | Phase::Suspended
    )
}
