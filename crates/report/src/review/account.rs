//! Combines and describes what the parts of a review have checked, and what they have not.

use std::collections::BTreeSet;

use super::combine::{merge, unite};
use super::document::{Checked, Level, Review, Unproven};
use super::part::{Condition, Part, Weight};
use super::wording::list;
use crate::format::count;

/// The remedy for a review that is not proven.
const UNPROVEN_HELP: &str = "check this in another way, then pass `--allow-unproven`";

/// The maximum number of hidden findings that are listed.
const MAX_SILENCED: usize = 5;

/// The gaps of all parts, by their weight.
pub(super) struct Account {
    pub not_proven: Vec<Unproven>,
    pub not_verified: Vec<Unproven>,
    pub notices: Vec<String>,
    pub checked: Checked,
}

impl Account {
    pub fn new(parts: &[Part]) -> Self {
        let compared: BTreeSet<&String> = parts.iter().flat_map(|part| &part.compared).collect();
        let mut all = Vec::new();
        for part in parts {
            all.extend(
                part.not_proven
                    .iter()
                    .map(|gap| (Weight::NotProven, gap.clone())),
            );
            for (weight, condition, mut gap) in part.gaps.iter().cloned() {
                if condition == Condition::UnlessRead {
                    gap.files.retain(|file| !compared.contains(file));
                }
                if condition == Condition::Always || !gap.files.is_empty() {
                    all.push((weight, gap));
                }
            }
        }
        let named: BTreeSet<&String> = all.iter().flat_map(|(_, gap)| &gap.files).collect();
        let changed = parts.iter().filter_map(|part| part.changed_files).max();
        let checked = Checked {
            changed,
            compared: compared.len(),
            clusters: parts
                .iter()
                .filter(|part| !part.compared.is_empty())
                .count(),
            unreached: changed
                .unwrap_or(0)
                .saturating_sub(compared.union(&named).count()),
        };
        let of = |weight| {
            let own = all.iter().filter(|(own, _)| *own == weight);
            merge(
                own.map(|(_, gap)| gap.clone()),
                |gap| (gap.component.clone(), gap.reason.clone()),
                |first, other| {
                    unite(&mut first.entrypoints, other.entrypoints);
                    unite_files(&mut first.files, other.files);
                },
            )
        };
        let notice = |gap: Unproven| {
            format!(
                "not checked: `{}`{}: {}",
                gap.component,
                may_read(&gap.files),
                gap.reason
            )
        };
        Account {
            not_proven: of(Weight::NotProven),
            not_verified: of(Weight::NotVerified),
            notices: of(Weight::Notice).into_iter().map(notice).collect(),
            checked,
        }
    }
}

fn unite_files(files: &mut Vec<String>, others: Vec<String>) {
    files.extend(others);
    files.sort();
    files.dedup();
}

fn quoted(names: &[String]) -> String {
    list(&Vec::from_iter(
        names.iter().map(|name| format!("`{name}`")),
    ))
}

/// Names the files of a gap after a space, if it has any.
fn may_read(files: &[String]) -> String {
    if files.is_empty() {
        return String::new();
    }
    format!(" may read {}", quoted(files))
}

/// The gaps of one weight.
pub(super) struct GapList {
    /// `not proven` or `not verified`.
    pub label: &'static str,
    pub weight: Weight,
    /// One line for each cause.
    pub lines: Vec<String>,
    pub help: Vec<String>,
}

impl GapList {
    /// Returns the label as a heading.
    pub fn title(&self) -> String {
        self.label.replacen('n', "N", 1)
    }
}

impl Review {
    /// Returns the gaps that affect the answer, without empty lists.
    pub(super) fn gaps(&self) -> Vec<GapList> {
        let weights = [
            (
                "not proven",
                Weight::NotProven,
                &self.not_proven,
                Some(UNPROVEN_HELP),
            ),
            (
                "not verified",
                Weight::NotVerified,
                &self.not_verified,
                None,
            ),
        ];
        let mut lists = Vec::new();
        for (label, weight, gaps, last_help) in weights.into_iter().filter(|it| !it.2.is_empty()) {
            let mut help = Vec::new();
            unite(
                &mut help,
                gaps.iter().filter_map(|gap| gap.help.clone()).collect(),
            );
            help.extend(last_help.map(String::from));
            let lines = self.gap_lines(gaps);
            lists.push(GapList {
                label,
                weight,
                lines,
                help,
            });
        }
        lists
    }

