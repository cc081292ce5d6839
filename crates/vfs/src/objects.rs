//! Reads Git objects, and fetches those that a partial clone lacks.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use ecow::{EcoString, eco_format};
use gix::{ObjectId, Repository};
use rustc_hash::FxHashMap;

use crate::path::{below, shell_word};
use crate::versioned::MissingObjects;
use crate::{Error, GitRepository, RevisionError};

/// The size in bytes of each reader's cache of delta base objects.
const OBJECT_CACHE: usize = 4 << 20;
/// The maximum length of a symlink target in bytes.
const MAX_TARGET: u64 = 4096;

/// The extensions of program sources, media and archives, which are only fetched once a build
/// reads one. Most other files may be searched for manifests or bootstrap commands.
const RARELY_READ: &[&str] = &[
    "7z", "bin", "c", "cc", "class", "cpp", "cs", "css", "csv", "dll", "drawio", "exe", "gif",
    "go", "gz", "h", "hpp", "html", "ico", "iso", "jar", "java", "jpeg", "jpg", "js", "jsx", "kt",
    "lock", "mov", "mp3", "mp4", "pdf", "php", "png", "rb", "rs", "scss", "so", "sql", "sum",
    "svg", "swift", "tar", "tgz", "ts", "tsx", "ttf", "wasm", "webp", "woff", "woff2", "xz", "zip",
];

/// The remote from which a partial clone gets the objects that it lacks.
pub struct Promisor {
    /// The directory in which `git` finds the clone.
    pub directory: PathBuf,
    /// The name of the remote.
    pub remote: String,
    /// The clone's own `core.sshCommand`.
    pub ssh_command: Option<String>,
}

/// Fetches the objects with these hashes, or returns the reason why it cannot.
pub type Fetch = Arc<dyn Fn(&Promisor, &[String]) -> Result<(), EcoString> + Send + Sync>;

/// A failure to open a commit or a working tree.
#[derive(Debug)]
pub enum OpenError {
    /// The revision is not a commit.
    Revision(RevisionError),
    /// A directory or the index is unreadable.
    Files(Error),
    /// The clone lacks objects.
    Missing(MissingObjects),
}

impl From<Error> for OpenError {
    fn from(error: Error) -> Self {
        OpenError::Files(error)
    }
}

impl From<MissingObjects> for OpenError {
    fn from(missing: MissingObjects) -> Self {
        OpenError::Missing(missing)
    }
}

/// Blobs by their path in the repository.
pub(crate) type Blobs = FxHashMap<EcoString, ObjectId>;

/// The object database, as read for one commit or for the index.
pub(crate) struct Objects {
    pub repository: GitRepository,
    pub fetch: Option<Fetch>,
    /// The commit, or `None` for the index.
    commit: Option<ObjectId>,
    /// Readers are single-threaded and costly to create.
    idle: Mutex<Vec<Repository>>,
    /// Keeps parallel builds from fetching the same objects.
    fetching: Mutex<()>,
    /// The first failure to fetch.
    unfetched: OnceLock<MissingObjects>,
    /// The files that could not be read, by their paths.
    missing: Mutex<BTreeMap<EcoString, MissingObjects>>,
}

impl Objects {
    pub fn new(repository: GitRepository, commit: Option<ObjectId>, fetch: Option<Fetch>) -> Self {
        Objects {
            repository,
            fetch,
            commit,
            idle: Mutex::default(),
            fetching: Mutex::default(),
            unfetched: OnceLock::new(),
            missing: Mutex::default(),
        }
    }

    /// Calls `read` with a reader from the pool.
    pub fn with<T>(&self, read: impl FnOnce(&Repository) -> T) -> T {
        let idle = || self.idle.lock().unwrap_or_else(PoisonError::into_inner);
        let known = idle().pop();
        let repository = known.unwrap_or_else(|| {
            let mut repository = self.repository.local();
            repository.object_cache_size_if_unset(OBJECT_CACHE);
            repository
        });
        let result = read(&repository);
        idle().push(repository);
        result
    }

