//! Finds the files that differ between two trees.

use std::collections::{BTreeMap, BTreeSet};

use ecow::EcoString;

use crate::path::child;
use crate::submodules::{Submodule, submodules, with_submodules};
use crate::versioned::{ObjectId, links};
use crate::{Error, Kind, MAX_DEPTH, Tree};

/// Returns the sorted paths of the files and symlinks that are added, removed or modified.
///
/// Submodules that are available in both trees are compared file by file; read those files
/// through [`with_submodules`]. Any other submodule is listed by its path if its commit differs.
/// Files are only read if a tree does not know their Git objects.
pub fn changed_paths(old: &Tree, new: &Tree) -> Result<Vec<EcoString>, Error> {
    let mut changed = changed_files(&with_submodules(old), &with_submodules(new))?;

    let submodules = [old, new].map(submodules);
    let old_links = all_links(old, &submodules[0]);
    let new_links = all_links(new, &submodules[1]);
    for path in old_links.keys().chain(new_links.keys()) {
        if old_links.get(path) != new_links.get(path) {
            changed.insert(path.clone());
        }
    }

    let [before, after] = &submodules;
    for (own, others) in [(before, after), (after, before)] {
        for unread in own.iter().filter(|submodule| submodule.files.is_err()) {
            let other = others.iter().find(|other| other.path == unread.path);
            if other.is_some() {
                // The files of the other side were not added or removed, only not compared.
                changed.retain(|path| !unread.contains(path));
            }
            if other.is_none_or(|other| other.commit != unread.commit) {
                changed.insert(unread.path.clone());
            }
        }
    }
    Ok(changed.into_iter().collect())
}

/// Returns the regular files that are added, removed or modified.
pub(crate) fn changed_files(old: &Tree, new: &Tree) -> Result<BTreeSet<EcoString>, Error> {
    let mut changed = BTreeSet::new();
    compare_directory(&[old.clone(), new.clone()], "", 0, &mut changed)?;
    Ok(changed)
}

fn all_links(tree: &Tree, submodules: &[Submodule]) -> BTreeMap<EcoString, ObjectId> {
    let mut all = BTreeMap::from_iter(links(tree));
    for submodule in submodules {
        for (path, id) in submodule.files.iter().flat_map(links) {
            all.insert(child(&submodule.path, &path), id);
        }
    }
    all
}

/// Compares a path that is a directory in at least one of the trees.
fn compare_directory(
    trees: &[Tree; 2],
    dir: &str,
    depth: usize,
    changed: &mut BTreeSet<EcoString>,
) -> Result<(), Error> {
    if depth > MAX_DEPTH {
        return Err(Error::Io(dir.into(), "directories nest too deeply".into()));
    }

    // For each name, whether it is a file in each tree, and whether it is a directory in any.
    let mut names: BTreeMap<EcoString, ([bool; 2], bool)> = BTreeMap::new();
    for (side, tree) in trees.iter().enumerate() {
        if tree.0.probe(dir) != Some(Kind::Directory) {
            continue;
        }
        for entry in tree.0.list(dir)? {
            let (is_file, is_directory) = names.entry(entry.name).or_default();
            is_file[side] = !entry.directory;
            *is_directory |= entry.directory;
        }
    }

    for (name, (is_file, is_directory)) in names {
        let path = child(dir, &name);
        if is_directory && is_same_object(trees, &path) != Some(true) {
            compare_directory(trees, &path, depth + 1, changed)?;
        }
        let differs = match is_file {
            [true, true] => !is_same_file(trees, &path)?,
            [old, new] => old != new,
        };
        if differs {
            changed.insert(path);
        }
    }

    Ok(())
}

fn is_same_object([old, new]: &[Tree; 2], path: &str) -> Option<bool> {
    old.0.git_object(path)?.is(new.0.git_object(path)?)
}

fn is_same_file(trees: &[Tree; 2], path: &str) -> Result<bool, Error> {
    if let Some(is_same) = is_same_object(trees, path) {
        return Ok(is_same);
    }
    match trees.each_ref().map(|tree| tree.0.read(path)) {
        // What cannot be compared may have changed.
        [Err(Error::TooLarge(..)), _] | [_, Err(Error::TooLarge(..))] => Ok(false),
        [old, new] => Ok(old? == new?),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Memory, Overlay, Subtree};

    fn memory(files: &[(&str, &str)]) -> Memory {
        Memory::new(files.iter().map(|(p, t)| (*p, t.as_bytes().to_vec()))).unwrap()
    }

    #[test]
    fn compares_trees_without_object_ids() {
        let old = [("a/same", "1"), ("a/edit", "1"), ("b", "1"), ("c/d", "1")];
        let old = Tree::new(memory(&old));
        let new = Tree::new(memory(&[("a/same", "1"), ("a/edit", "2"), ("b/e", "1")]));
        let changed = changed_paths(&old, &new).unwrap();
        assert_eq!(changed, ["a/edit", "b", "b/e", "c/d"]);
        assert_eq!(changed_paths(&new, &old).unwrap(), changed);

        let edited = Tree::new(Overlay::new(memory(&[("a/same", "2")]), old.clone()));
        let [old, edited] = [old, edited].map(|tree| Tree::new(Subtree::new(tree, "a").unwrap()));
        assert_eq!(changed_paths(&old, &edited).unwrap(), ["same"]);
    }
}
