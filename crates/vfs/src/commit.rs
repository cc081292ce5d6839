//! The files of a git commit, read from the object database.

use std::sync::{Arc, OnceLock};

use ecow::{EcoString, eco_format};
use gix::ObjectId;

use crate::disk::MAX_FILE;
use crate::entries::Entries;
use crate::listing::Listing;
use crate::modules::{self, Modules};
use crate::objects::{Fetch, Objects, OpenError};
use crate::path::below;
use crate::submodules::Submodule;
use crate::versioned::{self, GitView, MissingObjects, Versioned};
use crate::{Backend, DirEntry, Error, GitRepository, Kind};

/// The files of one commit. Like [`crate::WorkTree`], it omits symlinks, submodules and
/// non-UTF-8 names.
///
/// Directories are read on construction and file contents on demand. Nothing is checked out and
/// no external program runs.
pub struct Commit {
    id: ObjectId,
    listing: Listing,
    entries: Entries,
    objects: Objects,
    submodules: OnceLock<Vec<Submodule>>,
    max_file: u64,
}

/// Like [`GitRepository::commit`], and in a partial clone gets the files below the repository's
/// prefix with `fetch`. Without it, fails if YAML files or links are missing.
pub fn open_commit(
    repository: &GitRepository,
    revision: &str,
    fetch: Option<Fetch>,
) -> Result<Commit, OpenError> {
    let commit = Commit::new(repository, revision, fetch)?;
    let Entries { files, links, .. } = &commit.entries;
    commit.objects.prefetch(files, links)?;
    Ok(commit)
}

impl Commit {
    pub(crate) fn new(
        repository: &GitRepository,
        revision: &str,
        fetch: Option<Fetch>,
    ) -> Result<Self, OpenError> {
        let (id, tree) = repository.resolve(revision).map_err(OpenError::Revision)?;
        let objects = Objects::new(repository.clone(), Some(id), fetch);
        let mut entries = Entries::default();
        entries.add_trees(&objects, vec![(EcoString::new(), tree)])?;

        let mut listing = Listing::default();
        for directory in entries.directories.keys() {
            listing.add_dir(directory);
        }

        for file in entries.files.keys() {
            listing.add_file(file);
        }
        listing.finish();

        Ok(Commit {
            id,
            listing,
            entries,
            objects,
            submodules: OnceLock::new(),
            max_file: MAX_FILE,
        })
    }

    /// Sets the maximum readable file size in bytes.
    pub fn with_max_file(mut self, bytes: u64) -> Self {
        self.max_file = bytes;
        self
    }

    /// Returns the commit hash in hexadecimal.
    pub fn id(&self) -> EcoString {
        eco_format!("{}", self.id)
    }

    /// Returns the path and unresolved target of each symlink. Skips targets that are too long
    /// or not UTF-8.
    pub fn links(&self) -> Result<Vec<(EcoString, EcoString)>, Error> {
        let mut links = Vec::new();
        for (path, id) in &self.entries.links {
            let target = self.objects.link_target(path, *id)?;
            links.extend(target.map(|target| (path.clone(), target)));
        }
        links.sort_unstable();
        Ok(links)
    }

    /// Returns the path and commit hash of each submodule.
    pub fn submodules(&self) -> Vec<(EcoString, EcoString)> {
        let submodules = self.entries.submodules.iter();
        submodules
            .map(|(path, id)| (path.clone(), eco_format!("{id}")))
            .collect()
    }
}

impl Backend for Commit {
    fn read(&self, path: &str) -> Result<Arc<[u8]>, Error> {
        self.listing.check_file(path)?;
        self.objects.read(path, &self.entries.files, self.max_file)
    }

    fn list(&self, path: &str) -> Result<Vec<DirEntry>, Error> {
        self.listing.list(path)
    }

    fn probe(&self, path: &str) -> Option<Kind> {
        self.listing.probe(path)
    }

    fn git_object(&self, path: &str) -> Option<versioned::ObjectId> {
        let Entries {
            files, directories, ..
        } = &self.entries;
        let id = directories.get(path).or_else(|| files.get(path))?;
        Some((*id).into())
    }

    fn git_view(&self) -> Option<GitView<'_>> {
        Some(GitView::of(self))
    }
}

impl Versioned for Commit {
    fn link_objects(&self) -> Vec<(EcoString, versioned::ObjectId)> {
        let links = self.entries.links.iter();
        links
            .map(|(path, id)| (path.clone(), (*id).into()))
            .collect()
    }

    fn open_submodules(&self) -> &[Submodule] {
        self.submodules.get_or_init(|| {
            let modules = Modules::parse(&self.read(modules::FILE).unwrap_or_default());
            let prefix = self.objects.repository.prefix();
            let recorded = self.entries.submodules.iter();
            let mut found: Vec<Submodule> = recorded
                .filter(|(path, _)| below(path, prefix).is_some())
                .map(|(path, commit)| modules.at_commit(&self.objects, path, *commit))
                .collect();
            modules.add_unrecorded(&mut found, |path| self.listing.probe(path).is_none());
            found
        })
    }

    fn missing_objects(&self) -> Vec<MissingObjects> {
        let mut all = self.objects.missing();
        all.extend(modules::missing_objects(
            self.submodules.get().into_iter().flatten(),
        ));
        all
    }
}
