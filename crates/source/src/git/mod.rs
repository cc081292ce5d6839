//! Git repositories, fetched with the installed `git`.
//!
//! Running `git` honours the user's setup: credential helpers, `insteadOf`, `.netrc`, proxies
//! and SSH. Refs are listed once per run and commits are fetched without history. The cache
//! stores only a commit's files, never a repository.

mod failure;
pub(crate) mod local;
pub(crate) mod partial;
mod program;
pub(crate) mod refs;
mod secret_dir;
mod settings;
mod ssh;
pub(crate) mod submodule;
mod tree;
mod watch;

use ecow::{EcoString, eco_format};
use vfs::{Kind, Mapped, Tree};

use crate::cache::{Facts, Record, key};
use crate::fetch::{Fetched, Fetcher, Lookup, Validity};
use crate::listing::{Generation, Timestamped};
use crate::timings::Phase;
use crate::{Error, nearest};
use program::Git;
use refs::{Refs, is_commit};

/// The maximum nesting of submodules, as in source-controller's Git library.
const MAX_DEPTH: usize = 10;
/// The maximum number of submodules per repository, including nested ones.
const MAX_SUBMODULES: usize = 500;

/// Selects a tag that satisfies a semver range.
pub type Choose<'a> = &'a dyn Fn(&[EcoString], &str) -> Option<EcoString>;

/// Options for checking out a commit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Checkout {
    /// Includes submodules recursively.
    pub submodules: bool,
    /// Resolves symlinks within the repository. Flux artifacts omit symlinks, but a clone has
    /// them.
    pub links: bool,
}

impl Fetcher {
    /// Fetches the files of a Git repository. `reference` is a full ref (`refs/heads/main`), a
    /// commit, a tag range (`semver:1.x`, resolved by `choose`), a short tag or branch name, or
    /// empty for the default branch.
    pub fn git(
        &self,
        address: &str,
        reference: &str,
        checkout: Checkout,
        choose: Choose<'_>,
    ) -> Result<Tree, Error> {
        let tree = || {
            let git = Git::new(self, address)?;
            let commit = self.resolve_commit(&git, reference, choose)?;
            let mut remaining = MAX_SUBMODULES;
            self.checkout(&git, &commit, checkout, 0, &mut remaining)
        };
        tree().map_err(|error| self.with_provider_hint(address, error))
    }

    fn checkout(
        &self,
        git: &Git<'_>,
        commit: &str,
        checkout: Checkout,
        depth: usize,
        remaining: &mut usize,
    ) -> Result<Tree, Error> {
        let what = eco_format!("{} at {commit}", git.redacted);
        let files = key("git-files", &[&git.remote, commit]);
        let lookup = Lookup::new(files, what, Validity::Permanent);
        let (bytes, record) = self.content(&lookup, || self.fetch_tree(git, commit))?;

        let files = self
            .phases
            .time(Phase::Unpack, || tree::unpack(&bytes, checkout));
        let parent_tree = files.map_err(|error| Error::answer(&git.redacted, error))?;
        if !checkout.submodules {
            return Ok(parent_tree);
        }

        self.with_submodules(git, parent_tree, &record, checkout, depth, remaining)
    }

    /// Adds the files of each submodule to a tree.
    fn with_submodules(
        &self,
        git: &Git<'_>,
        parent_tree: Tree,
        record: &Record,
        checkout: Checkout,
        depth: usize,
        remaining: &mut usize,
    ) -> Result<Tree, Error> {
        let commits = tree::submodules(&record.facts);
        let listed = if commits.is_empty() {
            None
        } else {
            parent_tree.read(".gitmodules").ok()
        };
        let Some(listed) = listed else {
            return Ok(parent_tree);
        };

        let declared = submodule::read(&String::from_utf8_lossy(&listed));
        let mut all = Mapped::new();
        copy_tree(&parent_tree, "", &mut all)
            .map_err(|error| Error::answer(&git.redacted, error))?;

        for (path, commit) in &commits {
            let Some(declared) = declared.iter().find(|declared| declared.path == *path) else {
                continue;
            };
            if depth >= MAX_DEPTH || *remaining == 0 {
                let why = "submodules are too numerous or too deeply nested";
                return Err(Error::answer(&git.redacted, why));
            }

            *remaining -= 1;
            let address = submodule::address(&git.remote, &declared.url);
            let inner = git.submodule(&self.instead.rewrite(&address))?;
            let tree = self.checkout(&inner, commit, checkout, depth + 1, remaining)?;
            copy_tree(&tree, path, &mut all)
                .map_err(|error| Error::answer(&inner.redacted, error))?;
        }

        Ok(all.into_tree())
    }

    /// Resolves a reference to a commit.
    pub fn git_commit(
        &self,
        address: &str,
        reference: &str,
        choose: Choose<'_>,
    ) -> Result<EcoString, Error> {
        self.resolve_commit(&Git::new(self, address)?, reference, choose)
    }

