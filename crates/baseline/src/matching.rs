//! Matches findings against a baseline.

use std::collections::{BTreeMap, BTreeSet};

use lint::Finding;
use yaml::SourceMap;

use crate::fingerprint::Secrets;
use crate::record::{Baseline, Entry, Level, members};
use crate::version1;

/// The maximum number of new members that a note names.
const MAX_LISTED: usize = 5;

/// The index of an entry, and of one of its members.
type MemberIndex = (usize, usize);

/// Tracks which baseline entries a run has matched.
pub struct Matching<'a> {
    entries: &'a [Entry],
    /// The unmatched members, by fingerprint and severity.
    unmatched: BTreeMap<&'a str, BTreeMap<Level, Vec<MemberIndex>>>,
    /// The indices of the matched members of each entry.
    matched: Vec<BTreeSet<usize>>,
    /// The number of findings that each entry without members can still suppress.
    remaining: Vec<usize>,
    /// The entries without members, by fingerprint.
    by_fingerprint: BTreeMap<&'a str, Vec<usize>>,
    /// The entries without members that record a group.
    groups: Vec<usize>,
    suppressed: usize,
}

impl<'a> Matching<'a> {
    /// Starts with no entry matched.
    pub fn new(baseline: &'a Baseline) -> Self {
        let mut matching = Matching {
            entries: &baseline.entries,
            unmatched: BTreeMap::new(),
            matched: vec![BTreeSet::new(); baseline.entries.len()],
            remaining: baseline.entries.iter().map(|entry| entry.count).collect(),
            by_fingerprint: BTreeMap::new(),
            groups: Vec::new(),
            suppressed: 0,
        };
        for (at, entry) in baseline.entries.iter().enumerate() {
            for (index, member) in entry.members.iter().enumerate() {
                let levels = matching.unmatched.entry(&member.fingerprint).or_default();
                levels.entry(entry.severity).or_default().push((at, index));
            }
            if entry.members.is_empty() {
                matching
                    .by_fingerprint
                    .entry(&entry.fingerprint)
                    .or_default()
                    .push(at);
                matching
                    .groups
                    .extend((version1::group_size(entry) > 1).then_some(at));
            }
        }
        matching
    }

    /// Removes the findings whose members are all recorded, up to the recorded count and
    /// severity. A partly recorded finding gains a note that names the new members.
    pub fn suppress(&mut self, findings: &mut Vec<Finding>, source_map: &SourceMap) {
        let before = findings.len();
        findings.retain_mut(|finding| {
            !self.match_members(finding, source_map) && !self.match_whole(finding, source_map)
        });
        // Exact matches take precedence.
        findings.retain(|finding| !self.match_remainder(finding));
        self.suppressed += before - findings.len();
    }

    fn match_members(&mut self, finding: &mut Finding, source_map: &SourceMap) -> bool {
        let mut new = members(finding, source_map);
        let (mut originals, level) = (finding.members.iter(), finding.severity.into());
        new.retain(|member| {
            let original = originals.next();
            let older = || Some(Secrets::Hashed.member(finding, original?, source_map));
            self.take_member(&member.fingerprint, level)
                .or_else(|| self.take_member(&older()?, level))
                .is_none()
        });
        if new.len() == finding.members.len() {
            return false;
        }
        let names: BTreeSet<_> = new
            .iter()
            .map(|member| format!("`{}`", member.component))
            .collect();
        if !names.is_empty() {
            let more = if names.len() > MAX_LISTED {
                " and others"
            } else {
                ""
            };
            let listed = Vec::from_iter(names.into_iter().take(MAX_LISTED)).join(", ");
            finding.prepend_note(format!("the baseline records only a part of this finding; the new part involves {listed}{more}"));
        }
        new.is_empty()
    }

    fn take_member(&mut self, fingerprint: &str, severity: Level) -> Option<()> {
        let mut levels = self.unmatched.get_mut(fingerprint)?.range_mut(severity..);
        let (entry, member) = levels.find_map(|(_, members)| members.pop())?;
        self.matched[entry].insert(member);
        Some(())
    }

    fn match_whole(&mut self, finding: &Finding, source_map: &SourceMap) -> bool {
        let Some(&at) = (Secrets::ALL.into_iter())
            .filter_map(|it| {
                self.by_fingerprint
                    .get(it.finding(finding, source_map).as_str())
            })
            .flatten()
            .find(|at| self.is_available(**at, finding))
        else {
            return false;
        };
        // The entry of a group that has grown is not stale.
        self.remaining[at] -= 1;
        version1::covers(&self.entries[at], finding)
    }

    fn match_remainder(&mut self, finding: &Finding) -> bool {
        let Some(&at) = self.groups.iter().find(|at| {
            self.is_available(**at, finding) && version1::is_remainder(&self.entries[**at], finding)
        }) else {
            return false;
        };
        self.remaining[at] -= 1;
        true
    }

    fn is_available(&self, at: usize, finding: &Finding) -> bool {
        self.remaining[at] > 0 && self.entries[at].severity >= finding.severity.into()
    }

    /// Returns an entry without its unmatched findings and members.
    fn matched_part(&self, at: usize) -> Entry {
        let entry = &self.entries[at];
        let members: Vec<_> = self.matched[at]
            .iter()
            .map(|index| entry.members[*index].clone())
            .collect();
        let count = match entry.members.is_empty() {
            true => entry.count - self.remaining[at],
            false => entry.count.min(members.len()),
        };
        Entry {
            count,
            members,
            ..entry.clone()
        }
    }

    /// Returns the number of suppressed findings.
    pub fn suppressed(&self) -> usize {
        self.suppressed
    }

    /// Returns the unmatched entries. The predicates select the entrypoints and rules that the
    /// run checked; other entries are never stale.
    pub fn stale(&self, entrypoint: impl Fn(&str) -> bool, rule: impl Fn(&str) -> bool) -> Stale {
        let mut stale = Stale::default();
        for (at, entry) in self.entries.iter().enumerate() {
            let rest = match entrypoint(&entry.entrypoint) && rule(&entry.rule) {
                true => self.matched_part(at),
                false => entry.clone(),
            };
            if rest != *entry {
                stale.gone += (entry.count - rest.count).max(1);
                stale.names.push(name(entry, &rest));
            }
            if rest.count > 0 {
                stale.rest.entries.push(rest);
            }
        }
        stale
    }
}

/// Baseline entries that no longer match a finding.
#[derive(Clone, Debug, Default)]
pub struct Stale {
    /// The number of recorded findings that no longer occur, or have lost members.
    pub gone: usize,
    /// The rule and component of each wholly or partly stale entry.
    pub names: Vec<String>,
    /// The baseline without them.
    pub rest: Baseline,
}

fn name(entry: &Entry, rest: &Entry) -> String {
    let fixed = (entry.members.iter().enumerate())
        .find(|(index, member)| rest.count > 0 && rest.members.get(*index) != Some(member));
    match fixed
        .map_or(&entry.component, |(_, member)| &member.component)
        .as_str()
    {
        "" => format!("{} in {}", entry.rule, entry.entrypoint),
        component => format!("{} {component}", entry.rule),
    }
}