    /// Returns the failures of [`Objects::read`] to get a blob.
    pub fn missing(&self) -> Vec<MissingObjects> {
        let missing = self.missing.lock().unwrap_or_else(PoisonError::into_inner);
        missing.values().cloned().collect()
    }

    /// Reads an object of at most `max` bytes, or returns `None` if the clone lacks it.
    pub fn read_local(&self, path: &str, id: ObjectId, max: u64) -> Result<Option<Vec<u8>>, Error> {
        let broken = |error: gix::Error| Error::Io(path.into(), eco_format!("{error}"));
        self.with(|repository| {
            let Some(header) = repository.try_find_header(id).map_err(broken)? else {
                return Ok(None);
            };
            if header.size() > max {
                return Err(Error::TooLarge(path.into(), header.size()));
            }
            let object = repository.try_find_object(id).map_err(broken)?;
            Ok(object.map(|mut object| std::mem::take(&mut object.data)))
        })
    }

    /// Reads the file at `path` among `blobs`. If it must be fetched, so are the others of its
    /// type, because a build that reads one usually reads more.
    pub fn read(&self, path: &str, blobs: &Blobs, max: u64) -> Result<Arc<[u8]>, Error> {
        let id = *blobs
            .get(path)
            .ok_or_else(|| Error::NotFound(path.into()))?;
        let local = || self.read_local(path, id, max);
        let failure = match local() {
            Ok(Some(bytes)) => return Ok(bytes.into()),
            Ok(None) => None,
            Err(error @ Error::TooLarge(..)) => return Err(error),
            Err(error) => Some(error),
        };

        // After one failure, each further attempt could take minutes.
        if failure.is_none() && self.unfetched.get().is_none() {
            let similar = blobs.iter().filter(|(other, _)| {
                other.as_str() != path
                    && self.is_in_scope(other)
                    && extension(other) == extension(path)
            });
            let similar = similar.map(|(path, id)| (path.as_str(), *id));
            if let Err(missing) = self.require(similar.chain([(path, id)])) {
                self.unfetched.get_or_init(|| missing);
            } else if let Some(bytes) = local()? {
                return Ok(bytes.into());
            }
        }

        // Fetching does not repair a corrupt object.
        let unfetched = if failure.is_none() {
            self.unfetched.get()
        } else {
            None
        };
        let missing = MissingObjects {
            path: path.into(),
            command: unfetched.and_then(|it| it.command.clone()),
            cause: unfetched.and_then(|it| it.cause.clone()),
        };
        let mut all = self.missing.lock().unwrap_or_else(PoisonError::into_inner);
        all.insert(path.into(), missing);

        Err(failure.unwrap_or_else(|| absent(path, id)))
    }

