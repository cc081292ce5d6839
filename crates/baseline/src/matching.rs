//! Matches findings against a baseline.

use std::collections::BTreeMap;

use lint::Finding;
use yaml::SourceMap;

use crate::fingerprint;
use crate::record::{Baseline, Entry, Level};

/// Tracks which baseline entries a run has matched.
pub struct Matching<'a> {
    entries: &'a [Entry],
    /// The number of findings that each entry can still suppress.
    remaining: Vec<usize>,
    /// Entries by fingerprint.
    by_fingerprint: BTreeMap<&'a str, Vec<usize>>,
    suppressed: usize,
}

impl<'a> Matching<'a> {
    /// Starts with no entry matched.
    pub fn new(baseline: &'a Baseline) -> Self {
        let mut by_fingerprint: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
        for (at, entry) in baseline.entries.iter().enumerate() {
            by_fingerprint
                .entry(&entry.fingerprint)
                .or_default()
                .push(at);
        }
        Matching {
            entries: &baseline.entries,
            remaining: baseline.entries.iter().map(|entry| entry.count).collect(),
            by_fingerprint,
            suppressed: 0,
        }
    }

    /// Removes recorded findings, up to the recorded count and severity.
    pub fn suppress(&mut self, findings: &mut Vec<Finding>, source_map: &SourceMap) {
        findings.retain(|finding| {
            let severity = Level::from(finding.severity);
            let by_fingerprint = self
                .by_fingerprint
                .get(fingerprint(finding, source_map).as_str());
            let entry = by_fingerprint.into_iter().flatten().copied().find(|at| {
                let recorded = self.entries.get(*at).map(|entry| entry.severity);
                self.remaining
                    .get(*at)
                    .is_some_and(|remaining| *remaining > 0)
                    && recorded >= Some(severity)
            });
            match entry.and_then(|at| self.remaining.get_mut(at)) {
                Some(remaining) => {
                    *remaining -= 1;
                    self.suppressed += 1;
                    false
                }
                None => true,
            }
        });
    }

    /// Returns the number of suppressed findings.
    pub fn suppressed(&self) -> usize {
        self.suppressed
    }

    /// Returns the unmatched entries. The predicates select the entrypoints and rules that the
    /// run checked; other entries are never stale.
    pub fn stale(&self, entrypoint: impl Fn(&str) -> bool, rule: impl Fn(&str) -> bool) -> Stale {
        let entries = self.entries.iter().zip(&self.remaining);
        let entries = entries.map(|(entry, remaining)| {
            let seen = entrypoint(&entry.entrypoint) && rule(&entry.rule);
            (entry, if seen { *remaining } else { 0 })
        });
        let mut stale = Stale::default();
        for (entry, gone) in entries {
            if gone > 0 {
                stale.gone += gone;
                stale.names.push(name(entry));
            }
            if gone < entry.count {
                let count = entry.count - gone;
                stale.rest.entries.push(Entry {
                    count,
                    ..entry.clone()
                });
            }
        }
        stale
    }
}

/// Baseline entries that no longer match a finding.
#[derive(Clone, Debug, Default)]
pub struct Stale {
    /// The number of recorded findings that no longer occur.
    pub gone: usize,
    /// The rule and component of each wholly or partly stale entry.
    pub names: Vec<String>,
    /// The baseline without them.
    pub rest: Baseline,
}

fn name(entry: &Entry) -> String {
    match entry.component.as_str() {
        "" => format!("{} in {}", entry.rule, entry.entrypoint),
        component => format!("{} {component}", entry.rule),
    }
}
