//! Replaces files atomically, unless one has changed since it was checked.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use engine::internal::ChangedFile;
use engine::{Error, Project};

use crate::output;

/// Writes all changed files or none, because their fixes were proved together.
pub fn all(project: &Project, files: &[ChangedFile]) -> Result<(), Error> {
    let root = (project.resolve(".").canonicalize())
        .map_err(|error| Error::new("cannot read the repository").because(error))?;
    let failed = |file: &ChangedFile, error: io::Error| {
        Error::new(format!("cannot fix {}", file.path)).because(error)
    };
    let mut staged = Vec::new();
    let prepared = (files.iter())
        .try_for_each(|file| stage(&root, file, &mut staged).map_err(|error| failed(file, error)))
        .map_err(|error| error.help("no file was changed; run the command again"));
    let written = prepared.and_then(|()| {
        (files.iter().zip(&staged)).try_for_each(|(file, temporary)| {
            fs::rename(temporary, root.join(file.path.as_str()))
                .map_err(|error| failed(file, error))
        })
    });
    if written.is_err() {
        staged.iter().for_each(|it| drop(fs::remove_file(it)));
    }
    written
}

/// Writes the new contents beside a file, and adds their path to `staged`. `root` is canonical.
fn stage(root: &Path, file: &ChangedFile, staged: &mut Vec<PathBuf>) -> io::Result<()> {
    let path = root.join(file.path.as_str());
    if path.canonicalize()? != path {
        return Err(io::Error::other("its path contains a symbolic link"));
    }
    if *fs::read(&path)? != *file.old {
        return Err(io::Error::other("it changed while it was checked"));
    }
    let temporary = output::temporary_path(&path);
    // The repository could contain a link with this name.
    let mut new = File::create_new(&temporary)?;
    staged.push(temporary);
    new.set_permissions(path.metadata()?.permissions())?;
    new.write_all(&file.new)
}

#[cfg(test)]
mod tests {
    use engine::OpenOptions;

    use super::*;

    #[test]
    fn nothing_is_written_if_a_file_has_changed() {
        let repo = testkit::TempRepo::from_files(&[("a", "old"), ("b", "newer")]);
        let project = Project::open(&OpenOptions::directory(repo.path())).unwrap();
        let files = ["a", "b"].map(|path| ChangedFile {
            path: path.into(),
            old: b"old".as_slice().into(),
            new: b"fixed".as_slice().into(),
        });
        let error = all(&project, &files).unwrap_err().to_string();
        assert_eq!(error, "cannot fix b: it changed while it was checked");
        assert_eq!([repo.read("a"), repo.read("b")], ["old", "newer"]);
        assert_eq!(fs::read_dir(repo.path()).unwrap().count(), 2);

        all(&project, &files[..1]).unwrap();
        assert_eq!(repo.read("a"), "fixed");
    }
}
