//! Reads a repository's revisions from a clone on this machine, without a network.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Arc, Mutex, OnceLock};

use ecow::{EcoString, eco_format};
use vfs::{GitRepository, Tree};

use super::refs::{Refs, is_commit};
use super::{Checkout, Choose, failure, no_reference, tree};
use crate::lock;

/// The files of a commit, which are read at most once.
type Slot = Arc<OnceLock<Result<Tree, EcoString>>>;

/// A clone, bare or with a working tree. Its working tree is never read.
pub struct LocalClone {
    directory: PathBuf,
    repository: GitRepository,
    /// The output of `git show-ref`. It is read once, so that both sides of a review agree.
    refs: String,
    remotes: Vec<Remote>,
    trees: Mutex<HashMap<(EcoString, Checkout), Slot>>,
}

/// A remote of a clone.
#[derive(Clone)]
pub struct Remote {
    /// Its name, such as `origin`.
    pub name: String,
    /// Its URL, which may contain credentials.
    pub url: String,
}

impl LocalClone {
    /// Opens the root of a working tree, or a Git directory.
    pub fn open(directory: &Path) -> Result<Self, EcoString> {
        let Ok(repository) = GitRepository::open(directory) else {
            let directory = directory.display();
            return Err(eco_format!("`{directory}` is not the root of a Git clone"));
        };

        let settings = git(
            directory,
            &["config", "--local", "--get-regexp", r"^remote\."],
        )?;
        let mut remotes = Vec::from_iter(settings.lines().filter_map(|line| {
            let (key, url) = line.split_once(' ')?;
            Some(Remote {
                name: key.strip_prefix("remote.")?.strip_suffix(".url")?.into(),
                url: url.into(),
            })
        }));
        // In the clone of a fork, `upstream` is the repository that changes are merged into.
        remotes.sort_by_key(|it| (it.name != "upstream", it.name != "origin"));

        Ok(LocalClone {
            directory: directory.into(),
            repository,
            refs: git(directory, &["show-ref", "--head", "--dereference"])?,
            remotes,
            trees: Mutex::default(),
        })
    }

    /// Returns the remotes, with the main one first.
    pub fn remotes(&self) -> &[Remote] {
        &self.remotes
    }

    /// Resolves a reference of [`crate::Fetcher::git`] as the remote did at the last `git fetch`.
    pub fn commit(
        &self,
        remote: &str,
        reference: &str,
        choose: Choose<'_>,
    ) -> Result<EcoString, EcoString> {
        const REMEDY: &str = "if it exists, fetch it into the clone";

        let name = self.name();
        if is_commit(reference) {
            return match vfs::internal::commit_id(&self.repository, reference) {
                Some(commit) => Ok(commit.into()),
                None => Err(eco_format!("{name} has no commit {reference}; {REMEDY}")),
            };
        }

        let refs = self.refs_of(remote);
        let missing = || eco_format!("{}; {REMEDY}", no_reference(&name, &refs, reference));
        let Some(range) = reference.strip_prefix("semver:") else {
            return refs.commit(reference).ok_or_else(missing);
        };

        if self.repository.is_shallow() {
            return Err(eco_format!(
                "{name} is shallow, so it may lack the highest tag in {range}; run `git fetch --unshallow --tags` there"
            ));
        }
        let tag = choose(&refs.short("refs/tags/"), range).ok_or_else(missing)?;
        let tied = refs.commits_of_version(&tag);
        if tied.len() < 2 {
            return refs.tag(&tag).ok_or_else(missing);
        }

        // source-controller takes the newest commit among equal versions.
        let mut arguments = vec!["rev-list", "--no-walk=sorted"];
        arguments.extend(tied.iter().map(EcoString::as_str));
        let sorted = git(&self.directory, &arguments)?;
        sorted.lines().next().map(Into::into).ok_or_else(missing)
    }

    /// Returns the files of a commit, as fetching it would.
    pub fn tree(&self, commit: &str, checkout: Checkout) -> Result<Tree, EcoString> {
        let slot = lock(&self.trees)
            .entry((commit.into(), checkout))
            .or_default()
            .clone();
        let tree = slot.get_or_init(|| self.read(commit, checkout)).clone();
        tree.map_err(|why| eco_format!("cannot read commit {commit} from {}: {why}", self.name()))
    }

    fn read(&self, commit: &str, checkout: Checkout) -> Result<Tree, EcoString> {
        // All files are read now, so that one which a partial clone lacks cannot fail a build.
        let (bytes, facts) = tree::pack(&self.directory, commit)?;
        if checkout.submodules && !tree::submodules(&facts).is_empty() {
            return Err("it has submodules, which --clone does not read".into());
        }

        tree::unpack(&bytes, checkout)
    }

    /// Returns the refs by the names that they have in a remote.
    fn refs_of(&self, remote: &str) -> Refs {
        let tracking = format!("refs/remotes/{remote}/");
        let all = || self.refs.lines().filter_map(|line| line.split_once(' '));
        // Local branches may be behind or unpushed. A bare clone has no others.
        let has_tracking = all().any(|(_, name)| name.starts_with("refs/remotes/"));

        let mut listing = String::new();
        for (commit, name) in all() {
            let is_local = name == "HEAD" || name.starts_with("refs/heads/");
            listing += &match name.strip_prefix(&tracking) {
                Some("HEAD") => format!("{commit}\tHEAD\n"),
                Some(branch) => format!("{commit}\trefs/heads/{branch}\n"),
                None if has_tracking && is_local => continue,
                None => format!("{commit}\t{name}\n"),
            };
        }

        Refs::read(&listing)
    }

    fn name(&self) -> EcoString {
        eco_format!("the clone `{}`", self.directory.display())
    }
}

/// Runs a query of `git` that starts no hook, filter or transport.
fn git(directory: &Path, arguments: &[&str]) -> Result<String, EcoString> {
    let is_bare = !directory.join(".git").exists();
    let output = Command::new("git")
        .args(arguments)
        .current_dir(directory)
        // In a Git hook, these name the repository being checked.
        .env("GIT_DIR", if is_bare { "." } else { ".git" })
        .env_remove("GIT_COMMON_DIR")
        .env_remove("GIT_OBJECT_DIRECTORY")
        // A partial clone would fetch a missing object.
        .env("GIT_ALLOW_PROTOCOL", "")
        .env("LC_ALL", "C")
        .output()
        .map_err(|error| {
            eco_format!("cannot run git, which is required to read a clone: {error}")
        })?;

    // The status 1 means that nothing matches.
    match output.status.code() {
        Some(0 | 1) => Ok(String::from_utf8_lossy(&output.stdout).into()),
        _ => Err(failure::first_line(&String::from_utf8_lossy(
            &output.stderr,
        ))),
    }
}
