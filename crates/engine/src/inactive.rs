//! Finds the deletions below components that are suspended or whose manifest is not applied.
//!
//! Their objects are not part of a snapshot, so both revisions are rendered again with them.

use std::collections::BTreeMap;

use ecow::EcoString;
use transition::internal::{InactiveDeletion, inactive_deletions, is_inactive};
use validation::internal::forced_deletions;

use crate::{Comparison, Error, Project, RenderOptions, Snapshot};

/// The maximum number of objects that a notice names.
const MAX_LISTED: usize = 20;

/// Returns the redacted deletions of each entrypoint of the head, or nothing if all components
/// are active. `revisions` has the project and the options that rendered the base and the head.
pub(crate) fn deletions(
    ordinary: &Comparison,
    revisions: [(&Project, &RenderOptions<'_>); 2],
) -> Result<Vec<Vec<InactiveDeletion>>, Error> {
    if !has_inactive(ordinary.base()) && !has_inactive(ordinary.head()) {
        return Ok(Vec::new());
    }
    let render =
        |(project, options): (&Project, &RenderOptions<'_>), known: &Snapshot| match has_inactive(
            known,
        ) {
            false => Ok(known.clone()),
            true => project.render(&RenderOptions {
                builds_inactive: true,
                progress: None,
                ..options.clone()
            }),
        };
    let complete = Comparison::new(
        render(revisions[0], ordinary.base())?,
        render(revisions[1], ordinary.head())?,
    );
    // These snapshots can have secrets that the ordinary ones lack.
    let redact = |text: &mut EcoString| {
        for snapshot in [complete.base(), complete.head()] {
            let redacted = snapshot.redactor().message(text).into_owned();
            *text = redacted.into();
        }
    };
    let found = ordinary.entrypoints().map(|known| {
        let mut all = complete.entrypoints();
        let Some(all) = all.find(|all| all.head.entrypoint == known.head.entrypoint) else {
            return Vec::new();
        };
        let config = ordinary.head().configs().of(&known.head.entrypoint);
        let mut found = inactive_deletions(
            (known, &forced_deletions(known, config)),
            (all, &forced_deletions(all, config)),
        );
        for one in &mut found {
            [
                &mut one.object.namespace,
                &mut one.object.name,
                &mut one.owner.namespace,
                &mut one.owner.name,
                &mut one.cause.namespace,
                &mut one.cause.name,
            ]
            .into_iter()
            .for_each(redact);
        }
        found
    });
    Ok(found.collect())
}

fn has_inactive(snapshot: &Snapshot) -> bool {
    let mut entrypoints = snapshot.entrypoints().iter();
    entrypoints.any(|entrypoint| entrypoint.components.iter().any(is_inactive))
}

/// Describes the deletions that wait for a component to be resumed.
pub(crate) fn postponed(comparison: &Comparison) -> impl Iterator<Item = String> {
    let mut by_cause: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for compared in comparison.entrypoints() {
        for one in compared
            .transition
            .inactive
            .iter()
            .filter(|one| one.is_postponed)
        {
            let objects = by_cause.entry(&one.cause).or_default();
            objects.push((!one.holds_data, format!("`{}`", one.object)));
        }
    }
    by_cause.into_iter().map(|(cause, mut objects)| {
        objects.sort();
        objects.dedup();
        let names = Vec::from_iter(
            objects
                .iter()
                .take(MAX_LISTED)
                .map(|(_, name)| name.as_str()),
        );
        let rest = match objects.len() - names.len() {
            0 => String::new(),
            more => format!(" and {more} more"),
        };
        format!(
            "`{cause}` is suspended, and may delete {}{rest} when it is resumed",
            names.join(", ")
        )
    })
}
