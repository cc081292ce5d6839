//! Finds the keys that have no effect, and the keys that were meant.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use ecow::EcoString;
use helm::Data;
use kubeapi::internal::words::SWITCHES;
use model::internal::{ValueFault, ValuePath, ValueProblem};

use super::Experiment;
use super::knowledge::{self, Mention, Sources, misspelt};
use super::path::{self, joined};
use crate::heuristics::words::COMMON_KEYS;

/// The number of keys of a release that get a suggestion.
const MAX_SUGGESTIONS: usize = 100;

impl Experiment<'_> {
    /// Returns the keys without effect that the chart does not know.
    pub(super) fn unread(&self) -> Vec<ValueProblem> {
        let chart = self.request.loaded.package.chart();
        let sources = LazyCell::new(|| Sources::new(chart, &self.values));
        let mut candidates = Vec::new();
        for (path, value) in self.unread_keys() {
            let Some((key, parent)) = path.split_last() else {
                continue;
            };

            let is_structure = |at: usize| knowledge::subchart(chart, &path[at]);
            if !self.defaults(&path).is_empty()
                || key == "global"
                || is_structure(0).is_some_and(|own| own.is_none() || parent.is_empty())
            {
                continue;
            }

            let parents = match parent {
                [] => vec!["Values"],
                [name] if is_structure(0).is_some() => vec!["Values", name],
                [.., name] => vec![name.as_str()],
            };
            let mention = sources.mention(key, &parents);
            let intended = (mention < Mention::Qualified && candidates.len() < MAX_SUGGESTIONS)
                .then(|| self.intended(&path, value, mention))
                .flatten();

            // A map in which nothing is looked up is for a feature that is off.
            let is_in_use = || {
                let reads = self.reads.of(parent);
                parent.is_empty()
                    || !reads.wanted().is_empty()
                    || !reads.wanted_in_copies().is_empty()
            };
            if intended.is_some() || mention == Mention::None && is_in_use() {
                let known = intended.iter().flat_map(|_| self.known_keys(parent));
                let known = Vec::from_iter(known);
                let known = known.iter().map(EcoString::as_str);
                candidates.push(ValueProblem {
                    is_ambiguous: knowledge::is_ambiguous(&path, intended.as_deref(), known),
                    path,
                    fault: ValueFault::Unread,
                    intended,
                });
            }
        }

        candidates.sort_by_key(|problem| problem.intended.is_none());
        let mut confirmed = Vec::new();
        self.confirm(&candidates, &mut confirmed);
        confirmed
    }

    /// Adds the candidates without which the chart renders the same.
    fn confirm(&self, candidates: &[ValueProblem], confirmed: &mut Vec<ValueProblem>) {
        if candidates.is_empty() || !self.can_render() {
            return;
        }
        if self.is_same_without(candidates.iter().map(|problem| &problem.path)) {
            confirmed.extend_from_slice(candidates);
        } else if candidates.len() > 1 {
            let (first, second) = candidates.split_at(candidates.len() / 2);
            self.confirm(first, confirmed);
            self.confirm(second, confirmed);
        }
    }

    pub(super) fn defaults(&self, path: &[EcoString]) -> Vec<&Data> {
        knowledge::defaults(self.request.loaded, path)
    }

    /// Returns the keys of a map that the chart looks for or has a default for.
    pub(super) fn known_keys(&self, path: &[EcoString]) -> BTreeSet<EcoString> {
        let defaults = self.defaults(path).into_iter().flat_map(path::children);
        let wanted = self
            .reads
            .of(path)
            .wanted()
            .into_iter()
            .map(EcoString::from);
        defaults.map(|(key, _)| key).chain(wanted).collect()
    }

    /// Returns the key that is a typo or one level away from an unread one.
    pub(super) fn intended(
        &self,
        path: &[EcoString],
        value: &Data,
        mention: Mention,
    ) -> Option<ValuePath> {
        let (key, parent) = path.split_last()?;
        let (reads, known) = (self.reads.of(parent), self.known_keys(parent));

        // The chart may know a key that it mentions, and need it for a feature that is off.
        let siblings = path::get(&self.values, parent)
            .into_iter()
            .chain(self.defaults(parent));
        let siblings = Vec::from_iter(siblings.flat_map(path::children));
        let wanted = reads.wanted();
        let switches = Vec::from_iter(
            siblings
                .iter()
                .filter(|(_, value)| **value == Data::Bool(false))
                .filter_map(|(key, _)| wanted.get(key.as_str()).copied()),
        );

        let is_free = |path: &ValuePath| path::get(&self.values, path).is_none();
        let near = match mention {
            Mention::None => misspelt(key, known.iter().map(EcoString::as_str))
                .or_else(|| misspelt(key, reads.wanted_in_copies())),
            _ if !switches.is_empty() => {
                let switch = joined(parent, misspelt(key, switches)?);
                return is_free(&switch).then_some(switch);
            }
            _ => misspelt(key, wanted).filter(|near| is_free(&joined(parent, *near))),
        };
        if let Some(near) = near {
            return Some(joined(parent, near));
        }

        let nested = Vec::from_iter(parent.iter().cloned().chain(key.split('.').map(Into::into)));
        if key.contains('.') && !self.defaults(&nested).is_empty() {
            return Some(nested);
        }

        // A key that has lost its indentation leaves its parent empty.
        let own = path::get(&self.values, parent)
            .into_iter()
            .flat_map(path::children);
        let mut emptied = own.filter(|(sibling, value)| {
            **value == Data::Null
                && matches!(
                    self.defaults(&joined(parent, sibling))[..],
                    [Data::Map(_), ..]
                )
        });
        if let (Some((sibling, _)), None) = (emptied.next(), emptied.next()) {
            return Some(joined(&joined(parent, sibling), key));
        }

        let above = parent.split_last().map(|(_, outer)| outer.to_vec());
        let below = known.iter().map(|sibling| joined(parent, sibling));
        let mut moves = above
            .into_iter()
            .chain(below)
            .filter(|map| self.known_keys(map).contains(key))
            .map(|map| joined(&map, key))
            .filter(|target| is_free(target) && self.fits(value, target));
        let first = moves
            .next()
            .filter(|_| !SWITCHES.matches(key.as_str()) && !COMMON_KEYS.matches(key.as_str()))?;
        // A scalar is no evidence for one of several places.
        (matches!(value, Data::Map(_)) || moves.next().is_none()).then_some(first)
    }

    /// Whether a value has the shape of the defaults at a path.
    pub(super) fn fits(&self, value: &Data, target: &[EcoString]) -> bool {
        let is_collection = |data: &Data| matches!(data, Data::Map(_) | Data::List(_));
        let has_type = self.defaults(target).into_iter().all(|default| {
            *default == Data::Null
                || !is_collection(default) && !is_collection(value)
                || std::mem::discriminant(default) == std::mem::discriminant(value)
        });
        let known = self.known_keys(target);
        has_type
            && (known.is_empty()
                || !matches!(value, Data::Map(_))
                || path::children(value)
                    .iter()
                    .any(|(key, _)| known.contains(key)))
    }
}
