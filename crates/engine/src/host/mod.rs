//! A long-lived project that follows edits.

mod files;

use std::collections::BTreeSet;
use std::sync::Arc;

use ecow::EcoString;
use source::Cancellation;

use crate::project::merge::Merge;
use crate::project::{find_root, unopened};
use crate::{Analysis, AnalysisOptions, ConfigSource, Error, OpenOptions, Project, RenderOptions};
pub(crate) use files::Buffers;
use files::Files;

/// The owner of a project's unsaved buffers, file contents and caches.
///
/// After any sequence of changes, its analysis equals that of a newly opened project in which
/// the buffers are saved. Paths are relative to the root of the project, with `/` as the
/// separator; those that leave it are ignored. With [`OpenOptions::revision`], changes have no
/// effect.
///
/// It frees the cache entries that recent renders have not used. Snapshots stay valid, and other
/// threads may render with its [options](Host::options) at any time.
pub struct Host {
    open: OpenOptions,
    render: RenderOptions<'static>,
    buffers: Buffers,
    files: Option<Files>,
    /// The paths that `files` may be wrong about.
    changed: BTreeSet<EcoString>,
    /// The merge that is repeated for each state of the files.
    pub(crate) merge: Option<Merge>,
}

impl Host {
    /// Creates a host. It reads nothing before the first call of [`Host::project`].
    pub fn new(open: OpenOptions, mut render: RenderOptions<'static>) -> Self {
        render.is_repeated = true;
        render.cache.get_or_insert_default();
        Host {
            open,
            render,
            buffers: Buffers::new(),
            files: None,
            changed: BTreeSet::new(),
            merge: None,
        }
    }

    /// Returns the options of each render, which include the cache.
    pub fn options(&mut self) -> &mut RenderOptions<'static> {
        &mut self.render
    }

    /// Replaces a file with the contents of a buffer, or with `None` reads it from disk again.
    ///
    /// A buffer has no effect where a saved file would have none: if Git ignores its path, or
    /// that is a link. A `.gitignore` counts only once it is saved.
    pub fn set_buffer(&mut self, path: &str, contents: Option<Arc<[u8]>>) {
        let Some(path) = vfs::normalize(path).ok().filter(|path| !path.is_empty()) else {
            return;
        };
        match contents {
            Some(contents) => self.buffers.insert(path.clone(), contents),
            None => self.buffers.remove(&path),
        };
        self.changed.insert(path);
    }

    /// Records that a file or directory was created, modified or removed on disk. The empty path
    /// is the whole repository, and `.git` is the set of tracked files.
    ///
    /// The configuration and the directories that it names need not be reported.
    pub fn invalidate(&mut self, path: &str) {
        self.changed.extend(vfs::normalize(path));
    }

    /// Returns the current files and configuration.
    ///
    /// # Errors
    ///
    /// Fails if the repository is unreadable, or the configuration is invalid.
    pub fn project(&mut self) -> Result<Project, Error> {
        let project = self.project_with(&self.open.config.clone())?;
        match &self.merge {
            Some(merge) => merge.repeat(&project),
            None => Ok(project),
        }
    }

    pub(crate) fn project_with(&mut self, config: &ConfigSource) -> Result<Project, Error> {
        if let Some(cache) = &self.render.cache {
            cache.age();
        }

        let changed = std::mem::take(&mut self.changed);
        let root = self.open.root.take().map_or_else(find_root, Ok)?;
        let root = self.open.root.insert(root).clone();
        let options = OpenOptions {
            config: config.clone(),
            ..self.open.clone()
        };
        if options.revision.is_some() {
            return Project::open(&options);
        }

        let reading = options.read_options();
        let known = self.files.take();
        let files = match known.filter(|files| root.is_dir() && !files.lacks_objects()) {
            Some(files) if changed.is_empty() => Ok(files),
            Some(files) => files.update(&root, &self.buffers, &changed, &reading),
            None => Files::scan(&root, &self.buffers, &reading),
        };
        let files = files.map_err(|error| unopened(&root, error))?;
        let tree = self.files.insert(files).tree();
        // The configuration is read every time, because it can be anywhere behind a link.
        Project::of_working_tree(root, &options, tree, &self.buffers)
    }

    /// Renders and analyses the current project. Returns `None` if it was cancelled.
    ///
    /// `cancellation` stops the work between components, validation passes and rules. Downloads
    /// have their own, in [`crate::NetworkOptions`].
    ///
    /// # Errors
    ///
    /// Fails like [`Host::project`] and [`Project::render`].
    pub fn analyse(
        &mut self,
        options: &AnalysisOptions,
        cancellation: &Cancellation,
    ) -> Result<Option<Analysis>, Error> {
        let mut render = self.render.clone();
        render.cancellation = cancellation.clone();
        match self.project()?.render(&render) {
            _ if cancellation.is_stopped() => Ok(None),
            snapshot => Ok(snapshot?.analyse_until(options, cancellation)),
        }
    }

    pub(crate) fn read_files(&self) -> Vec<EcoString> {
        self.files.iter().flat_map(Files::read_files).collect()
    }

    pub(crate) fn retained(&self) -> usize {
        let cache = self.render.cache.as_ref();
        cache.map_or(0, |cache| cache.retained()) + self.read_files().len()
    }
}
