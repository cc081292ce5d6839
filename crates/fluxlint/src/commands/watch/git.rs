//! The files of Git that decide which files are checked, and against which base.

use std::fs;
use std::path::{Path, PathBuf};

/// The file that exists while Git updates the working tree.
pub const INDEX_LOCK: &str = "index.lock";

/// The entries of a Git directory that matter. `refs` and `reftable` are directories.
const ENTRIES: [&str; 7] = [
    "HEAD",
    "index",
    INDEX_LOCK,
    "info",
    "packed-refs",
    "refs",
    "reftable",
];

/// The Git directory of a working tree, and the one that it shares with linked working trees.
pub struct GitDirectories(Vec<PathBuf>);

impl GitDirectories {
    /// Finds the directories of the repository that contains `root`, if there is one.
    pub fn around(root: &Path) -> Self {
        let own = root.ancestors().find_map(|directory| {
            let dot = directory.join(".git");
            match fs::read_to_string(&dot) {
                Ok(text) => Some(directory.join(text.strip_prefix("gitdir:")?.trim())),
                Err(_) => dot.is_dir().then_some(dot),
            }
        });
        let common = own.as_ref().and_then(|own| {
            let text = fs::read_to_string(own.join("commondir")).ok()?;
            Some(own.join(text.trim_end()))
        });
        let all = own.into_iter().chain(common);
        GitDirectories(all.filter_map(|path| path.canonicalize().ok()).collect())
    }

    /// Whether a path is in one of the directories.
    pub fn contains(&self, path: &Path) -> bool {
        self.0.iter().any(|directory| path.starts_with(directory))
    }

    /// Whether a path in the directories can change the tracked files or a reference.
    pub fn matters(&self, path: &Path) -> bool {
        let mut relative = self.0.iter().filter_map(|git| path.strip_prefix(git).ok());
        relative.any(|path| ENTRIES.iter().any(|entry| path.starts_with(entry)))
    }

    /// Returns the directories to watch.
    pub fn to_watch(&self, with_references: bool) -> Vec<PathBuf> {
        let below = |name: &'static str| self.0.iter().map(move |git| git.join(name));
        let mut found: Vec<_> = self.0.iter().cloned().chain(below("info")).collect();
        let mut pending: Vec<_> = below("refs").chain(below("reftable")).collect();
        while with_references && let Some(directory) = pending.pop() {
            let entries = fs::read_dir(&directory).into_iter().flatten().flatten();
            let children =
                entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()));
            pending.extend(children.map(|entry| entry.path()));
            found.push(directory);
        }
        found.retain(|directory| directory.is_dir());
        found
    }
}
