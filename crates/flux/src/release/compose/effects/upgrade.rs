//! Finds the settings that a new version of a chart no longer reads.

use ecow::EcoString;
use helm::Data;
use model::internal::{Lost, ValuePath};
use rustc_hash::FxHashSet;
use yaml::Span;

use super::knowledge::{Mention, misspelt};
use super::path::{self, joined};
use super::{Experiment, Probe};

/// The number of renders of each version.
const MAX_RENDERS: usize = 200;
/// The number of new names that are tried for a setting.
const MAX_TRIED: usize = 3;
/// The number of a chart's keys that are searched for new names.
const MAX_SEARCHED: usize = 20_000;

impl Probe<'_> {
    /// Returns the settings that are lost since `base`.
    pub fn lost_since(&self, base: &Probe<'_>) -> Vec<Lost> {
        let mut lost = self.lost_in_action(base);

        // The new chart may read a setting only in an upgrade.
        if !lost.is_empty()
            && let Some(upgrade) = self.as_upgrade()
        {
            upgrade.experiment(|experiment| {
                lost.retain(|it| {
                    !experiment.can_render() || experiment.is_same_without([&it.path])
                });
                Some(())
            });
        }
        lost
    }

    fn lost_in_action(&self, base: &Probe<'_>) -> Vec<Lost> {
        // The same change may switch a feature off, so both charts get the new values.
        let found = self.experiment(|new| {
            self.experiment_with_chart_of(base, |old| {
                let mut candidates = new.idle_settings(old);
                let keys = Vec::from_iter(candidates.iter().map(|idle| idle.key.as_slice()));
                let mut was_set = base.sets(&keys).into_iter();
                candidates.retain(|_| was_set.next() == Some(true));
                Some(self.lost(old, new, candidates))
            })
        });
        found.unwrap_or_default()
    }

    fn lost(
        &self,
        old: &Experiment<'_>,
        new: &Experiment<'_>,
        mut candidates: Vec<Idle>,
    ) -> Vec<Lost> {
        [old, new]
            .iter()
            .for_each(|side| side.renders.set(MAX_RENDERS));

        let idle_before: FxHashSet<ValuePath> =
            old.unread_keys().into_iter().map(|it| it.0).collect();
        let was_read =
            |leaf: &ValuePath| (1..=leaf.len()).all(|len| !idle_before.contains(&leaf[..len]));
        // Beyond the limit of renders, the record alone decides.
        candidates.retain_mut(|Idle { leaves, .. }| {
            leaves.retain(was_read);
            !leaves.is_empty() && !old.is_same_without(&*leaves)
        });

        if !candidates.is_empty()
            && !new.is_same_without(candidates.iter().flat_map(|it| &it.leaves))
        {
            candidates.retain(|idle| !new.can_render() || new.is_same_without(&idle.leaves));
        }

        let lost = Vec::from_iter(candidates.into_iter().map(|idle| idle.key));
        let layers = self.inputs.layers(self.source_map);
        let charts = [old, new].map(|side| {
            let loaded = side.request.loaded;
            let version = loaded.version.split('+').next().unwrap_or_default();
            ecow::eco_format!("{} {version}", loaded.name)
        });

        let added = if lost.is_empty() {
            Vec::new()
        } else {
            new.keys_not_in(old)
        };
        let describe = |path: ValuePath| Lost {
            span: layers
                .nearest(&path)
                .map_or(Span::NONE, |setting| setting.key),
            successor: new.successor(&path, &added),
            charts: charts.clone(),
            path,
        };
        lost.into_iter().map(describe).collect()
    }
}

/// A key that may have no effect, with its values that differ from the chart's defaults.
struct Idle {
    key: ValuePath,
    leaves: Vec<ValuePath>,
}

