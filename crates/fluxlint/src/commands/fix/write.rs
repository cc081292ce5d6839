//! Replaces files atomically, unless they have changed since they were checked.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;

use engine::internal::{ChangedFile, Fixed};
use engine::{Error, Project};

use crate::output;

/// Writes the changed files. A fix whose file is skipped becomes a refused one.
pub fn all(project: &Project, fixed: &mut Fixed) -> Result<(), Error> {
    let root = super::root(project)?;
    let obstacles = (fixed.files.iter())
        .filter_map(|file| Some((file.path.clone(), require_writable(&root, file).err()?)));
    let mut skipped: BTreeMap<_, _> = obstacles
        .map(|(path, error)| (path.clone(), format!("cannot write {path}: {error}")))
        .collect();
    // A fix in several files is written completely or not at all.
    let applied = || fixed.decisions.iter().filter(|it| it.refusal.is_none());
    while let Some((path, reason)) = applied().find_map(|decision| {
        let reason = decision.files.iter().find_map(|path| skipped.get(path))?;
        let other = decision
            .files
            .iter()
            .find(|it| !skipped.contains_key(*it))?;
        Some((other.clone(), reason.clone()))
    }) {
        skipped.insert(path, reason);
    }
    for file in &fixed.files {
        if !skipped.contains_key(&file.path)
            && let Err(error) = replace(&root, file)
        {
            skipped.insert(
                file.path.clone(),
                format!("cannot write {}: {error}", file.path),
            );
        }
    }
    fixed.files.retain(|file| !skipped.contains_key(&file.path));
    for decision in fixed.decisions.iter_mut().filter(|it| it.refusal.is_none()) {
        decision.refusal = decision
            .files
            .iter()
            .find_map(|it| skipped.get(it))
            .cloned();
    }
    Ok(())
}

/// Returns the permissions of a file that may be replaced. `root` is canonical.
fn require_writable(root: &Path, file: &ChangedFile) -> io::Result<fs::Permissions> {
    let path = root.join(file.path.as_str());
    if path.canonicalize()? != path {
        return Err(io::Error::other("its path contains a symbolic link"));
    }
    let permissions = path.metadata()?.permissions();
    if permissions.readonly() {
        return Err(io::Error::other("it is read-only"));
    }
    match *fs::read(&path)? == *file.old {
        true => Ok(permissions),
        false => Err(io::Error::other("it changed while it was checked")),
    }
}

fn replace(root: &Path, file: &ChangedFile) -> io::Result<()> {
    let path = root.join(file.path.as_str());
    let temporary = output::temporary_path(&path);
    // The repository could contain a link with this name.
    let mut new = File::create_new(&temporary)?;
    let written = require_writable(root, file).and_then(|permissions| {
        new.set_permissions(permissions)?;
        new.write_all(&file.new)?;
        fs::rename(&temporary, &path)
    });
    if written.is_err() {
        let _ = fs::remove_file(&temporary);
    }
    written
}

#[cfg(test)]
mod tests {
    use engine::OpenOptions;
    use engine::internal::Decision;

    use super::*;

    #[test]
    fn a_changed_file_is_skipped_with_the_rest_of_its_fix() {
        let repo = testkit::TempRepo::from_files(&[("a", "newer"), ("b", "old"), ("c", "old")]);
        let project = Project::open(&OpenOptions::directory(repo.path())).unwrap();
        let decision = |files: &[&str]| Decision {
            rule: "FL-G002",
            title: "edit".into(),
            is_safe: false,
            location: None,
            files: files.iter().map(|file| (*file).into()).collect(),
            refusal: None,
        };
        let files = ["a", "b", "c"].map(|path| ChangedFile {
            path: path.into(),
            old: b"old".as_slice().into(),
            new: b"fixed".as_slice().into(),
        });
        let mut fixed = Fixed {
            files: files.into(),
            decisions: vec![decision(&["b", "a"]), decision(&["c"])],
            skipped_unsafe: 0,
            is_complete: true,
        };
        all(&project, &mut fixed).unwrap();
        let contents = ["a", "b", "c"].map(|it| fs::read_to_string(repo.path().join(it)).unwrap());
        assert_eq!(contents, ["newer", "old", "fixed"]);
        let reason = "cannot write a: it changed while it was checked";
        assert_eq!(fixed.decisions[0].refusal.as_deref(), Some(reason));
        assert_eq!((&fixed.decisions[1].refusal, fixed.files.len()), (&None, 1));
    }
}
