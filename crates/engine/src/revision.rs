//! Reads a commit instead of the working tree.

use std::path::Path;

use vfs::{GitRepository, RevisionError, Subtree, Tree};

use crate::Error;

/// Returns the files of a commit below `root`, which is a Git repository or a directory in one.
pub fn tree(root: &Path, revision: &str) -> Result<Tree, Error> {
    let to_error = |error| unreadable(root, revision, error);
    let repository = GitRepository::around(root).map_err(to_error)?;
    let commit = Tree::new(repository.commit(revision).map_err(to_error)?);
    match repository.prefix() {
        "" => Ok(commit),
        directory => match Subtree::new(commit, directory) {
            Ok(tree) => Ok(Tree::new(tree)),
            Err(error) => Err(
                Error::new(format!("no directory `{directory}` in `{revision}`"))
                    .because(error)
                    .help("pass a directory that exists in that commit with --repo"),
            ),
        },
    }
}

fn unreadable(root: &Path, revision: &str, error: RevisionError) -> Error {
    let root = root.display();
    let (message, help) = match error {
        RevisionError::NoRepository(_) => (
            format!("cannot read `{revision}`: no git repository in {root}"),
            "pass the repository with --repo",
        ),
        RevisionError::Shallow(_) => (
            format!("unknown revision `{revision}` in {root}"),
            "this is a shallow clone; run `git fetch --unshallow`",
        ),
        RevisionError::Broken(_) => (
            format!("cannot read the commit `{revision}` of {root}"),
            "run `git fsck` to find missing or corrupt objects",
        ),
        _ => (
            format!("unknown revision `{revision}` in {root}"),
            "pass a branch, a tag, a hash or an expression such as HEAD~2; \
             check it with `git rev-parse`",
        ),
    };
    Error::new(message).because(error).help(help)
}