impl Experiment<'_> {
    /// Returns the keys that are not read, and the strings that only an older chart prints.
    fn idle_settings(&self, old: &Experiment<'_>) -> Vec<Idle> {
        let idle = |(key, value): (ValuePath, &Data)| {
            let mut all = Vec::new();
            path::leaves(value, key.clone(), false, &mut all);
            all.retain(|(leaf, value)| !self.defaults(leaf).contains(value));
            let leaves = Vec::from_iter(all.into_iter().map(|(leaf, _)| leaf));
            (!leaves.is_empty()).then_some(Idle { key, leaves })
        };

        let mut keys = self.unread_keys();
        let unread: FxHashSet<ValuePath> = keys.iter().map(|(key, _)| key.clone()).collect();
        let mut all = Vec::new();
        path::leaves(&self.values, ValuePath::new(), false, &mut all);

        let prints = |side: &Experiment<'_>, word: &[u8]| {
            side.reads
                .texts
                .values()
                .any(|text| memchr::memmem::find(text, word).is_some())
        };
        keys.extend(all.into_iter().take(MAX_RENDERS).filter(|(key, value)| {
            (1..=key.len()).all(|len| !unread.contains(&key[..len]))
                && matches!(value, Data::String(text) if !prints(self, text) && prints(old, text))
        }));

        keys.into_iter().filter_map(idle).collect()
    }

    /// Returns the keys that this chart knows and an older one does not.
    fn keys_not_in(&self, old: &Experiment<'_>) -> Vec<ValuePath> {
        let (mut added, mut pending) = (Vec::new(), vec![ValuePath::new()]);
        for _ in 0..MAX_SEARCHED {
            let Some(map) = pending.pop() else { break };
            let before = old.known_keys(&map);
            let keys = self.known_keys(&map).into_iter();
            // `global` has the same label at every level.
            for key in
                keys.filter(|key| path::index(key).is_none() && (key != "global" || map.is_empty()))
            {
                let path = joined(&map, &key);
                added.extend((!before.contains(&key)).then(|| path.clone()));
                pending.push(path);
            }
        }

        added
    }

    /// Returns the most similar of the new keys under which a value has an effect.
    fn successor(&self, lost: &ValuePath, added: &[ValuePath]) -> Option<ValuePath> {
        let value = path::get(&self.values, lost)?;
        // A map without known keys, such as `annotations`, takes anything.
        let is_free_form = |path: &&ValuePath| {
            matches!(value, Data::Map(_))
                && path.last() != lost.last()
                && self.known_keys(path).is_empty()
        };
        let mut ranked: Vec<_> = added
            .iter()
            .filter(|path| !is_free_form(path))
            .filter(|path| self.fits(value, path) && path::get(&self.values, path) != Some(value))
            .map(|path| (similarity(lost, path), path))
            .filter(|(score, _)| *score >= 0.5)
            .collect();
        ranked.sort_by(|a, b| b.0.total_cmp(&a.0).then(a.1.cmp(b.1)));

        let ranked = ranked
            .into_iter()
            .take(MAX_TRIED)
            .map(|(_, path)| path.clone());
        let mut tried = ranked.chain(self.intended(lost, value, Mention::None));
        tried.find(|path| {
            let mut merged = path::get(&self.values, path).cloned().unwrap_or_default();
            crate::release::chart::data::merge(&mut merged, value);
            self.render_with(path, merged)
                .is_some_and(|texts| texts != self.reads.texts)
        })
    }
}

/// Returns the share of words that two paths have in common, plus a bonus for the same last key.
fn similarity(old: &[EcoString], new: &[EcoString]) -> f64 {
    let words = |path: &[EcoString]| {
        let mut words: Vec<String> = Vec::new();
        for key in path {
            let spaced: String = key
                .chars()
                .flat_map(|c| {
                    c.is_uppercase()
                        .then_some('_')
                        .into_iter()
                        .chain(c.to_lowercase())
                })
                .collect();
            let parts = spaced.split(['_', '-']).filter(|word| !word.is_empty());
            words.extend(parts.map(|word| word.trim_end_matches('s').to_owned()));
        }

        words
    };

    let (own, other) = (words(old), words(new));
    let shared = own.iter().filter(|word| other.contains(word)).count();
    let is_namesake = old
        .last()
        .zip(new.last())
        .is_some_and(|(a, b)| a == b || misspelt(a, [b.as_str()]).is_some());
    2.0 * shared as f64 / (own.len() + other.len()).max(1) as f64
        + f64::from(u8::from(is_namesake)) / 4.0
}
