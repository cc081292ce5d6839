//! Merges the symlinks and submodules, which the listing of a tree omits.

use std::collections::{BTreeMap, BTreeSet};

use ecow::EcoString;

use super::Versions;
use crate::Tree;
use crate::submodules::Submodule;
use crate::versioned::{ObjectId, links};

/// The entries of a merge that are neither files nor directories.
#[derive(Default)]
pub(super) struct Special {
    pub links: Vec<(EcoString, ObjectId)>,
    pub submodules: Vec<Submodule>,
}

impl Special {
    pub fn paths(&self) -> impl Iterator<Item = &EcoString> {
        let links = self.links.iter().map(|(path, _)| path);
        links.chain(self.submodules.iter().map(|submodule| &submodule.path))
    }
}

/// Takes each entry from the side that has changed it. If both have, it is a conflict.
pub(super) fn merge(trees: Versions<&Tree>, conflicts: &mut BTreeSet<EcoString>) -> Special {
    let links = trees.map(|tree| BTreeMap::from_iter(links(tree)));
    let submodules = merge_entries(&trees.map(submodules), |it| it.commit.clone(), conflicts);
    Special {
        links: merge_entries(&links, |id| *id, conflicts),
        submodules: submodules.into_iter().map(|(_, it)| it).collect(),
    }
}

fn merge_entries<T: Clone, Id: PartialEq>(
    entries: &Versions<BTreeMap<EcoString, T>>,
    identify: impl Fn(&T) -> Id,
    conflicts: &mut BTreeSet<EcoString>,
) -> Vec<(EcoString, T)> {
    let mut merged = Vec::new();
    for path in BTreeSet::from_iter(entries.change.keys().chain(entries.target.keys())) {
        let versions = Versions {
            ancestor: entries.ancestor.get(path),
            change: entries.change.get(path),
            target: entries.target.get(path),
        };
        let Some(id) = versions.map(|entry| entry.map(&identify)).pick() else {
            conflicts.insert(path.clone());
            continue;
        };

        // A submodule of the change can have uncommitted edits, so it is preferred.
        let entry = if id == versions.change.map(&identify) {
            versions.change
        } else {
            versions.target
        };
        merged.extend(entry.map(|entry| (path.clone(), entry.clone())));
    }
    merged
}

/// Returns the submodules of a tree, without those nested in them.
fn submodules(tree: &Tree) -> BTreeMap<EcoString, Submodule> {
    let mut outermost = BTreeMap::<EcoString, Submodule>::new();
    for submodule in crate::submodules::submodules(tree) {
        if !outermost.values().any(|it| it.contains(&submodule.path)) {
            outermost.insert(submodule.path.clone(), submodule);
        }
    }
    outermost
}
