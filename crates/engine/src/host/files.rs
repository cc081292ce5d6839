//! The files of a working tree, read once, with unsaved buffers in their place.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::Path;
use std::sync::{Arc, PoisonError, RwLock};

use ecow::EcoString;
use vfs::internal::{GitView, ObjectId, OpenError, ReadOptions, Versioned, WorkingCopy, has_crlf};
use vfs::{Backend, DirEntry, Error, Kind, MAX_FILE, Tree};

/// The contents of unsaved files, by their path in the project.
pub(crate) type Buffers = BTreeMap<EcoString, Arc<[u8]>>;

/// One state of the files. A change creates another, so that running renders are not affected.
#[derive(Clone)]
pub(super) struct Files {
    listing: Arc<WorkingCopy>,
    buffers: Buffers,
    contents: Arc<RwLock<Contents>>,
}

/// The files that were read from disk. A failure is recorded as `None`, and is tried again.
type Contents = HashMap<EcoString, Option<Arc<[u8]>>>;

impl Files {
    pub fn scan(root: &Path, buffers: &Buffers, options: &ReadOptions) -> Result<Self, OpenError> {
        Ok(Files {
            listing: scan(root, buffers, options)?,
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
        options: &ReadOptions,
    ) -> Result<Self, OpenError> {
        let is_listed_as_before = |path: &EcoString| {
            let is_file = match root.join(path.as_str()).symlink_metadata() {
                Ok(metadata) if metadata.is_file() => true,
                Ok(_) => return false,
                Err(_) => buffers.contains_key(path),
            };
            !selects_files(path)
                && !self.listing.is_in_submodule(path)
                && self.listing.probe(path) == is_file.then_some(Kind::File)
        };

        let listing = if changed.iter().all(is_listed_as_before) {
            self.listing.clone()
        } else {
            scan(root, buffers, options)?
        };

        let is_changed = |path: &str| {
            let ancestors = path.match_indices('/').map(|(end, _)| &path[..end]);
            ancestors
                .chain(["", path])
                .any(|path| changed.contains(path))
        };

        let mut contents = self
            .contents
            .read()
            .unwrap_or_else(PoisonError::into_inner)
            .clone();

        // Nobody reports the changes to a file that Git has started to ignore.
        let is_rescanned = !Arc::ptr_eq(&listing, &self.listing);

        // The index and the attributes decide about sparse files and line endings.
        let affects_contents = changed.iter().any(|path| selects_files(path));
        let is_verbatim = |path: &str, bytes: &Option<Arc<[u8]>>| {
            let on_disk = root.join(path).metadata().map(|metadata| metadata.len());
            bytes.as_ref().is_some_and(|bytes| {
                on_disk.is_ok_and(|length| length == bytes.len() as u64) && !has_crlf(bytes)
            })
        };
        contents.retain(|path, bytes| {
            let may_differ = affects_contents && !is_verbatim(path, bytes);
            !is_changed(path) && !may_differ && (!is_rescanned || listing.probe(path).is_some())
        });

        Ok(Files {
            listing,
            buffers: buffers.clone(),
            contents: Arc::new(RwLock::new(contents)),
        })
    }

    /// Whether a read has failed because the clone lacks an object, which may since be fetched.
    pub fn lacks_objects(&self) -> bool {
        !self.listing.missing_objects().is_empty()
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

fn scan(
    root: &Path,
    buffers: &Buffers,
    options: &ReadOptions,
) -> Result<Arc<WorkingCopy>, OpenError> {
    WorkingCopy::open(root, buffers.keys().map(EcoString::as_str), options).map(Arc::new)
}

/// Whether a path can change which other files are listed, or how they are read.
fn selects_files(path: &str) -> bool {
    path.split('/').any(|name| {
        matches!(
            name,
            ".git" | ".gitignore" | ".gitattributes" | ".gitmodules"
        )
    })
}

impl Backend for Files {
    fn read(&self, path: &str) -> Result<Arc<[u8]>, Error> {
        let buffer = self.buffers.get(path);
        if let Some(buffer) = buffer.filter(|_| self.probe(path) == Some(Kind::File)) {
            return match buffer.len() as u64 {
                size if size > MAX_FILE => Err(Error::TooLarge(path.into(), size)),
                _ => Ok(self.listing.convert(path, buffer.clone())),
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

    fn git_object(&self, path: &str) -> Option<ObjectId> {
        if self.buffers.contains_key(path) {
            return None;
        }
        self.listing.git_object(path)
    }

    fn git_view(&self) -> Option<GitView<'_>> {
        self.listing.git_view()
    }
}
