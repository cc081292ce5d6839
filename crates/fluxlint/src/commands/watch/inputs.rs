//! Keeps the project up to date, and decides which changes need a new answer.

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::time::Instant;

use engine::internal::{merge_of, unconfigured};
use engine::{Error, Host, Project, RenderOptions};
use vfs::internal::{CommitMessage, object_id};
use vfs::{Kind, Tree, WorkTree};

use super::Task;
use super::events::{Batch, Events};
use super::git::GitDirectories;
use super::paths::{self, Outputs};
use crate::project::{self, Revisions};

/// The maximum number of scans in a row while directories keep appearing or disappearing.
const MAX_SCANS: usize = 8;

/// The watched inputs of a task.
pub struct Inputs {
    host: Host,
    /// The canonical root.
    root: PathBuf,
    events: Events,
    scan: Scan,
}

/// The state of the inputs at one time. File contents are read later, on demand.
struct Scan {
    revisions: Result<Revisions, Error>,
    git: GitDirectories,
    outputs: Outputs,
    /// The files that are read directly, even if Git ignores them, such as the configuration.
    named_files: Vec<PathBuf>,
    /// The directories that the configuration names, which are read directly too.
    named_directories: Vec<PathBuf>,
    /// The files in the repository and in source overrides, except those of editors.
    files: HashSet<PathBuf>,
    directories: HashSet<PathBuf>,
}

impl Inputs {
    /// Opens the project and starts watching it. Fails if the repository is unreadable.
    pub fn new(task: &impl Task, options: RenderOptions<'static>) -> Result<Self, Error> {
        let mut host = Host::new(project::open_options(task.flags().repo), options);
        let root = paths::resolve(&unconfigured(&mut host)?.resolve("."));
        let mut inputs = Inputs {
            scan: Scan::new(task, &mut host, &root),
            host,
            root,
            events: Events::new()?,
        };
        inputs.follow_scan(task)?;
        Ok(inputs)
    }

    /// Returns the revisions for an answer.
    pub fn revisions(&mut self, task: &impl Task) -> Result<Revisions, Error> {
        // An edit can cause or resolve a conflict, which changes the base too.
        if self.scan.target().is_some() {
            return task.revisions(self.host.project()?);
        }

        let mut revisions = self.scan.revisions.clone()?;
        let files = unconfigured(&mut self.host)?;
        // The base of an upgrade is the working tree too.
        let projects = revisions.base.iter_mut().chain([&mut revisions.head]);
        for project in projects.filter(|project| project.revision().is_none()) {
            *project = project.with_tree(files.tree().clone());
        }
        Ok(revisions)
    }

    /// Reports a change on disk to the host.
    fn invalidate(&mut self, path: &Path) {
        if self.scan.git.contains(path) {
            self.host.invalidate(".git");
        } else if let Some(path) = path.strip_prefix(&self.root).ok().and_then(Path::to_str) {
            self.host
                .invalidate(&path.replace(std::path::MAIN_SEPARATOR, "/"));
        }
    }

    /// Waits until the last answer may be out of date. Returns the time of the change.
    pub fn wait(&mut self, task: &impl Task) -> Result<Instant, Error> {
        let read = engine::internal::read_files(&self.host).into_iter();
        let read: HashSet<PathBuf> = read.map(|file| self.root.join(file.as_str())).collect();
        loop {
            // A merge depends on every file, even on one that it has taken from the target.
            let is_merged =
                |path: &Path| self.scan.target().is_some() && self.scan.files.contains(path);
            let is_input =
                |path: &Path| read.contains(path) || self.scan.is_named(path) || is_merged(path);
            let batch = self
                .events
                .next(|path| self.scan.accepts(&self.root, path), is_input)?;
            if !self.root.is_dir() {
                let root = self.root.display();
                return Err(Error::new(format!(
                    "the repository {root} no longer exists"
                )));
            }

            let mut is_stale = batch.is_incomplete
                || batch.paths().any(|path| path.ends_with(".gitattributes"))
                || batch.paths().any(|path| is_input(path))
                || !batch.replaced.is_disjoint(&self.scan.directories);
            batch.paths().for_each(|path| self.invalidate(path));
            if batch.is_incomplete {
                self.host.invalidate("");
            }

            if self.scan.may_be_outdated(&batch) {
                let next = Scan::new(task, &mut self.host, &self.root);
                let previous = std::mem::replace(&mut self.scan, next);
                self.follow_scan(task)?;
                is_stale |= self.scan.differs(&previous)
                    || self.scan.differs_in_index(&previous, &self.root, &read);
            }

            if is_stale {
                return Ok(batch.started);
            }
        }
    }

    /// Watches the scanned directories. Files that appear in a directory before it is watched
    /// cause no event, so it is scanned again.
    fn follow_scan(&mut self, task: &impl Task) -> Result<(), Error> {
        for _ in 0..MAX_SCANS {
            let mut directories = self.scan.to_watch(task.flags().has_base);
            let is_unreadable = self.scan.directories.is_empty();
            if is_unreadable {
                directories.extend(
                    self.events
                        .directories()
                        .iter()
                        .chain([&self.root])
                        .cloned(),
                );
            }

            let added = self.events.watch(directories)?;
            if added.is_empty() && !is_unreadable {
                break;
            }

            added.iter().for_each(|path| self.invalidate(path));
            self.scan = Scan::new(task, &mut self.host, &self.root);
        }

        Ok(())
    }
}

