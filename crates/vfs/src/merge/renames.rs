//! Finds the edits of one side of a merge, with the renames that Git would detect.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::BuildHasher;

use ecow::EcoString;
use gix::bstr::ByteSlice;
use rustc_hash::{FxBuildHasher, FxHashMap};

use crate::changes::changed_files;
use crate::listing::split;
use crate::path::{below, child};
use crate::versioned::{ObjectId, object_id};
use crate::{Error, Kind, Tree};

/// The similarity of equal files.
const EQUAL: u64 = 60_000;
/// The lowest similarity of a renamed file.
const SIMILAR: u64 = EQUAL / 2;
/// The similarity from which a file of the same name is taken without looking at others.
const VERY_SIMILAR: u64 = EQUAL * 3 / 4;
/// The maximum length of the pieces of a line that are compared.
const PIECE: usize = 64;
/// The maximum number of pairs of files that are compared. Beyond it, the merge has conflicts.
const MAX_PAIRS: usize = 1_000_000;

/// The files in which one side differs from the ancestor.
pub(super) struct Edits<'a> {
    ancestor: &'a Tree,
    side: &'a Tree,
    pub modified: BTreeSet<EcoString>,
    /// The paths that only the ancestor has, including the old ones of renamed files.
    pub deleted: BTreeSet<EcoString>,
    /// The paths that only this side has.
    added: BTreeSet<EcoString>,
    /// The renamed files, by their old paths.
    renames: BTreeMap<EcoString, Rename>,
    /// Those of `added` that are not renamed files.
    unpaired: BTreeSet<EcoString>,
}

struct Rename {
    to: EcoString,
    is_edited: bool,
}

impl<'a> Edits<'a> {
    pub fn between(ancestor: &'a Tree, side: &'a Tree) -> Result<Self, Error> {
        let [mut modified, mut deleted, mut added] = [const { BTreeSet::new() }; 3];
        for path in changed_files(ancestor, side)? {
            if ancestor.probe(&path) != Some(Kind::File) {
                added.insert(path);
            } else if side.probe(&path) != Some(Kind::File) {
                deleted.insert(path);
            } else {
                modified.insert(path);
            }
        }

        Ok(Edits {
            ancestor,
            side,
            modified,
            deleted,
            unpaired: added.clone(),
            added,
            renames: BTreeMap::new(),
        })
    }

    /// Whether this side modifies, renames or deletes a file of the ancestor.
    pub fn touches(&self, path: &str) -> bool {
        self.modified.contains(path) || self.deleted.contains(path)
    }

    /// Whether this side keeps a file of the ancestor with other contents.
    pub fn edits_content(&self, path: &str) -> bool {
        self.modified.contains(path) || self.renames.get(path).is_some_and(|it| it.is_edited)
    }

    /// Returns the path of a file of the ancestor on this side, unless it is deleted.
    pub fn new_path<'p>(&'p self, path: &'p EcoString) -> Option<&'p EcoString> {
        if !self.deleted.contains(path) {
            return Some(path);
        }
        self.renames.get(path).map(|rename| &rename.to)
    }

    /// Returns the files that the ancestor does not have under any name.
    pub fn new_files(&self) -> &BTreeSet<EcoString> {
        &self.unpaired
    }

    /// Returns the files that this side adds to a directory which `other` has moved. Git asks where
    /// they belong.
    pub fn added_to_moved_directory(&self, other: &Edits<'_>) -> Vec<EcoString> {
        let mut moved = other.removed_directories_used_by(self);
        moved.retain(|directory| {
            other.renames.iter().any(|(from, rename)| {
                let inner = below(split(from).0, directory);
                inner.is_some_and(|inner| split(&rename.to).0.ends_with(inner))
            })
        });

        let added = self.added.iter();
        added
            .filter(|path| moved.contains(split(path).0))
            .cloned()
            .collect()
    }

    /// Returns the directories that this side removes, and to which `other` adds a file.
    fn removed_directories_used_by<'o>(&self, other: &'o Edits<'_>) -> BTreeSet<&'o str> {
        let mut directories = BTreeSet::from_iter(other.added.iter().map(|path| split(path).0));
        directories.retain(|it| has_files(self.ancestor, it) && !has_files(self.side, it));
        directories
    }

    /// Pairs deleted files with added ones: first equal files, then very similar ones of the same
    /// name, and then the most similar ones.
    pub fn find_renames(&mut self, other: &Edits<'_>) {
        self.pair_equal();

        // For any other file, a rename has the same result as a deletion and an addition.
        let directories = self.removed_directories_used_by(other);
        let matters = |path: &str| {
            other.touches(path) || directories.iter().any(|it| below(path, it).is_some())
        };
        let mut sources = Vec::from_iter(self.lost().filter(|it| matters(it)).cloned());
        self.pair_namesakes(&sources);

        sources.retain(|path| !self.renames.contains_key(path));
        if (1..=MAX_PAIRS).contains(&sources.len().saturating_mul(self.unpaired.len())) {
            self.pair_similar(&sources);
        }
    }

    /// Iterates over the deleted files that are not known to be renamed.
    fn lost(&self) -> impl Iterator<Item = &EcoString> {
        let deleted = self.deleted.iter();
        deleted.filter(|path| !self.renames.contains_key(*path))
    }

