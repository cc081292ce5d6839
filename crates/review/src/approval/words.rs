//! The words that accept one transition in some clusters.
//!
//! A word is `LABEL@DIGEST`. The label is for people: the rule, the kind of gap, or the object whose
//! data is lost. The digest covers the label, the values and the names of the clusters.
//!
//! A shard sees only its own clusters, and must still recognise a word that covers others too. It can
//! try one cluster, and all of them. For any other selection, the label ends with `:` and a
//! hexadecimal mask over the sorted clusters.

use std::collections::{BTreeMap, BTreeSet};

use report::internal::review::{Entry, Item, Record};
use transition::internal::Weight;

use super::digest;
use super::syntax::{DIGEST_LENGTH, is_label_character};

/// The records that one word accepts: one cause with the same values, in one or more clusters.
pub(super) struct Transition {
    label: String,
    /// The digest of the values in each of its clusters.
    values: String,
    /// The indices of its records, by cluster. Records without a cluster have an empty name.
    pub records: BTreeMap<String, Vec<usize>>,
    pub loses_data: bool,
}

/// What the records of one cluster that share a word have in common.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Cause {
    /// Lost data, by its object. People accept the loss of each volume by itself.
    Loss(String),
    /// The CRDs of one API group, which are removed together.
    LostGroup(String),
    /// One rule at one line.
    Problem { rule: String, place: String },
    /// A gap, by its reason.
    Gap(Weight, String),
}

impl Cause {
    fn of(record: &Record) -> Option<Self> {
        match &record.entry {
            Entry::Finding(item) | Entry::Silenced(item, _) => Some(Cause::of_finding(item)),
            Entry::Gap(gap) if gap.weight != Weight::Notice => {
                Some(Cause::Gap(gap.weight, gap.reason.clone()))
            }
            _ => None,
        }
    }

    fn of_finding(item: &Item) -> Self {
        let Some(object) = item.objects.first().filter(|_| item.loses_data()) else {
            return Cause::Problem {
                rule: item.rule.clone(),
                place: item.place(),
            };
        };

        let crd = object.strip_prefix("CustomResourceDefinition/");
        match crd.and_then(|name| name.split_once('.')) {
            Some((_, group)) => Cause::LostGroup(group.into()),
            None => Cause::Loss(object.clone()),
        }
    }

    /// Returns the label, given the objects of its records.
    fn label(&self, objects: &BTreeSet<&str>) -> String {
        let name = match (self, objects.first()) {
            (Cause::Problem { rule, .. }, _) => return rule.clone(),
            (Cause::Gap(Weight::NotProven, _), _) => return "not-proven".into(),
            (Cause::Gap(Weight::Blocked, _), _) => return "blocked".into(),
            (Cause::Gap(..), _) => return "not-verified".into(),
            (Cause::LostGroup(_), Some(only)) if objects.len() == 1 => (*only).to_owned(),
            (Cause::LostGroup(group), _) => format!("CustomResourceDefinition/*.{group}"),
            (Cause::Loss(object), _) => object.clone(),
        };

        // A name with a masked secret or an unusual character would not survive as one word.
        if name.chars().all(|c| is_label_character(c) && c != ':') {
            name
        } else {
            lint::internal::DATA_LOSS.into()
        }
    }
}

