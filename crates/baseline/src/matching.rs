//! Matches findings against a baseline.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use lint::internal::{BUILD_FAILED, UNREAD_VALUE};
use lint::internal::{Former, former, with_former_root};
use lint::{Finding, Status};
use yaml::SourceMap;

use crate::compat::version1;
use crate::fingerprint::{
    Secrets, build_fingerprints, fingerprint, former_fingerprints, member_fingerprint,
};
use crate::record::{Baseline, Entry, Level, Member, directory, members};

/// The maximum number of new members that a note names.
const MAX_LISTED: usize = 5;

/// The index of an entry, and of one of its members.
type MemberIndex = (usize, usize);

/// Tracks which baseline entries a run has matched.
pub struct Matching<'a> {
    entries: &'a [Entry],
    /// The unmatched members, by fingerprint and severity.
    unmatched: BTreeMap<&'a str, BTreeMap<Level, Vec<MemberIndex>>>,
    /// What each entry has matched.
    matches: Vec<Matches>,
    /// The entries without members, by fingerprint.
    by_fingerprint: BTreeMap<&'a str, Vec<usize>>,
    /// The entries without members that record a group.
    groups: Vec<usize>,
    /// The entries that may record only the first error of a build, by its fingerprint.
    builds: BTreeMap<&'a str, usize>,
    /// The entries of each entrypoint, rule and component.
    by_component: BTreeMap<[&'a str; 3], Vec<usize>>,
    suppressed: usize,
}

/// The findings that one entry has matched.
#[derive(Clone, Default)]
struct Matches {
    /// Today's fingerprint of each matched member, by its index.
    members: BTreeMap<usize, String>,
    /// The number of matched findings, if the entry has no members.
    whole: usize,
    /// The members of those findings.
    unrecorded: Vec<Member>,
    /// The members that the entry stands for without listing them.
    implied: Vec<Member>,
    /// The number of findings that have only such members.
    implied_findings: usize,
    /// Today's fingerprint of the entry, if it has a former one.
    fingerprint: Option<String>,
}

/// A finding that is being matched.
struct Candidate {
    finding: Finding,
    /// The members that no entry has matched, each with its index in the finding.
    new: Vec<(usize, Member)>,
    is_suppressed: bool,
}

impl Candidate {
    fn level(&self) -> Level {
        self.finding.severity.into()
    }

    fn is_partly_matched(&self) -> bool {
        self.new.len() < self.finding.members.len()
    }
}

impl<'a> Matching<'a> {
    /// Starts with no entry matched.
    pub fn new(baseline: &'a Baseline) -> Self {
        let mut matching = Matching {
            entries: &baseline.entries,
            unmatched: BTreeMap::new(),
            matches: vec![Matches::default(); baseline.entries.len()],
            by_fingerprint: BTreeMap::new(),
            groups: Vec::new(),
            builds: BTreeMap::new(),
            by_component: BTreeMap::new(),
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

            let key = [&entry.entrypoint, &entry.rule, &entry.component].map(String::as_str);
            matching.by_component.entry(key).or_default().push(at);
        }

        // A baseline with several entries or members for a build lists all of its errors.
        for entries in matching.by_component.values() {
            if let [at] = entries[..]
                && let entry = &baseline.entries[at]
                && entry.rule == BUILD_FAILED
                && entry.count.is_none()
                && entry.members.len() <= 1
            {
                let member = entry.members.first();
                matching
                    .builds
                    .insert(member.map_or(&entry.fingerprint, |it| &it.fingerprint), at);
            }
        }

        matching
    }

    /// Removes the findings whose members are all recorded, up to the recorded count and
    /// severity. A finding gains a note if only a part of it is recorded, or a lower severity.
    pub fn suppress(&mut self, findings: &mut Vec<Finding>, source_map: &SourceMap) {
        let candidate = |finding| Candidate {
            new: members(&finding, source_map)
                .into_iter()
                .enumerate()
                .collect(),
            finding,
            is_suppressed: false,
        };
        let mut candidates: Vec<_> = findings.drain(..).map(candidate).collect();
        let before = candidates.len();

        // A closer match takes precedence, whichever finding comes first.
        let steps = [
            Self::match_members,
            Self::match_former_members,
            Self::match_whole,
            Self::match_build,
            Self::match_unread_values,
            Self::match_remainder,
        ];

        for step in steps {
            candidates.retain_mut(|candidate| {
                step(self, candidate, source_map);
                let is_recorded = candidate.new.is_empty() && candidate.is_partly_matched();
                !(candidate.is_suppressed || is_recorded)
            });
        }
        self.suppressed += before - candidates.len();

        for mut candidate in candidates {
            let has_risen = self.match_lower_severity(&mut candidate, source_map);
            if candidate.is_partly_matched() && !candidate.new.is_empty() {
                candidate
                    .finding
                    .prepend_note(describe_new_part(&candidate.new));
            }
            if has_risen {
                candidate.finding.prepend_note(
                    "its severity rose: the baseline records it as a warning, and so does not suppress this error",
                );
            }
            findings.push(candidate.finding);
        }
    }

