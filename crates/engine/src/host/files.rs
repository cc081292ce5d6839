//! The files of a working tree, read once, with unsaved buffers in their place.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::Path;
use std::sync::{Arc, PoisonError, RwLock};

use ecow::EcoString;
use vfs::{Backend, DirEntry, Error, Kind, MAX_FILE, Tree, WorkTree};

/// The contents of unsaved files, by their path in the project.
pub(crate) type Buffers = BTreeMap<EcoString, Arc<[u8]>>;

/// One state of the files. A change creates another, so that running renders are not affected.
#[derive(Clone)]
pub(super) struct Files {
    listing: Arc<WorkTree>,
    buffers: Buffers,
    contents: Arc<RwLock<Contents>>,
}

/// The files that were read from disk. A failure is recorded as `None`, and is tried again.
type Contents = HashMap<EcoString, Option<Arc<[u8]>>>;

impl Files {
    pub fn scan(root: &Path, buffers: &Buffers) -> Result<Self, Error> {
        Ok(Files {
            listing: scan(root, buffers)?,
            buffers: buffers.clone(),
            contents: Arc::default(),
        })
    }

    /// Returns the state after the files and directories in `changed` have changed.
    pub fn update(
        &self,
        root: &Path,
        buffers: &Buffers,
        changed: &BTreeSet<EcoString>,
    ) -> Result<Self, Error> {
        let is_listed_as_before = |path: &EcoString| {
            let is_file = match root.join(path.as_str()).symlink_metadata() {
                Ok(metadata) if metadata.is_file() => true,
                Ok(_) => return false,
                Err(_) => buffers.contains_key(path),
            };
            !selects_files(path) && self.listing.probe(path) == is_file.then_some(Kind::File)
        };
        let listing = match changed.iter().all(is_listed_as_before) {
            true => self.listing.clone(),
            false => scan(root, buffers)?,
        };
        let is_changed = |path: &str| {
            let ancestors = path.match_indices('/').map(|(end, _)| &path[..end]);
            (ancestors.chain(["", path])).any(|path| changed.contains(path))
        };
        let mut contents = self
            .contents
            .read()
            .unwrap_or_else(PoisonError::into_inner)
            .clone();
        // Nobody reports the changes to a file that Git has started to ignore.
        let is_rescanned = !Arc::ptr_eq(&listing, &self.listing);
        contents.retain(|path, _| {
            !is_changed(path) && (!is_rescanned || listing.probe(path).is_some())
        });
        Ok(Files {
            listing,
            buffers: buffers.clone(),
            contents: Arc::new(RwLock::new(contents)),
        })
    }

    pub fn tree(&self) -> Tree {
        Tree::new(self.clone())
    }

    /// Returns the files that were read from disk, and have not changed since.
    pub fn read_files(&self) -> Vec<EcoString> {
        let contents = self.contents.read().unwrap_or_else(PoisonError::into_inner);
        contents.keys().cloned().collect()
    }
}

fn scan(root: &Path, buffers: &Buffers) -> Result<Arc<WorkTree>, Error> {
    vfs::internal::scan_with_unsaved(root, buffers.keys().map(EcoString::as_str)).map(Arc::new)
}

/// Whether a path can change which other files are listed.
fn selects_files(path: &str) -> bool {
    path.split('/')
        .any(|name| name == ".git" || name == ".gitignore")
}

impl Backend for Files {
    fn read(&self, path: &str) -> Result<Arc<[u8]>, Error> {
        let buffer = self.buffers.get(path);
        if let Some(buffer) = buffer.filter(|_| self.probe(path) == Some(Kind::File)) {
            return match buffer.len() as u64 {
                size if size > MAX_FILE => Err(Error::TooLarge(path.into(), size)),
                _ => Ok(buffer.clone()),
            };
        }
        let contents = self.contents.read().unwrap_or_else(PoisonError::into_inner);
        if let Some(Some(bytes)) = contents.get(path) {
            return Ok(bytes.clone());
        }
        drop(contents);
        let bytes = self.listing.read(path);
        if bytes.is_err() && self.probe(path).is_none() {
            return bytes;
        }
        let mut contents = self
            .contents
            .write()
            .unwrap_or_else(PoisonError::into_inner);
        let known = contents.entry(path.into()).or_default();
        Ok(known.get_or_insert(bytes?).clone())
    }

    fn list(&self, path: &str) -> Result<Vec<DirEntry>, Error> {
        self.listing.list(path)
    }

    fn probe(&self, path: &str) -> Option<Kind> {
        self.listing.probe(path)
    }
}
