//! Lets the approval of a deleted namespace's data cover the warnings about the same deletion.

use std::collections::BTreeMap;

use report::internal::review::{Approval, Entry, Item, Level, Record};

/// The kinds whose deletion endangers only what their namespace stores. A custom resource can stand
/// for something outside the cluster, which needs an approval of its own.
const CONTAINED: [&str; 5] = [
    "HelmRelease",
    "Namespace",
    "PersistentVolumeClaim",
    "Secret",
    "StatefulSet",
];

/// The findings about deletions in one namespace, as indices of records.
#[derive(Default)]
struct Deletions {
    has_namespace: bool,
    losses: Vec<usize>,
    warnings: Vec<usize>,
}

/// Accepts the warnings about the contents of a deleted namespace once all its lost data is accepted.
/// Until then, they offer the word of a loss.
pub(super) fn share_approvals(records: &[Record], states: &mut [Approval]) {
    let mut namespaces: BTreeMap<_, Deletions> = BTreeMap::new();
    for (index, record) in records.iter().enumerate() {
        let Entry::Finding(item) = &record.entry else {
            continue;
        };
        let Some((kind, namespace)) = kind_and_namespace(item) else {
            continue;
        };

        let deletions = namespaces
            .entry((&record.entrypoint, namespace))
            .or_default();
        if item.loses_data() {
            deletions.losses.push(index);
        } else if is_ordinary_deletion(item) && CONTAINED.contains(&kind) {
            deletions.warnings.push(index);
        } else {
            continue;
        }
        deletions.has_namespace |= kind == "Namespace";
    }

    for deletions in namespaces.values().filter(|it| it.has_namespace) {
        let of_losses = deletions.losses.iter().map(|index| &states[*index]);
        let Some(weakest) = of_losses.min_by_key(|it| **it == Approval::Given).cloned() else {
            continue;
        };
        for &index in &deletions.warnings {
            if states[index] != Approval::Given {
                states[index] = weakest.clone();
            }
        }
    }
}

/// Whether a finding warns about a deletion that does not stop Flux.
fn is_ordinary_deletion(item: &Item) -> bool {
    item.rule == lint::internal::PRUNE
        && item.severity == Level::Warning
        && item.recovery_notes.is_empty()
}

/// Returns the kind of a finding's object, and the namespace that it is or is in.
fn kind_and_namespace(item: &Item) -> Option<(&str, &str)> {
    match item.objects.first()?.split_once('/')? {
        ("Namespace", name) => Some(("Namespace", name)),
        (kind, rest) => Some((kind, rest.split_once('/')?.0)),
    }
}
