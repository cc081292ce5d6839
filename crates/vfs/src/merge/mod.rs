//! Merges a change into its target in memory, as `git merge` does.
//!
//! `gix` merges the lines of a file. Its merge of trees is not used, because it pairs a deleted file
//! with the first added one that is similar enough, and most manifests are. Git takes the most
//! similar one. Attributes are not read, so no merge driver or filter runs.

mod lines;
mod renames;
mod special;
mod tree;

use std::collections::{BTreeMap, BTreeSet};

use ecow::EcoString;

pub use self::lines::{LineMap, merge_lines};
use self::renames::Edits;
pub use self::tree::Merged;
use self::tree::{Content, File};
use crate::{Error, Kind, Tree};

/// The three versions of something that is merged.
#[derive(Clone, Copy)]
pub struct Versions<T> {
    /// The version in the merge base.
    pub ancestor: T,
    /// The version in the change.
    pub change: T,
    /// The version in the branch into which the change is merged.
    pub target: T,
}

impl<T> Versions<T> {
    /// Converts each version.
    pub fn map<U>(self, mut convert: impl FnMut(T) -> U) -> Versions<U> {
        Versions {
            ancestor: convert(self.ancestor),
            change: convert(self.change),
            target: convert(self.target),
        }
    }

    /// Returns the edited version, or `None` if both sides have edited it in different ways.
    pub fn pick(self) -> Option<T>
    where
        T: PartialEq,
    {
        if self.target == self.ancestor || self.target == self.change {
            Some(self.change)
        } else if self.change == self.ancestor {
            Some(self.target)
        } else {
            None
        }
    }
}

/// The reason why there is no merged tree.
#[derive(Debug)]
pub enum MergeError {
    /// The two sides conflict at these sorted paths.
    Conflicts(Vec<EcoString>),
    /// The trees cannot be compared.
    Files(Error),
}

impl From<Error> for MergeError {
    fn from(error: Error) -> Self {
        MergeError::Files(error)
    }
}

/// Merges three trees. It reads only the files that both sides edit, or that one may have renamed.
pub fn merge(trees: Versions<&Tree>) -> Result<Merged, MergeError> {
    let mut change = Edits::between(trees.ancestor, trees.change)?;
    let mut target = Edits::between(trees.ancestor, trees.target)?;
    change.find_renames(&target);
    target.find_renames(&change);

    let mut plan = Plan::default();
    for (own, other) in [(&change, &target), (&target, &change)] {
        plan.conflicts.extend(own.added_to_moved_directory(other));
    }
    for path in target.modified.iter().chain(&target.deleted) {
        plan.merge_file(path, trees, &change, &target);
    }
    for path in target.new_files() {
        let file = File {
            content: Content::Target(path.clone()),
            own_path: None,
        };
        plan.placed.push((path.clone(), file));
    }

    plan.finish(trees)
}

/// The edits that turn the files of the change into those of the merge.
#[derive(Default)]
struct Plan {
    removed: BTreeSet<EcoString>,
    placed: Vec<(EcoString, File)>,
    conflicts: BTreeSet<EcoString>,
}

impl Plan {
    /// Merges a file of the ancestor that the target has modified, renamed or deleted.
    fn merge_file(
        &mut self,
        path: &EcoString,
        trees: Versions<&Tree>,
        change: &Edits<'_>,
        target: &Edits<'_>,
    ) {
        let paths = match (change.new_path(path), target.new_path(path)) {
            (Some(change), Some(target)) => Versions {
                ancestor: path,
                change,
                target,
            },
            (None, None) => return,
            (Some(_), None) if !change.touches(path) => {
                self.removed.insert(path.clone());
                return;
            }
            (own, _) => {
                self.conflicts.insert(own.unwrap_or(path).clone());
                return;
            }
        };

        let content = if !target.edits_content(path) {
            Some(Content::Change(paths.change.clone()))
        } else if !change.edits_content(path) {
            Some(Content::Target(paths.target.clone()))
        } else {
            merge_contents(trees, paths)
        };
        let (Some(merged_path), Some(content)) = (paths.pick(), content) else {
            self.conflicts.insert(paths.change.clone());
            return;
        };

        let own_path = Some(paths.change.clone());
        self.removed.insert(paths.change.clone());
        self.placed
            .push((merged_path.clone(), File { content, own_path }));
    }

    fn finish(mut self, trees: Versions<&Tree>) -> Result<Merged, MergeError> {
        // Both sides may put a file at the same new path, if it is the same file.
        let mut files = BTreeMap::<EcoString, File>::new();
        for (path, file) in self.placed {
            let is_kept =
                trees.change.probe(&path) == Some(Kind::File) && !self.removed.contains(&path);
            let kept = is_kept.then(|| Content::Change(path.clone()));

            match files.get(&path).map(|it| &it.content).or(kept.as_ref()) {
                Some(other) if other.equals(&file.content, trees) => {}
                Some(_) => {
                    self.conflicts.insert(path);
                }
                None => {
                    files.insert(path, file);
                }
            }
        }

        let special = special::merge(trees, &mut self.conflicts);
        let merged = Merged::new(trees, self.removed, files, special, &mut self.conflicts)?;
        if !self.conflicts.is_empty() {
            return Err(MergeError::Conflicts(Vec::from_iter(self.conflicts)));
        }
        Ok(merged)
    }
}

/// Merges a file that both sides have edited. Returns `None` for a conflict.
fn merge_contents(trees: Versions<&Tree>, paths: Versions<&EcoString>) -> Option<Content> {
    let own = Content::Change(paths.change.clone());
    if own.equals(&Content::Target(paths.target.clone()), trees) {
        return Some(own);
    }

    let merge = || -> Result<_, Error> {
        Ok(merge_lines(Versions {
            ancestor: &trees.ancestor.read(paths.ancestor)?,
            change: &trees.change.read(paths.change)?,
            target: &trees.target.read(paths.target)?,
        }))
    };
    match merge() {
        Ok(bytes) => Some(Content::Both(bytes?.into())),
        // This matters only if a build reads the file.
        Err(error) => Some(Content::Unreadable(paths.change.clone(), error)),
    }
}
