//! Finds and opens the clones of submodules. It never leaves the superproject.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use ecow::{EcoString, eco_format};
use gix::ObjectId;
use gix::bstr::ByteSlice;

use crate::commit::open_commit;
use crate::entries::is_name;
use crate::objects::{Objects, OpenError};
use crate::repository::default_branch;
use crate::submodules::{Submodule, Unread};
use crate::versioned::{self, MissingObjects};
use crate::working_copy::{ReadOptions, WorkingCopy};
use crate::{GitRepository, RevisionError, Tree, normalize};

/// The file that declares submodules.
pub(crate) const FILE: &str = ".gitmodules";

/// The maximum number of declarations, as for the submodules of remote sources.
const MAX_DECLARED: usize = 500;

/// The name of each declared submodule, by its path.
pub(crate) struct Modules(BTreeMap<EcoString, EcoString>);

impl Modules {
    /// Parses `.gitmodules`. Skips invalid declarations.
    pub fn parse(bytes: &[u8]) -> Self {
        let metadata = gix::config::file::Metadata::api();
        let file = gix::config::File::from_bytes_no_includes(bytes, metadata, Default::default());
        let sections = file
            .iter()
            .filter_map(|file| file.sections_by_name("submodule"));
        let declarations = sections.flatten().filter_map(|section| {
            let name = EcoString::from(section.header().subsection_name()?.to_str().ok()?);
            let path = normalize(section.value("path")?.to_str().ok()?).ok()?;
            // The name is a path below the Git directory.
            (name.split('/').all(is_name) && path.split('/').all(is_name)).then_some((name, path))
        });
        let by_name = BTreeMap::from_iter(declarations.take(MAX_DECLARED));
        Modules(
            by_name
                .into_iter()
                .map(|(name, path)| (path, name))
                .collect(),
        )
    }

    /// Adds the declared submodules without a recorded commit whose path `is_vacant`, as in
    /// an archive of a repository.
    pub fn add_unrecorded(&self, found: &mut Vec<Submodule>, is_vacant: impl Fn(&str) -> bool) {
        for path in self.0.keys() {
            if is_vacant(path) && !found.iter().any(|known| known.contains(path)) {
                found.push(Submodule {
                    path: path.clone(),
                    commit: None,
                    files: Err(Unread::NotCheckedOut),
                });
            }
        }
    }

    /// Opens a commit of the submodule at `path` in the repository of `parent`.
    pub fn at_commit(&self, parent: &Objects, path: &EcoString, commit: ObjectId) -> Submodule {
        let files = || {
            let directory = match working_tree(&parent.repository, path)? {
                Some(directory) => directory,
                None => self.stored(parent, path).ok_or(Unread::NotCheckedOut)?,
            };
            let repository = open(&directory)?;
            let commit = open_commit(&repository, &commit.to_string(), parent.fetch.clone());
            commit.map(Tree::new).map_err(unread)
        };
        Submodule {
            path: path.clone(),
            commit: Some(eco_format!("{commit}")),
            files: files(),
        }
    }

    /// Opens the working tree of a submodule, or else the commit that the index has `recorded`.
    pub fn checked_out(
        &self,
        parent: &Objects,
        path: &EcoString,
        recorded: ObjectId,
        options: &ReadOptions,
    ) -> Submodule {
        let Ok(Some(directory)) = working_tree(&parent.repository, path) else {
            return self.at_commit(parent, path, recorded);
        };

        let current = || {
            let repository = open(&directory)?;
            let head = repository
                .resolve("HEAD")
                .map_err(|_| Unread::NotCheckedOut)?
                .0;
            if head != recorded && is_stale(&parent.repository, path, &repository, [head, recorded])
            {
                return Err(Unread::Stale);
            }
            let files = WorkingCopy::open(&directory, [], options).map_err(unread)?;
            Ok((eco_format!("{head}"), Tree::new(files)))
        };

        let current = current();
        Submodule {
            path: path.clone(),
            commit: current.as_ref().ok().map(|(head, _)| head.clone()),
            files: current.map(|(_, files)| files),
        }
    }