    /// Records a rename, unless one of its paths is in another.
    fn pair(&mut self, from: EcoString, rename: Rename) {
        if !self.renames.contains_key(&from) && self.unpaired.remove(&rename.to) {
            self.renames.insert(from, rename);
        }
    }

    fn pair_equal(&mut self) {
        let mut by_object = FxHashMap::<ObjectId, Vec<EcoString>>::default();
        for path in &self.deleted {
            if let Some(id) = object_id(self.ancestor, path).filter(|id| !id.is_empty_blob()) {
                by_object.entry(id).or_default().push(path.clone());
            }
        }
        if by_object.is_empty() {
            return;
        }

        for to in self.added.clone() {
            let equal = object_id(self.side, &to).and_then(|id| by_object.get_mut(&id));
            if let Some(equal) = equal.filter(|paths| !paths.is_empty()) {
                let namesake = equal.iter().position(|from| name(from) == name(&to));
                let is_edited = false;
                self.pair(
                    equal.remove(namesake.unwrap_or(0)),
                    Rename { to, is_edited },
                );
            }
        }
    }

    fn pair_namesakes(&mut self, sources: &[EcoString]) {
        let (lost, found) = (by_name(self.lost()), by_name(self.unpaired.iter()));
        let directories = self.new_directories();

        let mut pairs = Vec::new();
        for from in sources {
            let (directory, name) = split(from);
            let is_unique = lost.get(name).is_some_and(|paths| paths.len() == 1);

            // A common name, such as `kustomization.yaml`, probably moves with its neighbours.
            let to = match (
                found.get(name).map(Vec::as_slice),
                directories.get(directory),
            ) {
                (Some([only]), _) if is_unique => (*only).clone(),
                (Some(_), Some(directory)) => child(directory, name),
                _ => continue,
            };
            let similarity =
                Pieces::of(self.ancestor, from).similarity(&Pieces::of(self.side, &to));
            if similarity >= VERY_SIMILAR {
                pairs.push((from.clone(), to));
            }
        }

        let is_edited = true;
        for (from, to) in pairs {
            self.pair(from, Rename { to, is_edited });
        }
    }

    /// Returns the directory to which most of the renamed files of each directory have moved.
    fn new_directories(&self) -> BTreeMap<&str, &str> {
        let mut counts = BTreeMap::<(&str, &str), usize>::new();
        for (from, rename) in &self.renames {
            *counts
                .entry((split(from).0, split(&rename.to).0))
                .or_default() += 1;
        }

        let mut moves = Vec::from_iter(counts);
        moves.sort_by_key(|(_, count)| *count);
        let mut directories = BTreeMap::new();
        for ((old, new), _) in moves {
            directories.insert(old, new);
        }
        directories
    }

    fn pair_similar(&mut self, sources: &[EcoString]) {
        let old = Vec::from_iter(sources.iter().map(|it| Pieces::of(self.ancestor, it)));

        let mut pairs = Vec::new();
        for to in &self.unpaired {
            let new = Pieces::of(self.side, to);
            for (from, old) in sources.iter().zip(&old) {
                let similarity = old.similarity(&new);
                if similarity >= SIMILAR {
                    pairs.push((similarity, from, to.clone()));
                }
            }
        }
        pairs.sort_by_key(|(similarity, from, to)| Reverse((*similarity, name(from) == name(to))));

        let is_edited = true;
        for (_, from, to) in pairs {
            self.pair(from.clone(), Rename { to, is_edited });
        }
    }
}

fn name(path: &str) -> &str {
    split(path).1
}

fn by_name<'p>(
    paths: impl Iterator<Item = &'p EcoString>,
) -> BTreeMap<&'p str, Vec<&'p EcoString>> {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for path in paths {
        groups.entry(name(path)).or_default().push(path);
    }
    groups
}

/// Whether Git would commit a directory. A working tree can have empty ones.
fn has_files(tree: &Tree, directory: &str) -> bool {
    let mut is_found = false;
    // This fails if there is no such directory.
    let _ = tree.walk(directory, &mut |_, kind| {
        is_found |= kind == Kind::File;
        !is_found
    });
    is_found
}

/// The contents of a file, without the order of its lines.
struct Pieces {
    /// The total length of the pieces with each hash.
    lengths: FxHashMap<u64, u64>,
    size: u64,
}

impl Pieces {
    /// Reads a file. One that is unreadable is similar to no other.
    fn of(tree: &Tree, path: &str) -> Self {
        let bytes = tree.read(path).unwrap_or_default();
        let text = crate::convert::to_lf(&bytes);

        let mut lengths = FxHashMap::default();
        for piece in text.lines_with_terminator().flat_map(|it| it.chunks(PIECE)) {
            *lengths.entry(FxBuildHasher.hash_one(piece)).or_default() += piece.len() as u64;
        }
        let size = bytes.len() as u64;
        Pieces { lengths, size }
    }

    /// Returns the share of the larger file that both have, up to [`EQUAL`].
    fn similarity(&self, other: &Pieces) -> u64 {
        let larger = self.size.max(other.size).max(1);
        if self.size.min(other.size) * EQUAL < larger * SIMILAR {
            return 0;
        }

        let lengths = self.lengths.iter();
        let common =
            lengths.filter_map(|(hash, length)| Some(length.min(other.lengths.get(hash)?)));
        common.sum::<u64>() * EQUAL / larger
    }
}