    /// Reads the target of a symlink, unless it is too long or not UTF-8.
    pub fn link_target(&self, path: &str, id: ObjectId) -> Result<Option<EcoString>, Error> {
        match self.read_local(path, id, MAX_TARGET) {
            Ok(Some(bytes)) => Ok(str::from_utf8(&bytes).ok().map(Into::into)),
            Ok(None) => Err(absent(path, id)),
            Err(Error::TooLarge(..)) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// In a partial clone, fetches the links and the files that a run is likely to read.
    pub fn prefetch(&self, files: &Blobs, links: &Blobs) -> Result<(), MissingObjects> {
        if self.promisor().is_none() {
            return Ok(());
        }

        // If nothing can be fetched, other files are only missed once they are read.
        let is_likely = |path: &str| match self.fetch {
            Some(_) => !RARELY_READ.contains(&&*extension(path)),
            None => is_yaml(path),
        };
        let wanted = files
            .iter()
            .filter(|(path, _)| self.is_in_scope(path) && is_likely(path))
            .chain(links);
        self.require(wanted.map(|(path, id)| (path.as_str(), *id)))
    }

    fn is_in_scope(&self, path: &str) -> bool {
        path == ".gitmodules" || below(path, self.repository.prefix()).is_some()
    }

    /// Fetches those of the objects that the clone lacks, in one batch.
    pub fn require<'a>(
        &self,
        objects: impl IntoIterator<Item = (&'a str, ObjectId)>,
    ) -> Result<(), MissingObjects> {
        let _alone = self.fetching.lock().unwrap_or_else(PoisonError::into_inner);
        let mut database = self.repository.local();
        // Otherwise each missing object would make it scan the directory of packs.
        database.objects.refresh_never();

        let mut lacking = Vec::from_iter(
            objects
                .into_iter()
                .filter(|(_, id)| !database.has_object(id)),
        );
        lacking.sort_unstable();
        let Some((first, _)) = lacking.first() else {
            return Ok(());
        };

        let promisor = self.promisor();
        let failure = |cause: Option<EcoString>| MissingObjects {
            path: (*first).into(),
            command: promisor.as_ref().map(|_| self.fetch_command()),
            cause,
        };

        // A failure is not retried by the builds that were waiting for it.
        let fetch = self
            .fetch
            .as_ref()
            .filter(|_| self.unfetched.get().is_none());
        let (Some(promisor), Some(fetch)) = (&promisor, fetch) else {
            return Err(failure(None));
        };
        if is_bare(&promisor.directory) {
            return Err(failure(Some(
                "fluxlint does not fetch into a bare repository".into(),
            )));
        }

        let mut hashes = Vec::from_iter(lacking.iter().map(|(_, id)| id.to_string()));
        hashes.sort_unstable();
        hashes.dedup();
        fetch(promisor, &hashes).map_err(|cause| failure(Some(cause)))?;
        if self.with(|repository| lacking.iter().all(|(_, id)| repository.has_object(id))) {
            return Ok(());
        }

        Err(failure(Some("the remote did not send them".into())))
    }

    fn promisor(&self) -> Option<Promisor> {
        self.with(|repository| {
            let snapshot = repository.config_snapshot();
            let config = snapshot.plumbing();
            let marked = || {
                let sections = config.sections_by_name("remote")?;
                let mut names = sections.filter_map(|section| section.header().subsection_name());
                let name = names.find(|name| {
                    let value = config.boolean_by("remote", Some(*name), "promisor");
                    matches!(value, Ok(Some(true)))
                });
                name.map(ToOwned::to_owned)
            };

            let remote = config.string("extensions.partialClone").or_else(marked)?;
            Some(Promisor {
                directory: self.repository.directory().into(),
                remote: remote.to_string(),
                ssh_command: config.string("core.sshCommand").map(|it| it.to_string()),
            })
        })
    }

    /// Returns a command that fetches all objects. A comparison with the empty tree does that in
    /// one batch, and unlike `git fetch --refetch` it leaves out the history.
    fn fetch_command(&self) -> EcoString {
        let directory = self.repository.directory();
        let current = std::env::current_dir().and_then(|dir| dir.canonicalize());
        let option = if current.is_ok_and(|current| current == directory) {
            EcoString::new()
        } else {
            eco_format!("-C {} ", shell_word(&directory.to_string_lossy()))
        };
        let empty = ObjectId::empty_tree(self.with(Repository::object_hash));
        match self.commit {
            Some(commit) => eco_format!("git {option}diff --shortstat {empty} {commit}"),
            None => eco_format!("git {option}diff --shortstat --cached {empty}"),
        }
    }
}

/// Whether a directory is a Git directory without a working tree. A commit or an archive can
/// contain one, with a configuration that makes `git` run programs.
fn is_bare(directory: &Path) -> bool {
    !directory.join(".git").exists() && !directory.iter().any(|name| name == ".git")
}

/// Whether a file has the extension of a manifest.
pub fn is_yaml(path: &str) -> bool {
    matches!(&*extension(path), "yaml" | "yml")
}

fn extension(path: &str) -> String {
    let name = crate::listing::split(path).1;
    let extension = name.rsplit_once('.').map_or("", |(_, extension)| extension);
    extension.to_ascii_lowercase()
}

pub(crate) fn absent(path: &str, id: ObjectId) -> Error {
    let message = eco_format!("git object {id} is not in the repository");
    Error::Io(path.into(), message)
}
