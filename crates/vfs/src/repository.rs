//! Resolves Git revisions to file trees.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use ecow::{EcoString, eco_format};
use gix::bstr::ByteSlice;
use gix::{ObjectId, ThreadSafeRepository};

use crate::objects::OpenError;
use crate::{Commit, Error};

/// A Git repository on disk, bare or with a working tree. User and system configuration is
/// ignored.
#[derive(Clone)]
pub struct GitRepository {
    shared: Arc<ThreadSafeRepository>,
    /// The canonical root of the working tree, or Git directory, that was opened.
    directory: PathBuf,
    /// The requested directory, relative to the root of the working tree.
    prefix: EcoString,
}

/// A failure to resolve a revision to a commit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RevisionError {
    /// The repository is missing or cannot be opened. Contains the cause.
    NoRepository(EcoString),
    /// The revision does not exist. Contains the cause.
    Unknown(EcoString),
    /// The revision was not found, possibly because the clone is shallow.
    Shallow(EcoString),
    /// The revision is a blob, a tree or a range of commits.
    NoCommit(EcoString),
    /// The commit cannot be read.
    Broken(Error),
}

impl std::fmt::Display for RevisionError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            RevisionError::NoRepository(cause) | RevisionError::Unknown(cause) => {
                f.write_str(cause)
            }
            RevisionError::Shallow(cause) => {
                write!(f, "{cause}; the history is incomplete (a shallow clone)")
            }
            RevisionError::NoCommit(what) => write!(f, "the revision is {what}, not a commit"),
            RevisionError::Broken(error) => write!(f, "the commit cannot be read: {error}"),
        }
    }
}

impl std::error::Error for RevisionError {}

impl GitRepository {
    /// Opens the root of a working tree, or a Git directory.
    pub fn open(dir: &Path) -> Result<Self, RevisionError> {
        let options = gix::open::Options::isolated();
        let shared = options.open(dir).map_err(no_repository)?;
        Ok(GitRepository {
            shared: Arc::new(shared),
            directory: dir.canonicalize().map_err(no_repository)?,
            prefix: EcoString::new(),
        })
    }

    /// Opens the repository that contains `dir`.
    pub fn around(dir: &Path) -> Result<Self, RevisionError> {
        let dir = dir.canonicalize().map_err(no_repository)?;
        let mut cause = None;
        for above in dir.ancestors() {
            match GitRepository::open(above) {
                Ok(found) => return Ok(found.with_prefix(below(above, &dir)?)),
                Err(error) => cause = cause.or(Some(error)),
            }
        }
        Err(cause.unwrap_or_else(|| no_repository("no directory")))
    }

    pub(crate) fn with_prefix(self, prefix: EcoString) -> Self {
        GitRepository { prefix, ..self }
    }

    pub(crate) fn directory(&self) -> &Path {
        &self.directory
    }

    pub(crate) fn local(&self) -> gix::Repository {
        self.shared.to_thread_local()
    }

    /// Returns the directory passed to [`GitRepository::around`], relative to the repository
    /// root.
    pub fn prefix(&self) -> &str {
        &self.prefix
    }

    /// Returns the fetch URLs of all remotes.
    pub fn remotes(&self) -> Vec<EcoString> {
        let repository = self.shared.to_thread_local();
        let names = repository.remote_names();
        let remotes = names
            .iter()
            .filter_map(|name| repository.find_remote(name.as_bstr()).ok());
        let address = |remote: gix::Remote<'_>| {
            let url = remote.url(gix::remote::Direction::Fetch)?;
            Some(eco_format!("{}", url.to_bstring()))
        };
        remotes.filter_map(address).collect()
    }

    /// Returns the files of a commit. `revision` uses `git rev-parse` syntax: a branch, a tag,
    /// a full or abbreviated hash, `HEAD~2` and so on.
    pub fn commit(&self, revision: &str) -> Result<Commit, RevisionError> {
        Commit::new(self, revision, None).map_err(|error| match error {
            OpenError::Revision(error) => error,
            OpenError::Files(error) => RevisionError::Broken(error),
            OpenError::Missing(missing) => {
                let message = "its git object is not in the repository";
                RevisionError::Broken(Error::Io(missing.path, message.into()))
            }
        })
    }

    /// Returns the hash of the tree object that a commit has at [`GitRepository::prefix`].
    pub fn tree_id(&self, commit: &Commit) -> Option<String> {
        let repository = self.shared.to_thread_local();
        let spec = format!("{}:{}", commit.id(), self.prefix);
        let id = repository.rev_parse(spec.as_str()).ok()?.single()?;
        Some(id.to_string())
    }

    /// Returns the hash of the best common ancestor of two revisions, if the clone has one.
    pub fn merge_base(&self, first: &str, second: &str) -> Result<Option<String>, RevisionError> {
        let (first, second) = (self.resolve(first)?.0, self.resolve(second)?.0);
        let repository = self.shared.to_thread_local();
        match repository.merge_base(first, second) {
            Ok(base) => Ok(base.map(|id| id.to_string())),
            Err(_) if self.is_shallow() => Ok(None),
            Err(error) => Err(RevisionError::Unknown(eco_format!("{error}"))),
        }
    }

    /// Whether the clone lacks older history.
    pub fn is_shallow(&self) -> bool {
        self.shared.to_thread_local().is_shallow().unwrap_or(false)
    }

    /// Returns the commit of a revision, and its tree.
    pub(crate) fn resolve(&self, revision: &str) -> Result<(ObjectId, ObjectId), RevisionError> {
        let repository = self.shared.to_thread_local();
        let unknown = |error: gix::Error| {
            let cause = eco_format!("{error}");
            match repository.is_shallow() {
                Ok(true) => RevisionError::Shallow(cause),
                _ => RevisionError::Unknown(cause),
            }
        };

        let spec = repository.rev_parse(revision).map_err(unknown)?;
        let Some(id) = spec.single() else {
            return Err(RevisionError::NoCommit("a range of commits".into()));
        };

        let object = id.object().map_err(unknown)?;
        let commit = object.peel_tags_to_end().map_err(unknown)?;
        let commit = match commit.kind {
            gix::object::Kind::Commit => commit.into_commit(),
            other => return Err(RevisionError::NoCommit(eco_format!("a {other}"))),
        };
        let tree = commit.tree_id().map_err(unknown)?;
        Ok((commit.id, tree.detach()))
    }
}

