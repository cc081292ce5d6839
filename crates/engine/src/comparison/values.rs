//! Compares what the values of each release do in two revisions.

use model::internal::{ValueChange, ValueFault};
use model::{ComponentId, IgnoredReason};
use rayon::prelude::*;
use transition::{Compared, ComponentPair};

use crate::Snapshot;

/// Returns the changes for [`transition::Transition::values`].
pub(crate) fn changes(
    compared: Compared<'_>,
    snapshots: [&Snapshot; 2],
) -> Vec<(ComponentId, ValueChange)> {
    let pairs = compared.transition.components.par_iter();
    let of_pair = |pair: &ComponentPair| {
        let changes = of_release(compared, snapshots, pair).unwrap_or_default();
        Vec::from_iter(changes.into_iter().filter_map(|it| Some((pair.head?, it))))
    };
    pairs.flat_map_iter(of_pair).collect()
}

fn of_release(
    compared: Compared<'_>,
    [base, head]: [&Snapshot; 2],
    pair: &ComponentPair,
) -> Option<Vec<ValueChange>> {
    let id = pair.head?;
    let new = head.probe(compared.head, id)?;
    let own = (compared.head.ignored_inputs.iter()).filter(|input| input.components == [id]);
    let unread = Vec::from_iter(own.filter_map(|input| match &input.reason {
        IgnoredReason::Value(it) if it.fault == ValueFault::Unread => Some(it.path.as_slice()),
        _ => None,
    }));
    let added = |was_set: Vec<bool>| {
        let keys = unread.iter().zip(was_set).filter(|(_, was_set)| !was_set);
        Vec::from_iter(keys.map(|(key, _)| ValueChange::Added(key.to_vec())))
    };
    let Some(old_id) = pair.base else {
        // In a new cluster, every key is as old as the files that it shares with the others.
        let is_new_cluster = compared.base.components.is_empty();
        return Some(added(vec![is_new_cluster; unread.len()]));
    };
    let old = base.probe(compared.base, old_id)?;
    let mut changes = match unread.is_empty() {
        true => Vec::new(),
        false => added(old.sets(&unread)),
    };
    if !new.has_chart_of(&old) {
        changes.extend(new.stale_version(&old).map(ValueChange::Stale));
        changes.extend(new.lost_since(&old).into_iter().map(ValueChange::Lost));
    }
    Some(changes)
}
