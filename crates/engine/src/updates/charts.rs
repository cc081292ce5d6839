//! Collects the statements of a chart about the versions that an update crosses.

use std::sync::Arc;

use catalog::internal::version_numbers;
use flux::Mirror;
use flux::internal::{Probe, Published};
use model::ComponentId;
use rayon::prelude::*;
use transition::internal::{ChartNote, ChartUpdate};
use transition::{Compared, ComponentPair};

use super::notes::{self, VersionRange};
use crate::Comparison;

/// The number of versions in between whose archives are fetched for their changes.
const MAX_FETCHED: usize = 10;

pub(super) fn updates(
    comparison: &Comparison,
    compared: Compared<'_>,
    mirrors: &[Arc<dyn Mirror>],
) -> Vec<ChartUpdate> {
    let pairs = compared.transition.components.par_iter();
    pairs
        .filter_map(|pair| of_release(comparison, compared, pair, mirrors))
        .flatten()
        .collect()
}

/// Returns the new versions of a release's chart and subcharts.
fn of_release(
    comparison: &Comparison,
    compared: Compared<'_>,
    pair: &ComponentPair,
    mirrors: &[Arc<dyn Mirror>],
) -> Option<Vec<ChartUpdate>> {
    let base = comparison.base().probe(compared.base, pair.base?)?;
    let head = comparison.head().probe(compared.head, pair.head?)?;
    if head.has_chart_of(&base) {
        return None;
    }

    let (old, new) = (base.published()?, head.published()?);
    let release = pair.head?;

    let mut found = Vec::new();
    if old.version != new.version {
        found.push(ChartUpdate {
            release,
            name: new.name.clone(),
            versions: [old.version.clone(), new.version.clone()],
            is_subchart: false,
            notes: notes_between(&old, &new, |range| in_between(&head, mirrors, range)),
            defaults: head.changed_defaults(&base).unwrap_or_default(),
        });
    }

    add_subcharts(&old, &new, compared, release, &mut found);
    Some(found)
}

/// Adds the new versions of the subcharts that render an object. Any other is disabled, or a library.
fn add_subcharts(
    old_parent: &Published,
    new_parent: &Published,
    compared: Compared<'_>,
    release: ComponentId,
    found: &mut Vec<ChartUpdate>,
) {
    let objects = compared.head.components[release.index()].objects();
    let renders = |name: &String| {
        let directory = format!("charts/{name}/");
        let mut templates = objects.iter().filter_map(|object| object.template.as_ref());
        templates.any(|template| template.path.contains(&directory))
    };

    for (names, new) in &new_parent.subcharts {
        let mut earlier = old_parent.subcharts.iter().map(|(_, old)| old);
        let Some(old) = earlier.find(|old| old.name == new.name) else {
            continue;
        };
        if !names.iter().any(renders) {
            continue;
        }

        if old.version != new.version {
            found.push(ChartUpdate {
                release,
                name: new.name.clone(),
                versions: [old.version.clone(), new.version.clone()],
                is_subchart: true,
                // Flux does not contact the repository of a packaged subchart, so neither does this.
                notes: notes_between(old, new, |_| Vec::new()),
                defaults: Vec::new(),
            });
        }
        add_subcharts(old, new, compared, release, found);
    }
}

/// Returns what the publisher of a chart states about the step from one version to another.
fn notes_between(
    old: &Published,
    new: &Published,
    fetch_in_between: impl FnOnce(VersionRange<'_>) -> Vec<ChartNote>,
) -> Vec<ChartNote> {
    let mut found = Vec::new();
    if new.is_deprecated && !old.is_deprecated {
        found.push(ChartNote::Deprecated);
    }

    let (Some(from), Some(to)) = (version_numbers(&old.version), version_numbers(&new.version))
    else {
        return found;
    };
    // An older chart has no notes about the versions that a downgrade leaves.
    if from > to {
        return found;
    }
    let range = VersionRange {
        from: &from,
        to: &to,
    };

    for (file, text) in &new.documents {
        found.extend(notes::upgrade_notes(file, text, range));
    }

    // Many charts never clear the annotation.
    let known = notes::changes(&old.changes);
    let mut changes = notes::changes(&new.changes);
    if old.changes != new.changes {
        changes.extend(fetch_in_between(range));
    }
    for note in changes {
        if !known.contains(&note) && !found.contains(&note) {
            found.push(note);
        }
    }

    found
}

/// Returns the changes of the releases between two versions. An archive has only its own.
fn in_between(
    chart: &Probe<'_>,
    mirrors: &[Arc<dyn Mirror>],
    range: VersionRange<'_>,
) -> Vec<ChartNote> {
    // No release can be in between, so the list of versions is not requested.
    if is_next_patch(range) {
        return Vec::new();
    }

    let mut crossed = Vec::new();
    for version in chart.versions(mirrors) {
        let is_prerelease = version.contains('-');
        if !is_prerelease
            && let Some(numbers) = version_numbers(&version)
            && range.from < numbers.as_slice()
            && numbers.as_slice() < range.to
        {
            crossed.push((numbers, version));
        }
    }

    // Major and minor releases have the notes that matter, so the lowest patch numbers come first.
    crossed.sort_by_key(|(numbers, _)| (numbers.get(2).copied(), numbers.get(1).copied()));
    let read: Vec<_> = crossed
        .par_iter()
        .take(MAX_FETCHED)
        .filter_map(|(_, version)| chart.changes_of(mirrors, version))
        .collect();

    let mut found = Vec::from_iter(read.iter().flat_map(|text| notes::changes(text)));
    if read.len() < crossed.len() {
        found.push(ChartNote::Unread(crossed.len() - read.len()));
    }
    found
}

fn is_next_patch(range: VersionRange<'_>) -> bool {
    let ([old_major, old_minor, old_patch], [major, minor, patch]) = (range.from, range.to) else {
        return false;
    };
    old_major == major && old_minor == minor && patch - old_patch <= 1
}