    fn resolve_commit(
        &self,
        git: &Git<'_>,
        reference: &str,
        choose: Choose<'_>,
    ) -> Result<EcoString, Error> {
        if is_commit(reference) {
            return Ok(reference.to_ascii_lowercase().into());
        }

        let names = key("git-refs", &[&git.remote]);
        let find = |refs: &Refs| match reference.strip_prefix("semver:") {
            Some(range) => {
                let tag = choose(&refs.short("refs/tags/"), range)?;
                Some((refs.tag(&tag)?, refs.commits_of_version(&tag)))
            }
            None => Some((refs.commit(reference)?, Vec::new())),
        };

        let (found, refs) = self.search(
            &names,
            |generation| self.refs(git, &names, generation),
            find,
        )?;
        let (commit, equal) = found.ok_or_else(|| {
            self.not_listed(&names, no_reference(&git.redacted, &refs, reference))
        })?;
        Ok(self.newest_commit(git, equal).unwrap_or(commit))
    }

    /// Breaks a tie between equal versions by commit time, as source-controller does. Returns
    /// `None` if there is no tie or the times are unavailable.
    fn newest_commit(&self, git: &Git<'_>, commits: Vec<EcoString>) -> Option<EcoString> {
        // Each commit costs one fetch.
        const MAX_TIED: usize = 32;

        if !(2..=MAX_TIED).contains(&commits.len()) {
            return None;
        }

        let mut newest = None;
        for commit in commits {
            let what = eco_format!("the time of commit {commit} in {}", git.redacted);
            let key = key("git-time", &[&git.remote, &commit]);
            let content = self.content(&Lookup::new(key, what, Validity::Permanent), || {
                let scratch = self.cache.scratch_dir()?;
                git.fetch(scratch.path(), &commit)?;
                Ok(Fetched {
                    bytes: git.commit_time(scratch.path(), &commit)?,
                    facts: Facts::new(),
                })
            });

            let time: i64 = String::from_utf8_lossy(&content.ok()?.0)
                .trim()
                .parse()
                .ok()?;
            newest = newest.max(Some((time, commit)));
        }

        newest.map(|(_, commit)| commit)
    }

    /// Lists the refs of a repository.
    fn refs(
        &self,
        git: &Git<'_>,
        key: &EcoString,
        generation: Generation,
    ) -> Result<Timestamped<Refs>, Error> {
        let what = eco_format!("the branch and tag list of {}", git.redacted);
        let lookup = generation.lookup(key.clone(), what);
        let (bytes, record) = self.content(&lookup, || {
            Ok(Fetched {
                bytes: git.list()?,
                facts: Facts::new(),
            })
        })?;
        let refs = Refs::read(&String::from_utf8_lossy(&bytes));
        Ok((refs, record.fetched))
    }

    fn fetch_tree(&self, git: &Git<'_>, commit: &str) -> Result<Fetched, Error> {
        let scratch = self.cache.scratch_dir()?;
        git.fetch(scratch.path(), commit)?;
        let packed = tree::pack(scratch.path(), commit);
        let (bytes, facts) = packed.map_err(|why| Error::answer(&git.redacted, why))?;
        Ok(Fetched { bytes, facts })
    }
}

/// Copies all files of a tree under a path prefix.
fn copy_tree(tree: &Tree, prefix: &str, all: &mut Mapped) -> Result<(), vfs::Error> {
    let mut files: Vec<EcoString> = Vec::new();
    tree.walk("", &mut |path, kind| {
        if kind == Kind::File {
            files.push(path.into());
        }
        true
    })?;
    for file in files {
        all.copy(tree, &file, &vfs::join(prefix, &file)?)?;
    }
    Ok(())
}

fn no_reference(repository: &str, refs: &Refs, reference: &str) -> Error {
    if let Some(range) = reference.strip_prefix("semver:") {
        let tags = refs.short("refs/tags/");
        return Error::ReferenceMissing {
            what: eco_format!("tag that satisfies {range}"),
            at: repository.into(),
            nearest: nearest(tags.iter().map(EcoString::as_str), range),
        };
    }

    let (kind, prefix, name) = match (
        reference.strip_prefix("refs/heads/"),
        reference.strip_prefix("refs/tags/"),
    ) {
        (Some(name), _) => ("branch", "refs/heads/", name),
        (_, Some(name)) => ("tag", "refs/tags/", name),
        _ if reference.starts_with("refs/") => ("reference", "refs/", reference),
        _ => ("branch or tag", "refs/", reference),
    };

    let known = match prefix {
        "refs/" => [refs.short("refs/heads/"), refs.short("refs/tags/")].concat(),
        prefix => refs.short(prefix),
    };
    Error::ReferenceMissing {
        what: match name {
            "" => "default branch".into(),
            name => eco_format!("{kind} {name}"),
        },
        at: repository.into(),
        nearest: nearest(known.iter().map(EcoString::as_str), name),
    }
}
