//! Reads a commit instead of the working tree.

use std::path::Path;

use vfs::internal::{Fetch, MissingObjects, OpenError, open_commit};
use vfs::{GitRepository, RevisionError, Tree};

use crate::Error;
use crate::project::checkout::Checkout;
use crate::project::config_file::ConfigFile;

/// Returns the files of a commit below `root`, which is a Git repository or a directory in one.
pub fn tree(root: &Path, revision: &str, fetch: Option<Fetch>) -> Result<(Tree, Checkout), Error> {
    let repository =
        GitRepository::around(root).map_err(|error| unreadable(root, revision, error))?;
    let checkout = open(&repository, root, revision, fetch)?;
    let tree = checkout.project_tree().map_err(|error| {
        Error::new(format!(
            "no directory `{}` in `{revision}`",
            repository.prefix()
        ))
        .because(error)
        .help("pass a directory that exists in that commit with --repo")
    })?;
    Ok((tree, checkout))
}

fn open(
    repository: &GitRepository,
    root: &Path,
    revision: &str,
    fetch: Option<Fetch>,
) -> Result<Checkout, Error> {
    let checkout = open_commit(repository, revision, fetch)
        .and_then(|commit| Ok(Checkout::of_commit(commit, root, repository.prefix())?));
    checkout.map_err(|error| match error {
        OpenError::Revision(error) => unreadable(root, revision, error),
        OpenError::Files(error) => unreadable(root, revision, RevisionError::Broken(error)),
        OpenError::Missing(missing) => incomplete(root, Some(revision), missing),
    })
}

/// Describes the objects that a clone lacks for a revision, or for its sparse working tree.
pub(crate) fn incomplete(root: &Path, revision: Option<&str>, missing: MissingObjects) -> Error {
    let root = root.display();
    let error = Error::new(match revision {
        Some(revision) => format!("cannot read the commit `{revision}` of {root}"),
        None => format!("cannot read the files that are not checked out in {root}"),
    });
    let what = match missing.path.as_str() {
        "" => "its top directory",
        path => path,
    };

    let Some(command) = missing.command else {
        return error
            .because(format!("the Git object of {what} is missing or corrupt"))
            .help("run `git fsck` to find missing or corrupt objects");
    };

    let error = error.because(format!("this is a partial clone, which lacks {what}"));
    match missing.cause {
        Some(cause) => error
            .because(format!("`git fetch` failed: {cause}"))
            .help(format!(
                "clone without `--filter`, or fetch the files with `{command}`"
            )),
        None => error.help(format!("fetch the files with `{command}`")),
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

/// A commit, which need not have the project's directory.
pub(super) struct Stored {
    pub hash: String,
    /// The files of the project.
    pub tree: Tree,
    pub checkout: Checkout,
}

impl Stored {
    fn new(hash: String, checkout: Checkout) -> Self {
        let tree = checkout.project_tree().unwrap_or_else(|_| empty_tree());
        Stored {
            hash,
            tree,
            checkout,
        }
    }

    /// Returns its configuration, if it has a readable one.
    pub fn config_file(&self) -> Option<ConfigFile> {
        ConfigFile::find(&self.checkout).ok()?.0
    }
}

/// Opens a commit by its hash.
pub(super) fn stored(root: &Path, hash: &str, fetch: Option<Fetch>) -> Result<Stored, Error> {
    let repository = GitRepository::around(root).map_err(|error| unreadable(root, hash, error))?;
    let checkout = open(&repository, root, hash, fetch)?;
    Ok(Stored::new(hash.into(), checkout))
}

/// Opens the merge base of two revisions.
pub(super) fn merge_base(
    root: &Path,
    base: &str,
    head: &str,
    fetch: Option<Fetch>,
) -> Result<Stored, Error> {
    let repository = GitRepository::around(root).map_err(|error| unreadable(root, base, error))?;
    let is_shallow = repository.is_shallow();
    let hash = repository
        .merge_base(base, head)
        .map_err(|error| match error {
            RevisionError::Unknown(_) | RevisionError::Shallow(_) => {
                unreadable(root, base, error).help(fetch_help(base, is_shallow))
            }
            _ => unreadable(root, base, error),
        })?;

    let hash = hash.ok_or_else(|| {
        Error::new(format!(
            "`{base}` and `{head}` have no common ancestor in {}",
            root.display()
        ))
        .help(if is_shallow {
            fetch_help(base, true)
        } else {
            "pass the branch that this change will be merged into".to_owned()
        })
    })?;

    let checkout = open(&repository, root, &hash, fetch)?;
    Ok(Stored::new(hash, checkout))
}

pub(crate) fn empty_tree() -> Tree {
    Tree::new(vfs::Memory::default())
}

/// Suggests the `git fetch` command that makes a revision and its history available.
fn fetch_help(revision: &str, is_shallow: bool) -> String {
    let name = revision.split(['~', '^', '@']).next().unwrap_or_default();
    let is_plain = name.starts_with(char::is_alphanumeric)
        && name
            .chars()
            .all(|c| c.is_alphanumeric() || "/._-+".contains(c));

    let is_hash = name.len() >= 7 && name.chars().all(|c| c.is_ascii_hexdigit());
    let arguments = match name.trim_start_matches("refs/remotes/").split_once('/') {
        _ if !is_plain || name == "HEAD" || is_hash && name.len() < 40 => "origin".to_owned(),
        _ if is_hash => format!("origin {name}"),
        // A single-branch clone creates no remote-tracking branch without a refspec.
        Some((remote @ ("origin" | "upstream"), branch)) => {
            format!("{remote} {branch}:refs/remotes/{remote}/{branch}")
        }
        _ => format!("origin {name}:{name}"),
    };

    if is_shallow {
        format!("this is a shallow clone; run `git fetch --unshallow {arguments}`")
    } else {
        format!("check the name, or run `git fetch {arguments}`")
    }
}