    fn gap_lines(&self, gaps: &[Unproven]) -> Vec<String> {
        let causes = merge(
            gaps.iter()
                .map(|gap| (gap.clone(), vec![gap.component.clone()])),
            |(gap, _)| (gap.reason.clone(), gap.entrypoints.clone()),
            |(first, names), (other, others)| {
                names.extend(others);
                unite_files(&mut first.files, other.files);
            },
        );
        let line = |(gap, names): (Unproven, Vec<String>)| {
            let mut clusters = self.clusters(&gap.entrypoints);
            if gap.entrypoints.is_empty() || gap.entrypoints.contains(&gap.component) {
                clusters.clear();
            }
            format!(
                "{}{clusters}{}: {}",
                quoted(&names),
                may_read(&gap.files),
                gap.reason
            )
        };
        causes.into_iter().map(line).collect()
    }

    /// Counts the findings that the change hides, if there are any.
    pub(super) fn silenced_count(&self) -> Option<String> {
        let errors = self
            .silenced
            .iter()
            .filter(|it| it.severity == Level::Error)
            .count();
        let warnings = self.silenced.len() - errors;
        let counts = [(errors, "new error"), (warnings, "new warning")].into_iter();
        let counts = counts.filter(|(number, _)| *number > 0);
        let counts = Vec::from_iter(counts.map(|(number, noun)| count(number, noun)));
        (!counts.is_empty()).then(|| counts.join(" and "))
    }

    /// Returns the lines about what was hidden or not validated.
    pub(super) fn omissions(&self) -> Vec<String> {
        let silenced = self
            .silenced
            .iter()
            .map(|it| format!("silenced: {} {}", it.rule, it.message));
        let mut lines: Vec<String> = silenced.take(MAX_SILENCED).collect();
        if self.silenced.len() > MAX_SILENCED {
            let more = count(self.silenced.len() - MAX_SILENCED, "more finding");
            lines.push(format!("silenced: {more}, which `--format json` lists"));
        }
        if !self.not_validated.is_empty() {
            lines.push(format!(
                "not validated, for lack of a schema: {}",
                quoted(&self.not_validated)
            ));
        }
        lines
    }

    /// Whether the change has no effect, and nothing about it needs a comment.
    pub(super) fn is_inert(&self) -> bool {
        Some(self.checked.unreached) == self.checked.changed
            && self.findings.is_empty()
            && self.changes.is_empty()
            && self.gaps().is_empty()
            && self.notices.is_empty()
            && self.upgrade.is_empty()
    }

    /// Returns the last line, which claims only what was done.
    pub(super) fn checked_line(&self) -> String {
        let Checked {
            changed,
            compared,
            clusters,
            unreached,
        } = self.checked;
        let mut parts = Vec::new();
        if !self.upgrade.is_empty() {
            parts.push(count(self.entrypoints.len(), "cluster"));
        } else if compared > 0 {
            parts.push(format!(
                "{} in {}",
                count(compared, "file"),
                count(clusters, "cluster")
            ));
        }
        if unreached > 0 {
            let noun = if compared > 0 { "other file" } else { "file" };
            let verb = if unreached == 1 { "reaches" } else { "reach" };
            parts.push(format!("{} {verb} no cluster", count(unreached, noun)));
        }
        if parts.is_empty() {
            let rest = match changed {
                Some(0) => "no changed file",
                Some(_) => "no file",
                None => "only what the shard renders",
            };
            parts.push(rest.into());
        }
        if let Some(base) = self
            .base
            .as_ref()
            .filter(|it| it.newer_commits > 0 && changed != Some(0))
        {
            let commits = count(base.newer_commits, "newer commit");
            parts.push(format!(
                "the change lacks {commits} of `{}`",
                base.reference
            ));
        }
        format!("checked: {}", parts.join("; "))
    }
}
