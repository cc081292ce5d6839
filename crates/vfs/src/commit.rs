//! The files of a git commit, read from the object database.

use std::sync::{Arc, Mutex};

use ecow::{EcoString, eco_format};
use gix::objs::tree::EntryKind;
use gix::{ObjectId, Repository, ThreadSafeRepository};
use rustc_hash::FxHashMap;

use crate::disk::MAX_FILE;
use crate::listing::Listing;
use crate::path::child;
use crate::{Backend, DirEntry, Error, Kind};

/// The maximum number of entries. A few small tree objects can expand to arbitrarily many.
const MAX_ENTRIES: usize = 1_000_000;
/// The maximum length of a symlink target in bytes.
const MAX_TARGET: u64 = 4096;
/// The maximum directory depth.
const MAX_DEPTH: usize = 200;
/// The size in bytes of each reader's cache of delta base objects.
const OBJECT_CACHE: usize = 4 << 20;

/// The files of one commit. Like [`crate::WorkTree`], it omits symlinks, submodules and
/// non-UTF-8 names.
///
/// Directories are read on construction and file contents on demand. Nothing is checked out and
/// no external program runs.
pub struct Commit {
    id: ObjectId,
    listing: Listing,
    blobs: FxHashMap<EcoString, ObjectId>,
    links: Vec<(EcoString, ObjectId)>,
    submodules: Vec<(EcoString, ObjectId)>,
    readers: Readers,
    max_file: u64,
}

impl Commit {
    /// The files below the tree object `tree` of the commit `id`.
    pub(crate) fn new(
        shared: &Arc<ThreadSafeRepository>,
        id: ObjectId,
        tree: ObjectId,
    ) -> Result<Self, Error> {
        let readers = Readers::new(shared.clone());
        let mut commit = Commit {
            id,
            listing: Listing::default(),
            blobs: FxHashMap::default(),
            links: Vec::new(),
            submodules: Vec::new(),
            readers,
            max_file: MAX_FILE,
        };
        commit.listing.add_dir("");
        commit.readers.clone().with(|repository| {
            let mut names = 0;
            let mut open = vec![(EcoString::new(), tree, 0)];
            while let Some((path, tree, depth)) = open.pop() {
                if depth > MAX_DEPTH {
                    return Err(Error::Io(path, "directories nest too deeply".into()));
                }
                let below = commit.directory(repository, &path, tree, &mut names)?;
                open.extend(below.into_iter().map(|(path, id)| (path, id, depth + 1)));
            }
            Ok(())
        })?;
        commit.listing.finish();
        Ok(commit)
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
        self.readers.with(|repository| {
            let mut links = Vec::new();
            for (path, id) in &self.links {
                let header = repository.find_header(*id);
                if header.map_err(|_| missing(path, *id))?.size() > MAX_TARGET {
                    continue;
                }
                let object = find(repository, path, *id)?;
                if let Ok(target) = std::str::from_utf8(&object.data) {
                    links.push((path.clone(), target.into()));
                }
            }
            Ok(links)
        })
    }

    /// Returns the path and commit hash of each submodule.
    pub fn submodules(&self) -> Vec<(EcoString, EcoString)> {
        let submodules = self.submodules.iter();
        submodules
            .map(|(path, id)| (path.clone(), eco_format!("{id}")))
            .collect()
    }

    /// Adds a directory's entries and returns its subdirectories.
    fn directory(
        &mut self,
        repository: &Repository,
        path: &str,
        tree: ObjectId,
        names: &mut usize,
    ) -> Result<Vec<(EcoString, ObjectId)>, Error> {
        let mut directories = Vec::new();
        let object = find(repository, path, tree)?;
        for entry in gix::objs::TreeRefIter::from_bytes(&object.data, tree.kind()) {
            let entry = entry.map_err(|error| broken(path, &error))?;
            *names += 1;
            if *names > MAX_ENTRIES {
                let message = "too many files (more than 1,000,000)";
                return Err(Error::Io(path.into(), message.into()));
            }
            let Some(name) = std::str::from_utf8(entry.filename).ok().filter(is_name) else {
                continue;
            };
            let path = child(path, name);
            match entry.mode.kind() {
                EntryKind::Tree => {
                    self.listing.add_dir(&path);
                    directories.push((path, entry.oid.to_owned()));
                }
                EntryKind::Blob | EntryKind::BlobExecutable => {
                    self.listing.add_file(&path);
                    self.blobs.insert(path, entry.oid.to_owned());
                }
                EntryKind::Link => self.links.push((path, entry.oid.to_owned())),
                EntryKind::Commit => self.submodules.push((path, entry.oid.to_owned())),
            }
        }
        Ok(directories)
    }
}

/// Whether git would check out this name. Tree objects are untrusted.
fn is_name(name: &&str) -> bool {
    !matches!(*name, "" | "." | ".." | ".git") && !name.contains('/')
}

impl Backend for Commit {
    fn read(&self, path: &str) -> Result<Arc<[u8]>, Error> {
        self.listing.check_file(path)?;
        let id = self
            .blobs
            .get(path)
            .ok_or_else(|| Error::NotFound(path.into()))?;
        self.readers.with(|repository| {
            let header = repository.find_header(*id);
            let size = header.map_err(|_| missing(path, *id))?.size();
            if size > self.max_file {
                return Err(Error::TooLarge(path.into(), size));
            }
            let mut object = find(repository, path, *id)?;
            Ok(std::mem::take(&mut object.data).into())
        })
    }

    fn list(&self, path: &str) -> Result<Vec<DirEntry>, Error> {
        self.listing.list(path)
    }

    fn probe(&self, path: &str) -> Option<Kind> {
        self.listing.probe(path)
    }
}

fn find<'r>(
    repository: &'r Repository,
    path: &str,
    id: ObjectId,
) -> Result<gix::Object<'r>, Error> {
    match repository.try_find_object(id) {
        Ok(Some(object)) => Ok(object),
        Ok(None) => Err(missing(path, id)),
        Err(error) => Err(broken(path, &error)),
    }
}

fn missing(path: &str, id: ObjectId) -> Error {
    let message = eco_format!("git object {id} is not in the repository");
    Error::Io(path.into(), message)
}

fn broken(path: &str, error: &dyn std::fmt::Display) -> Error {
    Error::Io(path.into(), eco_format!("{error}"))
}

/// A pool of object database readers, which are single-threaded and costly to create.
#[derive(Clone)]
struct Readers(Arc<(Arc<ThreadSafeRepository>, Mutex<Vec<Repository>>)>);

impl Readers {
    fn new(shared: Arc<ThreadSafeRepository>) -> Self {
        Readers(Arc::new((shared, Mutex::default())))
    }

    fn with<T>(&self, read: impl FnOnce(&Repository) -> T) -> T {
        let (shared, idle) = &*self.0;
        let idle = || match idle.lock() {
            Ok(idle) => idle,
            Err(poisoned) => poisoned.into_inner(),
        };
        let known = idle().pop();
        let repository = known.unwrap_or_else(|| {
            let mut repository = shared.to_thread_local();
            repository.object_cache_size_if_unset(OBJECT_CACHE);
            repository
        });
        let result = read(&repository);
        idle().push(repository);
        result
    }
}