/// Returns the default branch of a remote, or else the first existing of `main` and `master`.
/// `upstream` is the conventional name of the remote that a fork's changes are merged into.
pub fn default_branch(repository: &GitRepository) -> Option<String> {
    let local = repository.shared.to_thread_local();
    let mut remotes = Vec::from_iter(local.remote_names().iter().map(ToString::to_string));
    remotes.push("origin".into());
    remotes.sort_by_key(|name| (name != "upstream", name != "origin"));

    let remote = remotes.iter().flat_map(|remote| {
        ["HEAD", "main", "master"].map(|name| format!("refs/remotes/{remote}/{name}"))
    });
    let mut names = remote.chain(["refs/heads/main".into(), "refs/heads/master".into()]);
    names.find_map(|name| {
        let reference = local.find_reference(name.as_str()).ok()?;
        let target = reference.target();
        let name = target.try_name().unwrap_or(reference.name());
        let name = name.shorten().to_string();
        repository.resolve(&name).is_ok().then_some(name)
    })
}

/// Returns the name that the default branch has in the repository that is pushed to.
pub fn default_branch_name(repository: &GitRepository) -> Option<String> {
    let local = repository.local();
    let target = |name: &str, prefix: &str| {
        let reference = local.find_reference(name).ok()?;
        let target = reference.target();
        let branch = target.try_name()?.as_bstr().to_str().ok()?;
        branch.strip_prefix(prefix).map(str::to_owned)
    };

    let conventional = || {
        let branch = default_branch(repository)?;
        Some(
            branch
                .split_once('/')
                .map_or(&*branch, |(_, name)| name)
                .to_owned(),
        )
    };
    target("refs/remotes/origin/HEAD", "refs/remotes/origin/")
        .or_else(conventional)
        .or_else(|| target("HEAD", "refs/heads/"))
}

/// Returns the hash of the commit that a revision names.
pub fn commit_id(repository: &GitRepository, revision: &str) -> Option<String> {
    Some(repository.resolve(revision).ok()?.0.to_string())
}

/// Returns the hashes of all best common ancestors of two revisions that the clone has.
pub fn merge_bases(repository: &GitRepository, first: &str, second: &str) -> Vec<String> {
    let (Ok(first), Ok(second)) = (repository.resolve(first), repository.resolve(second)) else {
        return Vec::new();
    };
    let local = repository.local();
    let bases = local.merge_bases_many(first.0, &[second.0]);
    bases.iter().flatten().map(ToString::to_string).collect()
}

/// Returns the number of commits that `head` has and `base` lacks.
pub fn count_commits(repository: &GitRepository, base: &str, head: &str) -> Option<usize> {
    let (base, _) = repository.resolve(base).ok()?;
    let (head, _) = repository.resolve(head).ok()?;
    let local = repository.local();
    let commits = local.rev_walk([head]).with_hidden([base]).all().ok()?;
    Some(commits.map_while(Result::ok).count())
}

/// A commit with its message.
#[derive(Clone, PartialEq, Eq)]
pub struct CommitMessage {
    /// The full hash.
    pub id: String,
    /// The subject and the body.
    pub message: String,
}

/// Returns the commits that `head` has and `base` lacks, starting at `head`.
pub fn commits(
    repository: &GitRepository,
    base: &str,
    head: &str,
) -> Result<Vec<CommitMessage>, RevisionError> {
    let unknown = |error: &dyn std::fmt::Display| RevisionError::Unknown(eco_format!("{error}"));
    let (base, head) = (repository.resolve(base)?.0, repository.resolve(head)?.0);
    let local = repository.shared.to_thread_local();
    let commits = local.rev_walk([head]).with_hidden([base]).all();
    commits
        .map_err(|error| unknown(&error))?
        .map(|info| {
            let info = info.map_err(|error| unknown(&error))?;
            let commit = info.object().map_err(|error| unknown(&error))?;
            Ok(CommitMessage {
                id: info.id.to_string(),
                message: commit.message_raw_sloppy().to_string(),
            })
        })
        .collect()
}

fn no_repository(error: impl std::fmt::Display) -> RevisionError {
    RevisionError::NoRepository(eco_format!("{error}"))
}

pub(crate) fn below(root: &Path, dir: &Path) -> Result<EcoString, RevisionError> {
    let rest = dir.strip_prefix(root).ok().and_then(Path::to_str);
    match rest.map(crate::normalize) {
        Some(Ok(path)) => Ok(path),
        _ => Err(no_repository(format!(
            "the path {} is not UTF-8",
            dir.display()
        ))),
    }
}
