//! The files of a merge, which are read from its two sides on demand.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ecow::EcoString;

use super::Versions;
use super::special::Special;
use crate::listing::{Listing, split};
use crate::path::{below, child};
use crate::submodules::Submodule;
use crate::versioned::{self, GitView, MissingObjects, ObjectId, Versioned, object_id};
use crate::{Backend, DirEntry, Error, Kind, Tree};

/// The result of a merge without conflicts.
pub struct Merged {
    trees: Versions<Tree>,
    listing: Listing,
    /// The files that the target has touched. All others are those of the change.
    files: BTreeMap<EcoString, File>,
    /// The paths of the change that the target has touched.
    replaced: BTreeSet<EcoString>,
    special: Special,
}

/// A file that the target has added, modified or renamed.
pub(super) struct File {
    pub content: Content,
    /// Its path in the change, if that has it.
    pub own_path: Option<EcoString>,
}

/// The origin of the contents of a file.
pub(super) enum Content {
    /// This path of the change.
    Change(EcoString),
    /// This path of the target.
    Target(EcoString),
    /// The edits of both.
    Both(Arc<[u8]>),
    /// Both have edited the file at this path of the change, and a version is unreadable.
    Unreadable(EcoString, Error),
}

impl Content {
    fn read(&self, trees: Versions<&Tree>) -> Result<Arc<[u8]>, Error> {
        match self {
            Content::Change(path) => trees.change.read(path),
            Content::Target(path) => trees.target.read(path),
            Content::Both(bytes) => Ok(bytes.clone()),
            Content::Unreadable(_, error) => Err(error.clone()),
        }
    }

    fn object(&self, trees: Versions<&Tree>) -> Option<ObjectId> {
        match self {
            // With this object, an unreadable file differs from the target without being read.
            Content::Change(path) | Content::Unreadable(path, _) => object_id(trees.change, path),
            Content::Target(path) => object_id(trees.target, path),
            Content::Both(_) => None,
        }
    }

    pub fn equals(&self, other: &Content, trees: Versions<&Tree>) -> bool {
        match (self.object(trees), other.object(trees)) {
            (Some(own), Some(other)) => own == other,
            _ => self
                .read(trees)
                .is_ok_and(|own| Ok(own) == other.read(trees)),
        }
    }
}

impl Merged {
    /// Lists the merge, and adds the paths that would have two types to `conflicts`.
    pub(super) fn new(
        trees: Versions<&Tree>,
        replaced: BTreeSet<EcoString>,
        files: BTreeMap<EcoString, File>,
        special: Special,
        conflicts: &mut BTreeSet<EcoString>,
    ) -> Result<Self, Error> {
        let mut paths = Vec::from_iter(files.keys().cloned());
        trees.change.walk("", &mut |path, kind| {
            if kind == Kind::File && !replaced.contains(path) {
                paths.push(path.into());
            }
            true
        })?;

        let mut listing = Listing::from_files(paths.iter().map(EcoString::as_str));
        for path in special.paths() {
            listing.add_dir(split(path).0);
        }
        listing.finish();

        paths.retain(|path| listing.probe(path) != Some(Kind::File));
        conflicts.extend(paths);
        let occupied = special.paths().filter(|it| listing.probe(it).is_some());
        conflicts.extend(occupied.cloned());

        Ok(Merged {
            trees: trees.map(Tree::clone),
            listing,
            files,
            replaced,
            special,
        })
    }

    /// Returns the merged files.
    pub fn tree(self: &Arc<Self>) -> Tree {
        Tree(self.clone())
    }

    /// Whether the target has added, modified or renamed a file of the merge.
    pub fn is_touched(&self, path: &str) -> bool {
        self.files.contains_key(path)
    }

    /// Whether the target has touched or deleted any file in a directory.
    pub fn touches_directory(&self, directory: &str) -> bool {
        let mut paths = self.files.keys().chain(&self.replaced);
        paths.any(|path| below(path, directory).is_some())
    }

    /// Returns the path that a file of the merge has in the change, unless only the target has it.
    pub fn own_path<'a>(&'a self, path: &'a str) -> Option<&'a str> {
        match self.files.get(path) {
            Some(file) => file.own_path.as_deref(),
            None => Some(path),
        }
    }

    fn trees(&self) -> Versions<&Tree> {
        Versions {
            ancestor: &self.trees.ancestor,
            change: &self.trees.change,
            target: &self.trees.target,
        }
    }
}

impl Backend for Merged {
    fn read(&self, path: &str) -> Result<Arc<[u8]>, Error> {
        self.listing.check_file(path)?;
        match self.files.get(path) {
            Some(file) => file.content.read(self.trees()),
            None => self.trees.change.0.read(path),
        }
    }

    fn list(&self, path: &str) -> Result<Vec<DirEntry>, Error> {
        self.listing.list(path)
    }

    fn probe(&self, path: &str) -> Option<Kind> {
        self.listing.probe(path)
    }

    fn git_object(&self, path: &str) -> Option<ObjectId> {
        self.listing.check_file(path).ok()?;
        match self.files.get(path) {
            Some(file) => file.content.object(self.trees()),
            None => self.trees.change.0.git_object(path),
        }
    }

    fn git_view(&self) -> Option<GitView<'_>> {
        Some(GitView::of(self))
    }
}

impl Versioned for Merged {
    fn link_objects(&self) -> Vec<(EcoString, ObjectId)> {
        self.special.links.clone()
    }

    fn open_submodules(&self) -> &[Submodule] {
        &self.special.submodules
    }

    fn missing_objects(&self) -> Vec<MissingObjects> {
        let mut all = Vec::new();
        for tree in [&self.trees.change, &self.trees.target, &self.trees.ancestor] {
            all.extend(versioned::missing_objects(tree));
        }

        // Builds read a renamed file by its new path.
        for (path, file) in &self.files {
            if let Content::Change(old) | Content::Target(old) = &file.content
                && let Some(missing) = all.iter_mut().find(|missing| missing.path == *old)
            {
                missing.path = path.clone();
            }
        }
        all
    }

    fn untracked(&self) -> Vec<EcoString> {
        let mut files = versioned::untracked(&self.trees.change);
        files.retain(|path| {
            self.trees.target.probe(path).is_none() || self.trees.ancestor.probe(path).is_some()
        });
        files
    }

    fn smudged(&self, path: &str, id: ObjectId) -> Option<Arc<[u8]>> {
        let view = self.trees.change.0.git_view()?;
        view.state.smudged(&child(&view.prefix, path), id)
    }
}
