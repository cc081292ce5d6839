//! The directory structure of a tree, in memory.

use std::collections::hash_map::Entry;

use ecow::EcoString;
use rustc_hash::FxHashMap;

use crate::{DirEntry, Error, Kind};

/// Sorted entries per directory. Serves `list` and `probe` without accessing storage.
#[derive(Clone, Debug, Default)]
pub(crate) struct Listing {
    dirs: FxHashMap<EcoString, Vec<DirEntry>>,
}

/// Splits a canonical path into its directory and file name.
pub(crate) fn split(path: &str) -> (&str, &str) {
    path.rsplit_once('/').unwrap_or(("", path))
}

impl Listing {
    /// Builds a listing of these files and their parent directories.
    pub(crate) fn from_files<'a>(files: impl IntoIterator<Item = &'a str>) -> Self {
        let mut listing = Listing::default();
        listing.add_dir("");
        for file in files {
            listing.add_file(file);
        }
        listing.finish();
        listing
    }

    /// Adds a directory and its ancestors.
    pub(crate) fn add_dir(&mut self, path: &str) {
        match self.dirs.entry(path.into()) {
            Entry::Occupied(_) => return,
            Entry::Vacant(vacant) => vacant.insert(Vec::new()),
        };
        if !path.is_empty() {
            self.add_name(path, true);
        }
    }

    /// Adds a file and its ancestors. Call at most once per file.
    pub(crate) fn add_file(&mut self, path: &str) {
        self.add_name(path, false);
    }

    fn add_name(&mut self, path: &str, directory: bool) {
        let (dir, name) = split(path);
        if !self.dirs.contains_key(dir) {
            self.add_dir(dir);
        }
        if let Some(names) = self.dirs.get_mut(dir) {
            names.push(DirEntry {
                name: name.into(),
                directory,
            });
        }
    }

    /// Sorts the entries; call it after adding all of them. A name that is both a file and a
    /// directory is listed as a file.
    pub(crate) fn finish(&mut self) {
        for names in self.dirs.values_mut() {
            names.sort_unstable();
            names.dedup_by(|a, b| a.name == b.name);
        }
    }

    /// Removes a file, or a directory with its contents.
    #[cfg(feature = "git")]
    pub(crate) fn remove(&mut self, path: &str) {
        let (dir, name) = split(path);
        if let Some(names) = self.dirs.get_mut(dir) {
            names.retain(|entry| entry.name != name);
        }
        let mut pending = vec![EcoString::from(path)];
        while let Some(dir) = pending.pop() {
            let entries = self.dirs.remove(&dir).into_iter().flatten();
            pending.extend(entries.map(|entry| crate::path::child(&dir, &entry.name)));
        }
    }

    /// Returns the paths of all files, in no particular order.
    #[cfg(feature = "git")]
    pub(crate) fn files(&self) -> Vec<EcoString> {
        let mut files = Vec::new();
        for (dir, entries) in &self.dirs {
            let names = entries.iter().filter(|entry| !entry.directory);
            files.extend(names.map(|entry| crate::path::child(dir, &entry.name)));
        }
        files
    }

    /// Returns the paths of all directories, in no particular order.
    #[cfg(feature = "git")]
    pub(crate) fn directories(&self) -> impl Iterator<Item = &EcoString> {
        self.dirs.keys()
    }

    /// Lists a directory.
    pub(crate) fn list(&self, path: &str) -> Result<Vec<DirEntry>, Error> {
        match self.dirs.get(path) {
            Some(names) => Ok(names.clone()),
            None => Err(self.missing_dir(path)),
        }
    }

    fn missing_dir(&self, path: &str) -> Error {
        match self.probe(path) {
            Some(Kind::File) => Error::NotDirectory(path.into()),
            _ => Error::NotFound(path.into()),
        }
    }

    /// Returns the type of an entry.
    pub(crate) fn probe(&self, path: &str) -> Option<Kind> {
        if self.dirs.contains_key(path) {
            return Some(Kind::Directory);
        }
        let (dir, name) = split(path);
        let names = self.dirs.get(dir)?;
        let at = names
            .binary_search_by(|entry| entry.name.as_str().cmp(name))
            .ok()?;
        names.get(at).filter(|e| !e.directory).map(|_| Kind::File)
    }

    /// Fails unless `path` is a file.
    pub(crate) fn check_file(&self, path: &str) -> Result<(), Error> {
        match self.probe(path) {
            Some(Kind::File) => Ok(()),
            Some(Kind::Directory) => Err(Error::IsDirectory(path.into())),
            None => Err(Error::NotFound(path.into())),
        }
    }
}
