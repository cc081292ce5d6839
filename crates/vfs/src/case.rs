//! File systems that ignore case, as on macOS.
//!
//! Flux builds on Linux, where a path in the wrong case does not exist. The operating system must
//! therefore not decide whether a name matches.

use std::ffi::{OsStr, OsString};
use std::fs;
use std::path::{Component, Path, PathBuf};

/// Whether the entry at `path` can also be opened with its name in the opposite case.
pub(crate) fn is_ignored_at(path: &Path) -> bool {
    let Some(name) = path.file_name().and_then(OsStr::to_str) else {
        return false;
    };
    let mut other = name.to_uppercase();
    if other == name {
        other = name.to_lowercase();
    }
    other != name && path.with_file_name(other).symlink_metadata().is_ok()
}

/// Returns `path` below `root` with the case that each of its directories stores.
pub fn stored_path(root: &Path, path: &Path) -> PathBuf {
    let mut stored = root.to_path_buf();
    for component in path.components() {
        stored.push(component);
        // This test spares other file systems the listing.
        if matches!(component, Component::Normal(_))
            && is_ignored_at(&stored)
            && let Some(name) = stored_name(&stored)
        {
            stored.set_file_name(name);
        }
    }
    stored
}

/// Returns the name that the directory lists for `path`, if it differs in case.
fn stored_name(path: &Path) -> Option<OsString> {
    let wanted = path.file_name()?.to_str()?;
    let folded = wanted.to_lowercase();
    let mut found = None;
    for entry in fs::read_dir(path.parent()?).ok()?.flatten() {
        let name = entry.file_name();
        if name == wanted {
            return None;
        }
        if name.to_str().is_some_and(|it| it.to_lowercase() == folded) {
            found = Some(name);
        }
    }
    found
}