    fn match_members(&mut self, candidate: &mut Candidate, _: &SourceMap) {
        let levels = candidate.level()..=Level::Error;
        candidate.new.retain(|(_, member)| {
            self.take_member(&member.fingerprint, levels.clone(), member)
                .is_none()
        });
    }

    fn match_former_members(&mut self, candidate: &mut Candidate, source_map: &SourceMap) {
        self.take_former_members(candidate, candidate.level()..=Level::Error, source_map);
    }

    fn take_former_members(
        &mut self,
        candidate: &mut Candidate,
        levels: RangeInclusive<Level>,
        source_map: &SourceMap,
    ) {
        let finding = &candidate.finding;
        let renamed = with_former_root(finding);
        candidate.new.retain(|(index, member)| {
            let mut all = former_fingerprints(finding, &finding.members[*index], source_map);
            for old in &renamed {
                all.push(member_fingerprint(old, &old.members[*index], source_map));
                all.extend(former_fingerprints(old, &old.members[*index], source_map));
            }

            let Some(at) = all
                .iter()
                .find_map(|old| self.take_member(old, levels.clone(), member))
            else {
                return true;
            };

            // The former fingerprint may confirm a guess of a secret.
            self.matches[at]
                .fingerprint
                .get_or_insert_with(|| fingerprint(finding, source_map));
            false
        });
    }

    /// Matches `member` with a recorded one, and returns the index of its entry.
    fn take_member(
        &mut self,
        fingerprint: &str,
        levels: RangeInclusive<Level>,
        member: &Member,
    ) -> Option<usize> {
        let mut levels = self.unmatched.get_mut(fingerprint)?.range_mut(levels);
        let (at, index) = levels.find_map(|(_, members)| members.pop())?;
        self.matches[at]
            .members
            .insert(index, member.fingerprint.clone());
        Some(at)
    }

    fn match_whole(&mut self, candidate: &mut Candidate, source_map: &SourceMap) {
        // The entry of a group that has grown is not stale.
        if let Some(at) = self.take_whole(candidate, candidate.level(), source_map) {
            candidate.is_suppressed = version1::covers(&self.entries[at], &candidate.finding);
        }
    }

    /// Matches a finding with an entry without members, and returns the index of that.
    fn take_whole(
        &mut self,
        candidate: &Candidate,
        level: Level,
        source_map: &SourceMap,
    ) -> Option<usize> {
        let all = Secrets::ALL.map(|it| it.finding(&candidate.finding, source_map));
        let renamed: Vec<_> = with_former_root(&candidate.finding)
            .iter()
            .map(|old| Secrets::ALL.map(|it| it.finding(old, source_map)))
            .collect();
        let entries = all
            .iter()
            .chain(renamed.iter().flatten())
            .filter_map(|it| self.by_fingerprint.get(it.as_str()));
        let at = entries
            .flatten()
            .copied()
            .find(|at| self.is_available(*at, level))?;

        let ([current, _], matches) = (all, &mut self.matches[at]);
        matches.whole += 1;
        matches.fingerprint = Some(current);
        matches
            .unrecorded
            .extend(members(&candidate.finding, source_map));
        Some(at)
    }

    /// Matches the errors of a build with an entry for its first error.
    fn match_build(&mut self, candidate: &mut Candidate, source_map: &SourceMap) {
        let finding = &candidate.finding;
        let Some(Former::Build(first)) = finding.members.first().and_then(former) else {
            return;
        };
        let mut all = build_fingerprints(finding, first, source_map).to_vec();
        for old in with_former_root(finding) {
            all.extend(build_fingerprints(&old, first, source_map));
        }
        let entry = all.iter().find_map(|old| self.builds.get(old.as_str()));
        if let Some(&at) = entry {
            self.imply(at, candidate, source_map);
        }
    }

    /// Matches unread values with an entry whose message names them among others.
    fn match_unread_values(&mut self, candidate: &mut Candidate, source_map: &SourceMap) {
        let finding = &candidate.finding;
        let Some(release) = finding
            .components
            .first()
            .filter(|_| finding.rule == UNREAD_VALUE)
        else {
            return;
        };

        let (entrypoint, release) = (directory(&finding.entrypoint), release.to_string());
        let names_all = |at: &usize| {
            let is_named = |name: &&str| version1::quoted(&self.entries[*at]).any(|it| it == *name);
            finding.key_names().iter().all(is_named)
        };
        let entries = self
            .by_component
            .get(&[entrypoint.as_str(), UNREAD_VALUE, &release]);
        if let Some(at) = entries.into_iter().flatten().copied().find(names_all) {
            self.imply(at, candidate, source_map);
        }
    }