impl Scan {
    fn new(task: &impl Task, host: &mut Host, root: &Path) -> Self {
        let args = task.flags();
        let opened = host.project();
        // The files stay watched while the configuration is invalid.
        let project = opened.clone().or_else(|_| unconfigured(host)).ok();
        let flags = args.repo.config.iter().chain(args.inputs.iter().copied());
        let mut named_files: Vec<_> = flags.flat_map(|file| paths::with_target(file)).collect();
        if args.repo.config.is_none() {
            let files = config::FILE_NAMES.iter().map(|name| root.join(name));
            named_files.extend(files.flat_map(|file| paths::with_target(&file)));
        }

        let target = project.as_ref().and_then(engine::internal::config_target);
        named_files.extend(target.map(PathBuf::from));

        let mut scan = Scan {
            revisions: opened.and_then(|project| task.revisions(project)),
            git: GitDirectories::around(root),
            outputs: Outputs::new(&args, project.as_ref(), root),
            named_files,
            named_directories: Vec::new(),
            files: HashSet::new(),
            directories: HashSet::new(),
        };
        if let Some(project) = &project {
            scan.add_project(project, root);
        }

        scan
    }

    fn add_project(&mut self, project: &Project, root: &Path) {
        self.add_tree(project.tree(), root);
        for submodule in vfs::internal::submodules(project.tree()) {
            if let Ok(files) = &submodule.files {
                let directory = root.join(submodule.path.as_str());
                self.add_tree(files, &directory);
                self.named_directories.push(directory);
            }
        }

        let (config, resolve) = (project.config(), |path: &str| {
            root.join(path).canonicalize().ok()
        });
        let sources = &config.sources;
        for directory in sources
            .overrides
            .iter()
            .filter_map(|entry| resolve(&entry.path))
        {
            if !self.directories.contains(&directory)
                && let Ok(tree) = WorkTree::new(&directory)
            {
                self.add_tree(&Tree::new(tree), &directory);
            }
            self.named_directories.push(directory);
        }

        let mirrors = sources
            .mirrors
            .iter()
            .filter_map(|entry| resolve(&entry.path));
        let schemas = config.schemas.iter().filter_map(|path| resolve(path));
        self.named_directories.extend(mirrors.chain(schemas));
    }

    fn add_tree(&mut self, tree: &Tree, root: &Path) {
        self.directories.insert(root.into());
        // The listing of a working tree is in memory, so it cannot fail.
        let _ = tree.walk("", &mut |name, kind| {
            let path = root.join(name);
            match kind {
                _ if self.outputs.contains(&path) => false,
                Kind::File => !paths::is_editor_file(name) && self.files.insert(path),
                Kind::Directory => self.directories.insert(path),
            }
        });
    }

    fn to_watch(&self, has_base: bool) -> HashSet<PathBuf> {
        // Saving a file can replace it, which only its directory notices.
        let parents = self
            .named_files
            .iter()
            .filter_map(|file| file.ancestors().skip(1).find(|parent| parent.is_dir()));
        let mut directories = self.directories.clone();
        directories.extend(parents.map(PathBuf::from));
        directories.extend(self.git.to_watch(has_base));
        directories
    }

    /// Whether an event on a path deserves a closer look.
    fn accepts(&self, root: &Path, path: &Path) -> bool {
        if self.git.contains(path) {
            return self.git.matters(path);
        }
        let is_input = path.starts_with(root)
            || self.named_files.iter().any(|file| file.starts_with(path))
            || self
                .named_directories
                .iter()
                .any(|named| path.starts_with(named));
        is_input && !self.outputs.contains(path) && !paths::is_own_stream(path)
    }

    /// Whether a path is an input that is not read through the project's tree.
    fn is_named(&self, path: &Path) -> bool {
        self.named_files.iter().any(|file| file == path)
            || self.files.contains(path)
                && self
                    .named_directories
                    .iter()
                    .any(|named| path.starts_with(named))
    }

    /// Whether the events can change more than the contents of the listed files.
    fn may_be_outdated(&self, batch: &Batch) -> bool {
        batch.is_incomplete
            || self.revisions.is_err()
            || !batch.replaced.is_empty()
            || batch.modified.iter().any(|path| {
                path.ends_with(".gitignore")
                    || path.ends_with(".gitmodules")
                    || self.git.contains(path)
                    || self.named_files.contains(path)
            })
    }

    fn differs(&self, other: &Scan) -> bool {
        let mut directories = self.directories.symmetric_difference(&other.directories);
        self.files != other.files
            || directories.any(|directory| !self.outputs.leads_to_cache(directory))
            || self.identity() != other.identity()
            || self.target() != other.target()
    }

    /// Returns the newest commit of the target, if the change is behind it.
    fn target(&self) -> Option<&str> {
        Some(&merge_of(&self.revisions.as_ref().ok()?.head)?.target)
    }

    /// Whether one of the `read` files that a sparse checkout omits has changed.
    fn differs_in_index(&self, other: &Scan, root: &Path, read: &HashSet<PathBuf>) -> bool {
        let (Ok(new), Ok(old)) = (&self.revisions, &other.revisions) else {
            return false;
        };
        let skipped = read.iter().filter(|path| !path.exists());
        let mut names = skipped.filter_map(|path| path.strip_prefix(root).ok()?.to_str());
        names.any(|name| object_id(new.head.tree(), name) != object_id(old.head.tree(), name))
    }

    /// Returns the configuration, the base commit and the commit messages, or the error.
    fn identity(&self) -> Result<([Option<&str>; 2], &[CommitMessage]), &Error> {
        let revisions = self.revisions.as_ref()?;
        let base = revisions.base.as_ref().and_then(Project::revision);
        Ok(([revisions.head.config_text(), base], &revisions.commits))
    }
}
