//! Approvals: the `Fluxlint-Accept:` lines that pass what would fail a review.
//!
//! `values` hashes what each finding or gap is about, `words` turns those digests into the words
//! that a review prints, and this module finds the records that the given words accept.

mod namespaces;
mod outdated;
pub(crate) mod syntax;
mod values;
mod words;

use std::collections::BTreeSet;

use config::Pattern;
use engine::{Comparison, Error};
use report::internal::review::{Approval, Entry, Item, Record, Silencer};
use serde::{Deserialize, Serialize};
use vfs::internal::CommitMessage;

pub(crate) use outdated::mark_outdated;
pub(crate) use values::{Values, digest};

use crate::decide::Gate;
use words::Transition;

/// The maximum number of objects or words that a message lists.
const MAX_LISTED: usize = 5;

/// The approvals of a change.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Approvals(Vec<Given>);

/// One word of an approval.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Given {
    word: String,
    /// The commit whose message has it, unless it is an argument.
    commit: Option<String>,
}

impl Given {
    /// Returns the pattern of objects, if the word is of the older form.
    fn pattern(&self) -> Option<Pattern> {
        if syntax::is_bound(&self.word) {
            return None;
        }
        self.word.parse().ok()
    }

    fn names(&self, object: &str) -> bool {
        self.pattern().is_some_and(|it| it.matches(object))
    }
}

impl Approvals {
    pub fn new(arguments: &[String], commits: &[CommitMessage]) -> Self {
        let mut all = Vec::new();
        for word in arguments.iter().flat_map(|it| syntax::argument_words(it)) {
            let word = word.into();
            all.push(Given { word, commit: None });
        }

        // Every paragraph counts, because a squash merge joins the messages.
        for commit in commits {
            let words = commit.message.lines().flat_map(syntax::words);
            for word in words.filter(|word| word.contains('/') || syntax::is_bound(word)) {
                all.push(Given {
                    word: word.into(),
                    commit: Some(commit.id.clone()),
                });
            }
        }
        Approvals(all)
    }

    /// Adds the approvals of another shard, which may have read the comments later.
    pub fn absorb(&mut self, other: Approvals) {
        for given in other.0 {
            if !self.0.contains(&given) {
                self.0.push(given);
            }
        }
    }

    /// Returns the arguments that name objects. Unlike bound words, they must be equal in all shards.
    pub fn named_objects(&self) -> Vec<&str> {
        let arguments = self.0.iter().filter(|given| given.commit.is_none());
        arguments
            .map(|given| given.word.as_str())
            .filter(|word| !syntax::is_bound(word))
            .collect()
    }

    /// Returns the arguments that name neither a lost object nor one of the base.
    pub fn unknown_objects(&self, comparison: &Comparison, records: &[Record]) -> Vec<String> {
        let entrypoints = comparison.base().entrypoints().iter();
        let objects = entrypoints
            .flat_map(|rendered| &rendered.components)
            .flat_map(|component| component.objects())
            .map(|object| object.identity.to_string());

        let mut unknown = Vec::new();
        for word in self.named_objects() {
            let Ok(pattern) = word.parse::<Pattern>() else {
                continue;
            };
            let is_known = lost_objects(records).any(|name| pattern.matches(name))
                || objects.clone().any(|name| pattern.matches(&name));
            if !is_known {
                unknown.push(word.to_owned());
            }
        }
        unknown
    }

    /// Pairs each record with the state of its approval, and adds notices about the approvals that
    /// accept nothing.
    pub fn apply(
        &self,
        records: Vec<Record>,
        gate: &Gate,
        is_automerge: bool,
    ) -> Vec<(Record, Approval)> {
        let mut states: Vec<Approval> = records.iter().map(|it| self.by_name(it)).collect();

        let (mut used, mut refused) = (BTreeSet::new(), BTreeSet::new());
        for transition in words::transitions(&records) {
            for given in self.0.iter().filter(|it| syntax::is_bound(&it.word)) {
                let accepted = transition.accepted_by(&given.word, &gate.clusters);
                if accepted.is_empty() {
                    continue;
                }

                // The bot that merges an update also writes its commit message.
                // A tenant decides about its data, but not about the rules of its fleet.
                if (is_automerge || gate.has_tenant)
                    && given.commit.is_some()
                    && !transition.loses_data
                {
                    refused.insert(given.word.as_str());
                    continue;
                }
                used.insert(given.word.as_str());
                for index in accepted {
                    states[index] = Approval::Given;
                }
            }
            offer_word(&transition, &gate.clusters, &mut states);
        }
        namespaces::share_approvals(&records, &mut states);

        // What accepts nothing in one shard may apply to another.
        let mut notices = Vec::new();
        if gate.is_complete {
            notices = self.unused_names(&records);
            notices.extend(self.unused_words(&used, &refused, gate));
        }

        let notices = notices.into_iter().map(|text| {
            let record = Record::new(None, Entry::Notice(text));
            (record, Approval::NotApplicable)
        });
        records.into_iter().zip(states).chain(notices).collect()
    }