    /// Returns the Git directory that the superproject keeps for a submodule.
    fn stored(&self, parent: &Objects, path: &str) -> Option<PathBuf> {
        let name = self.0.get(path)?;
        module_directories(&parent.repository).find_map(|modules| {
            let directory = modules.join(name.as_str()).canonicalize().ok()?;
            (directory.starts_with(&modules) && directory.join("HEAD").is_file())
                .then_some(directory)
        })
    }
}

/// Whether a submodule is at `head` because it was not updated, and not because the user has moved
/// it from the `recorded` commit. Reading it would then undo the change under review.
fn is_stale(
    parent: &GitRepository,
    path: &str,
    submodule: &GitRepository,
    [head, recorded]: [ObjectId; 2],
) -> bool {
    let head_hash = head.to_string();
    let base = submodule.merge_base(&head_hash, &recorded.to_string());
    if base.ok().flatten().is_none_or(|base| base == head_hash) {
        return true;
    }

    // A newer commit is left over if the change rolls the submodule back.
    let local = parent.local();
    let commit_in = |revision: &str| {
        let tree = local.find_tree(parent.resolve(revision).ok()?.1).ok()?;
        Some(tree.lookup_entry_by_path(path).ok()??.object_id())
    };

    let branch = default_branch(parent);
    let mut earlier = ["HEAD", "HEAD~1", "HEAD@{1}"]
        .into_iter()
        .chain(branch.as_deref());
    earlier.any(|revision| commit_in(revision) == Some(head))
}

/// Returns the directories that contain the Git directories of a repository's submodules.
fn module_directories(repository: &GitRepository) -> impl Iterator<Item = PathBuf> + use<> {
    let local = repository.local();
    let own = [local.git_dir(), local.common_dir()].map(|directory| directory.join("modules"));
    own.into_iter().filter_map(|path| path.canonicalize().ok())
}

/// Returns the directory of a submodule, if it is checked out.
fn working_tree(parent: &GitRepository, path: &str) -> Result<Option<PathBuf>, Unread> {
    let directory = parent.directory().join(path);
    let Ok(metadata) = directory.join(".git").symlink_metadata() else {
        return Ok(None);
    };

    // The paths differ only if a symlink was traversed.
    if directory.canonicalize().ok().as_ref() != Some(&directory) || metadata.is_symlink() {
        return Err(Unread::Elsewhere);
    }

    if metadata.is_file() {
        let target = crate::worktree::git_dir(&directory).ok().flatten();
        let Some(target) = target.and_then(|target| target.canonicalize().ok()) else {
            return Ok(None);
        };
        if !module_directories(parent).any(|modules| target.starts_with(modules)) {
            return Err(Unread::Elsewhere);
        }
    }

    Ok(Some(directory))
}

fn open(directory: &Path) -> Result<GitRepository, Unread> {
    GitRepository::open(directory).map_err(|_| Unread::NotCheckedOut)
}

fn unread(error: OpenError) -> Unread {
    Unread::Other(match error {
        OpenError::Revision(RevisionError::Unknown(_) | RevisionError::Shallow(_)) => {
            return Unread::CommitMissing;
        }
        OpenError::Revision(error) => eco_format!("{error}"),
        OpenError::Files(error) => eco_format!("{error}"),
        OpenError::Missing(missing) => {
            let command = missing.command.unwrap_or_else(|| "git fsck".into());
            eco_format!("its clone lacks objects; run `{command}`")
        }
    })
}

/// Returns the failures to get objects of submodules, by their paths in the superproject.
pub(crate) fn missing_objects<'a>(
    submodules: impl Iterator<Item = &'a Submodule>,
) -> Vec<MissingObjects> {
    let mut all = Vec::new();
    for submodule in submodules {
        for missing in submodule.files.iter().flat_map(versioned::missing_objects) {
            let path = crate::path::child(&submodule.path, &missing.path);
            all.push(MissingObjects { path, ..missing });
        }
    }
    all
}