    /// Lets an entry stand for the unmatched members of a finding, except for those that a base
    /// revision shows to be new.
    fn imply(&mut self, at: usize, candidate: &mut Candidate, source_map: &SourceMap) {
        let entry = &self.entries[at];
        if entry.severity < candidate.level() {
            return;
        }

        let (matches, was_matched) = (&mut self.matches[at], candidate.is_partly_matched());
        let finding = &candidate.finding;
        let is_old =
            |(index, _): &mut (usize, Member)| finding.members[*index].status != Some(Status::New);
        for (_, member) in candidate.new.extract_if(.., is_old) {
            // The recorded name is redacted.
            let component = entry.component.clone();
            matches.implied.push(Member {
                component,
                ..member
            });
        }

        if !was_matched && candidate.is_partly_matched() {
            matches.implied_findings += 1;
            if matches.members.is_empty() {
                matches
                    .fingerprint
                    .get_or_insert_with(|| fingerprint(finding, source_map));
            }
        }
    }

    fn match_remainder(&mut self, candidate: &mut Candidate, _: &SourceMap) {
        let entry = self.groups.iter().find(|at| {
            self.is_available(**at, candidate.level())
                && version1::is_remainder(&self.entries[**at], &candidate.finding)
        });
        if let Some(&at) = entry {
            self.matches[at].whole += 1;
            candidate.is_suppressed = true;
        }
    }

    /// Matches an error with the entries that record it as a warning, so that they are not stale.
    /// Returns whether there are any.
    fn match_lower_severity(&mut self, candidate: &mut Candidate, source_map: &SourceMap) -> bool {
        if candidate.level() != Level::Error {
            return false;
        }
        let (before, levels) = (candidate.new.len(), Level::Warning..=Level::Warning);
        candidate.new.retain(|(_, member)| {
            self.take_member(&member.fingerprint, levels.clone(), member)
                .is_none()
        });
        self.take_former_members(candidate, levels, source_map);
        if candidate.new.len() < before {
            return true;
        }
        let entry = self.take_whole(candidate, Level::Warning, source_map);
        entry.is_some_and(|at| self.entries[at].severity == Level::Warning)
    }

    fn is_available(&self, at: usize, level: Level) -> bool {
        let entry = &self.entries[at];
        self.matches[at].whole < entry.count() && entry.severity >= level
    }

    /// Returns an entry in today's form, without its unmatched findings and members.
    fn matched_part(&self, at: usize) -> Entry {
        let (mut entry, matches) = (self.entries[at].clone(), &self.matches[at]);
        let count = entry.count().min(matches.whole + matches.members.len());
        let renewed = |(index, fingerprint): (&usize, &String)| Member {
            component: entry.members[*index].component.clone(),
            fingerprint: fingerprint.clone(),
        };
        let mut members: Vec<_> = matches.members.iter().map(renewed).collect();
        if !matches.implied.is_empty() {
            let unrecorded = matches.unrecorded.iter().map(|member| Member {
                component: entry.component.clone(),
                fingerprint: member.fingerprint.clone(),
            });
            members.extend(unrecorded.chain(matches.implied.iter().cloned()));
            entry.had_unlisted_errors = entry.rule == BUILD_FAILED && members.len() > 1;
        }

        members.sort();
        entry.members = members;
        entry.set_count(count + matches.implied_findings);
        if let Some(fingerprint) = &matches.fingerprint {
            entry.fingerprint.clone_from(fingerprint);
        }

        entry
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
            if !entrypoint(&entry.entrypoint) || !rule(&entry.rule) {
                stale.rest.entries.push(entry.clone());
                continue;
            }

            let (rest, matches) = (self.matched_part(at), &self.matches[at]);
            let fixed = (0..entry.members.len()).find(|index| !matches.members.contains_key(index));
            if matches.implied.is_empty() && (fixed.is_some() || rest.count() < entry.count()) {
                stale.gone += (entry.count() - rest.count()).max(1);
                let member = fixed
                    .filter(|_| rest.count() > 0)
                    .map(|index| &entry.members[index]);
                stale.names.push(name(entry, member));
            }

            if rest.count() > 0 {
                stale.rest.entries.push(rest);
            }
        }

        stale
    }
}

fn describe_new_part(new: &[(usize, Member)]) -> String {
    let names: BTreeSet<_> = new
        .iter()
        .map(|(_, member)| format!("`{}`", member.component))
        .collect();
    let more = if names.len() > MAX_LISTED {
        " and others"
    } else {
        ""
    };
    let listed = Vec::from_iter(names.into_iter().take(MAX_LISTED)).join(", ");
    format!(
        "the baseline records only a part of this finding; the new part involves {listed}{more}"
    )
}

/// Baseline entries that no longer match a finding.
#[derive(Clone, Debug, Default)]
pub struct Stale {
    /// The number of recorded findings that no longer occur, or have lost members.
    pub gone: usize,
    /// The rule and component of each wholly or partly stale entry.
    pub names: Vec<String>,
    /// The baseline without them, and with today's fingerprints in the entries of earlier releases.
    pub rest: Baseline,
}

/// Names an entry, or the member of it that is fixed.
fn name(entry: &Entry, fixed: Option<&Member>) -> String {
    match fixed
        .map_or(&entry.component, |member| &member.component)
        .as_str()
    {
        "" => format!("{} in {}", entry.rule, entry.entrypoint),
        component => format!("{} {component}", entry.rule),
    }
}
