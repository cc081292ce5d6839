//! Finds the settings that a new version of a chart no longer reads.

use ecow::EcoString;
use helm::Data;
use model::internal::{Lost, ValuePath};
use yaml::Span;

use super::knowledge::{Mention, misspelt};
use super::path::{self, joined};
use super::{Experiment, Probe};

/// The number of new names that are tried for a setting.
const MAX_TRIED: usize = 3;
/// The number of a chart's keys that are searched for new names.
const MAX_SEARCHED: usize = 20_000;

impl Probe<'_> {
    /// Returns the settings that are lost since `base`.
    pub fn lost_since(&self, base: &Probe<'_>) -> Vec<Lost> {
        let found = self.experiment(|new| {
            let candidates = new.idle_settings();
            if candidates.is_empty() {
                return None;
            }
            base.experiment(|old| Some(self.lost(old, new, candidates)))
        });
        found.unwrap_or_default()
    }

    fn lost(&self, old: &Experiment<'_>, new: &Experiment<'_>, candidates: Vec<Idle>) -> Vec<Lost> {
        let idle_before: Vec<ValuePath> = (old.unread_keys().into_iter()).map(|it| it.0).collect();
        let was_read = |leaf: &ValuePath| {
            path::get(&old.values, leaf).is_some()
                && !idle_before.iter().any(|it| leaf.starts_with(it))
        };
        let mut lost = Vec::new();
        for Idle { key, mut leaves } in candidates {
            leaves.retain(was_read);
            // A render that is beyond the limit is no evidence of an effect.
            if !leaves.is_empty()
                && old.can_render()
                && !old.is_same_without(&leaves)
                && new.is_same_without(&leaves)
            {
                lost.push(key);
            }
        }
        let layers = self.inputs.layers(self.source_map);
        let charts = [old, new].map(|side| {
            let loaded = side.request.loaded;
            let version = loaded.version.split('+').next().unwrap_or_default();
            ecow::eco_format!("{} {version}", loaded.name)
        });
        let added = match lost.is_empty() {
            true => Vec::new(),
            false => new.keys_not_in(old),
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

/// A key that is not read, with its values that differ from the chart's defaults.
struct Idle {
    key: ValuePath,
    leaves: Vec<ValuePath>,
}

impl Experiment<'_> {
    fn idle_settings(&self) -> Vec<Idle> {
        let idle = |(key, value): (ValuePath, &Data)| {
            let mut all = Vec::new();
            path::leaves(value, key.clone(), false, &mut all);
            all.retain(|(leaf, value)| !self.defaults(leaf).contains(value));
            let leaves = Vec::from_iter(all.into_iter().map(|(leaf, _)| leaf));
            (!leaves.is_empty()).then_some(Idle { key, leaves })
        };
        self.unread_keys().into_iter().filter_map(idle).collect()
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
        let mut ranked: Vec<_> = (added.iter())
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
            crate::chart::data::merge(&mut merged, value);
            (self.render_with(path, merged)).is_some_and(|texts| texts != self.reads.texts)
        })
    }
}

/// Returns the share of words that two paths have in common, plus a bonus for the same last key.
fn similarity(old: &[EcoString], new: &[EcoString]) -> f64 {
    let words = |path: &[EcoString]| {
        let mut words: Vec<String> = Vec::new();
        for key in path {
            let spaced: String = (key.chars())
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
    let is_namesake = (old.last().zip(new.last()))
        .is_some_and(|(a, b)| a == b || misspelt(a, [b.as_str()]).is_some());
    2.0 * shared as f64 / (own.len() + other.len()).max(1) as f64
        + f64::from(u8::from(is_namesake)) / 4.0
}
