//! Writes a build to a directory, without touching files that no build wrote.

use std::collections::BTreeSet;
use std::fs;
use std::io::{Error, ErrorKind, Result};
use std::path::{Component, Path};

use crate::File;

/// The list of the files that the last build wrote.
const INVENTORY: &str = ".fluxlint-build";
const HEADER: &str = "# Files written by `fluxlint build`, format 1";

/// Writes `files` below `root`, and removes the other files of the previous build.
///
/// # Errors
///
/// Fails before any change if a foreign file or a symbolic link is in the way, or if the disk is
/// full. The next call completes an interrupted one.
pub fn write_directory(root: &Path, files: &[File]) -> Result<()> {
    let previous = read_inventory(root)?;
    let current: BTreeSet<String> = files.iter().map(|file| file.path.clone()).collect();
    for path in previous.union(&current) {
        if check_path(root, path)? && !previous.contains(path) {
            return Err(Error::other(format!(
                "`{path}` exists, and `fluxlint build` did not write it"
            )));
        }
    }
    // Ownership is recorded first, so that an interruption leaves no unlisted file.
    let mut writes = vec![(INVENTORY, inventory(previous.union(&current)))];
    for file in files {
        let text = file.text();
        if !fs::read(root.join(&file.path)).is_ok_and(|old| old == text.as_bytes()) {
            writes.push((&file.path, text));
        }
    }
    fs::create_dir_all(root)?;
    let staging = tempfile::Builder::new()
        .prefix(INVENTORY)
        .tempdir_in(root)?;
    let staged = |index: usize| staging.path().join(index.to_string());
    for (index, (_, text)) in writes.iter().enumerate() {
        fs::write(staged(index), text)?;
    }
    fs::write(staged(writes.len()), inventory(current.iter()))?;
    for (index, (path, _)) in writes.iter().enumerate() {
        let target = root.join(path);
        fs::create_dir_all(target.parent().unwrap_or(root))?;
        fs::rename(staged(index), target)?;
    }
    previous
        .difference(&current)
        .try_for_each(|path| remove(root, path))?;
    fs::rename(staged(writes.len()), root.join(INVENTORY))
}

fn inventory<'a>(paths: impl Iterator<Item = &'a String>) -> String {
    paths.fold(format!("{HEADER}\n"), |text, path| text + path + "\n")
}

fn read_inventory(root: &Path) -> Result<BTreeSet<String>> {
    if !check_path(root, INVENTORY)? {
        return Ok(BTreeSet::new());
    }
    let text = fs::read_to_string(root.join(INVENTORY))?;
    let mut lines = text
        .trim_start_matches('\u{feff}')
        .lines()
        .filter(|line| !line.is_empty());
    if lines.next() != Some(HEADER) {
        return Err(Error::other(format!("`{INVENTORY}` has an unknown format")));
    }
    Ok(lines.map(String::from).collect())
}

/// Checks that a path can only be a regular file inside `root`. Returns whether it exists.
fn check_path(root: &Path, path: &str) -> Result<bool> {
    let invalid = || {
        Error::other(format!(
            "`{path}` is not a regular file inside the directory"
        ))
    };
    let parts = Path::new(path).components();
    if !parts
        .clone()
        .all(|part| matches!(part, Component::Normal(name) if name != ".git"))
    {
        return Err(invalid());
    }
    let mut full = root.to_path_buf();
    for part in parts {
        full.push(part);
        match full.symlink_metadata() {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(false),
            Err(error) => return Err(error),
            Ok(metadata) if metadata.is_symlink() => return Err(invalid()),
            Ok(_) => {}
        }
    }
    full.is_file().then_some(true).ok_or_else(invalid)
}

/// Removes a file, and the directories that become empty.
fn remove(root: &Path, path: &str) -> Result<()> {
    if let Err(error) = fs::remove_file(root.join(path))
        && error.kind() != ErrorKind::NotFound
    {
        return Err(error);
    }
    for parent in Path::new(path).ancestors().skip(1) {
        if parent.as_os_str().is_empty() || fs::remove_dir(root.join(parent)).is_err() {
            break;
        }
    }
    Ok(())
}
