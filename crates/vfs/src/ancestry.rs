//! Follows single files through the first parents of a commit, without listing any whole tree.

use ecow::EcoString;
use gix::ObjectId;
use rustc_hash::FxHashMap;

use crate::GitRepository;
use crate::objects::Objects;

/// The size in bytes of the largest commit or tree object that is read.
const MAX_OBJECT: u64 = 16 << 20;

/// A commit and its first parents, which are addressed by their distance from it.
///
/// Nothing is fetched. An object that the clone lacks ends the history, or is an absent file.
pub struct Ancestry {
    objects: Objects,
    commits: Vec<Ancestor>,
    /// The first parent of the last of `commits`.
    next: Option<ObjectId>,
    /// The entries of the tree objects that were read.
    directories: FxHashMap<ObjectId, FxHashMap<EcoString, ObjectId>>,
}

#[derive(Clone, Copy)]
struct Ancestor {
    id: ObjectId,
    tree: ObjectId,
}

impl Ancestry {
    /// Starts at a revision. Paths are relative to [`GitRepository::prefix`].
    pub fn new(repository: &GitRepository, revision: &str) -> Self {
        Ancestry {
            objects: Objects::new(repository.clone(), None, None),
            commits: Vec::new(),
            next: repository.resolve(revision).ok().map(|(commit, _)| commit),
            directories: FxHashMap::default(),
        }
    }

    /// Whether the clone lacks older history.
    pub fn is_shallow(&self) -> bool {
        self.objects.repository.is_shallow()
    }

    /// Returns the hash of a commit, if the clone has it.
    pub fn hash(&mut self, distance: usize) -> Option<String> {
        Some(self.ancestor(distance)?.id.to_string())
    }

    /// Whether a commit adds, edits or deletes a file. False if the clone lacks its parent.
    pub fn changes(&mut self, distance: usize, path: &str) -> bool {
        let (Some(commit), Some(parent)) = (self.ancestor(distance), self.ancestor(distance + 1))
        else {
            return false;
        };

        let (mut new, mut old) = (Some(commit.tree), Some(parent.tree));
        for name in self.full_path(path).split('/') {
            // Most commits are in another directory, so the trees below need not be read.
            if new == old {
                return false;
            }
            new = new.and_then(|directory| self.entry(directory, name));
            old = old.and_then(|directory| self.entry(directory, name));
        }
        new != old
    }

    /// Reads a file of a commit, unless it has more than `max` bytes. Links are not followed.
    pub fn read(&mut self, distance: usize, path: &str, max: u64) -> Option<Vec<u8>> {
        let mut id = self.ancestor(distance)?.tree;
        for name in self.full_path(path).split('/') {
            id = self.entry(id, name)?;
        }
        self.objects.read_local(path, id, max).ok()?
    }

    fn full_path(&self, path: &str) -> EcoString {
        crate::path::child(self.objects.repository.prefix(), path)
    }

    fn ancestor(&mut self, distance: usize) -> Option<Ancestor> {
        while self.commits.len() <= distance {
            let id = self.next.take()?;
            let data = self.objects.read_local("", id, MAX_OBJECT).ok()??;
            let mut commit = gix::objs::CommitRefIter::from_bytes(&data, id.kind());
            let tree = commit.tree_id().ok()?;

            self.next = commit.parent_ids().next();
            self.commits.push(Ancestor { id, tree });
        }
        Some(self.commits[distance])
    }

    fn entry(&mut self, directory: ObjectId, name: &str) -> Option<ObjectId> {
        let entries = self.directories.entry(directory).or_insert_with(|| {
            let data = self.objects.read_local("", directory, MAX_OBJECT);
            let data = data.ok().flatten().unwrap_or_default();

            gix::objs::TreeRefIter::from_bytes(&data, directory.kind())
                .map_while(Result::ok)
                .filter_map(|entry| {
                    let name = str::from_utf8(entry.filename).ok()?;
                    Some((name.into(), entry.oid.to_owned()))
                })
                .collect()
        });
        entries.get(name).copied()
    }
}