    /// Accepts lost data whose object an approval of the older form names.
    fn by_name(&self, record: &Record) -> Approval {
        let is_outdated = matches!(record.entry, Entry::Silenced(_, Silencer::EarlierCommit(_)));
        match lost_object(record) {
            Some(object) if !is_outdated && self.0.iter().any(|given| given.names(object)) => {
                Approval::Given
            }
            _ => Approval::NotApplicable,
        }
    }

    fn unused_names(&self, records: &[Record]) -> Vec<String> {
        let mut notices = Vec::new();
        for given in self.0.iter().filter(|given| given.commit.is_some()) {
            if given.pattern().is_some() && !lost_objects(records).any(|name| given.names(name)) {
                notices.push(format!(
                    "a commit message accepts `{}`, but the change deletes no such data",
                    given.word
                ));
            }
        }
        notices
    }

    fn unused_words(
        &self,
        used: &BTreeSet<&str>,
        refused: &BTreeSet<&str>,
        gate: &Gate,
    ) -> Vec<String> {
        let words = self.0.iter().map(|given| given.word.as_str());
        let unused: BTreeSet<&str> = words
            .filter(|word| syntax::is_bound(word) && !used.contains(word))
            .collect();
        let (refused, stale): (Vec<&str>, Vec<&str>) =
            unused.into_iter().partition(|word| refused.contains(word));

        let mut notices = Vec::new();
        if !refused.is_empty() {
            let change = if gate.has_tenant {
                "a tenant's change"
            } else {
                "a change that merges by itself"
            };
            notices.push(format!(
                "for {change}, a commit message cannot accept {}",
                list(&refused)
            ));
        }
        if !stale.is_empty() {
            notices.push(format!(
                "nothing is accepted by {}, because the finding is gone or its values have changed",
                list(&stale)
            ));
        }
        notices
    }
}

/// Gives the records of a transition that are not accepted the word that would accept them.
fn offer_word(transition: &Transition, clusters: &[String], states: &mut [Approval]) {
    let is_open = |index: &usize| states[*index] != Approval::Given;
    let mut open_clusters = BTreeSet::new();
    let mut open = Vec::new();
    for (cluster, indices) in &transition.records {
        for index in indices.iter().copied().filter(is_open) {
            open_clusters.insert(cluster.as_str());
            open.push(index);
        }
    }

    let word = transition.word(&open_clusters, clusters);
    for index in open {
        states[index] = Approval::Missing(word.clone());
    }
}

/// Returns the finding of a record, whether it is reported or silenced.
fn item(record: &Record) -> Option<&Item> {
    match &record.entry {
        Entry::Finding(item) | Entry::Silenced(item, _) => Some(item),
        _ => None,
    }
}

/// Returns the object of a record about lost data.
fn lost_object(record: &Record) -> Option<&str> {
    let item = item(record).filter(|item| item.loses_data())?;
    item.objects.first().map(String::as_str)
}

fn lost_objects(records: &[Record]) -> impl Iterator<Item = &str> {
    records.iter().filter_map(lost_object)
}

fn list(words: &[&str]) -> String {
    let (listed, others) = words.split_at(words.len().min(MAX_LISTED));
    let mut names: Vec<String> = listed.iter().map(|word| format!("`{word}`")).collect();
    if !others.is_empty() {
        names.push(format!("{} more", others.len()));
    }
    names.join(", ")
}

/// Returns the error for an argument that names an unknown object.
pub(crate) fn refuse(name: &str, records: &[Record]) -> Error {
    let lost: Vec<&str> = lost_objects(records).take(MAX_LISTED).collect();
    let help = if name.contains('@') {
        "copy the whole value of the `Fluxlint-Accept:` line that the review prints".into()
    } else if lost.is_empty() {
        "remove it, because this change deletes no data".into()
    } else {
        let lost = lost.join(", ");
        format!("pass an object whose data the change deletes: {lost}")
    };
    Error::new(format!("unknown object `{name}` in --accept")).help(help)
}