/// Groups the records that an approval can accept.
pub(super) fn transitions(records: &[Record]) -> Vec<Transition> {
    let mut groups: BTreeMap<(&str, Cause), Vec<usize>> = BTreeMap::new();
    for (index, record) in records.iter().enumerate() {
        if record.transition.is_some()
            && let Some(cause) = Cause::of(record)
        {
            let cluster = record.entrypoint.as_deref().unwrap_or_default();
            groups.entry((cluster, cause)).or_default().push(index);
        }
    }

    let mut transitions: BTreeMap<(String, String), Transition> = BTreeMap::new();
    for ((cluster, cause), indices) in groups {
        let members = indices.iter().map(|index| &records[*index]);
        let label = cause.label(&members.clone().filter_map(super::lost_object).collect());

        // Every shard repeats the records that have no cluster, so equal ones count once.
        let parts: BTreeSet<&str> = members.filter_map(|it| it.transition.as_deref()).collect();
        let values = digest(parts);

        let key = (label.clone(), values.clone());
        let transition = transitions.entry(key).or_insert_with(|| Transition {
            label,
            values,
            records: BTreeMap::new(),
            loses_data: matches!(cause, Cause::Loss(_) | Cause::LostGroup(_)),
        });
        let own = transition.records.entry(cluster.into()).or_default();
        own.extend(indices);
    }
    transitions.into_values().collect()
}

impl Transition {
    /// Returns the word that accepts it in the `selected` ones of all clusters.
    pub fn word(&self, selected: &BTreeSet<&str>, clusters: &[String]) -> String {
        let all = sorted(clusters);
        let digest = self.digest(selected);
        if selected.len() <= 1 || *selected == all {
            format!("{}@{digest}", self.label)
        } else {
            format!("{}:{}@{digest}", self.label, encode(selected, &all))
        }
    }

    /// Returns the indices of the records that a bound word accepts.
    pub fn accepted_by(&self, word: &str, clusters: &[String]) -> Vec<usize> {
        let (label, digest) = word.rsplit_once('@').unwrap_or_default();
        let (label, mask) = label.split_once(':').unwrap_or((label, ""));
        if label != self.label {
            return Vec::new();
        }

        let all = sorted(clusters);
        let affected: BTreeSet<&str> = self.records.keys().map(String::as_str).collect();
        let mut selections = vec![affected.clone(), decode(mask, &all), all.clone()];
        selections.extend(affected.iter().map(|cluster| BTreeSet::from([*cluster])));

        // A rebase may have added a cluster since the word was printed, which shifts the mask.
        for added in &all {
            let mut earlier = all.clone();
            earlier.remove(added);
            selections.push(if mask.is_empty() {
                earlier
            } else {
                decode(mask, &earlier)
            });
        }

        let Some(selected) = selections.iter().find(|it| self.digest(it) == digest) else {
            return Vec::new();
        };
        let accepted = selected.iter().filter_map(|name| self.records.get(*name));
        accepted.flatten().copied().collect()
    }

    fn digest(&self, clusters: &BTreeSet<&str>) -> String {
        let parts = [self.label.as_str(), self.values.as_str()];
        let mut text = digest(parts.into_iter().chain(clusters.iter().copied()));
        text.truncate(DIGEST_LENGTH);
        text
    }
}

fn sorted(clusters: &[String]) -> BTreeSet<&str> {
    clusters.iter().map(String::as_str).collect()
}

/// Returns one hexadecimal digit for every four clusters, with a bit for each selected one.
fn encode(selected: &BTreeSet<&str>, all: &BTreeSet<&str>) -> String {
    let bits: Vec<bool> = all.iter().map(|name| selected.contains(name)).collect();
    let digit = |four: &[bool]| {
        let value = four
            .iter()
            .rev()
            .fold(0, |sum, bit| sum * 2 + u32::from(*bit));
        char::from_digit(value, 16)
    };
    bits.chunks(4).filter_map(digit).collect()
}

fn decode<'a>(mask: &str, all: &BTreeSet<&'a str>) -> BTreeSet<&'a str> {
    let digits: Vec<u32> = mask.chars().filter_map(|c| c.to_digit(16)).collect();
    let is_selected = |index: usize| {
        let digit = digits.get(index / 4);
        digit.is_some_and(|digit| digit & (1 << (index % 4)) != 0)
    };

    let numbered = all.iter().enumerate();
    numbered
        .filter(|(index, _)| is_selected(*index))
        .map(|(_, name)| *name)
        .collect()
}
