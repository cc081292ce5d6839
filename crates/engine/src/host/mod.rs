//! A long-lived project that follows edits.

use std::collections::BTreeMap;
use std::sync::Arc;

use ecow::EcoString;
use source::Cancellation;
use vfs::{Memory, Overlay, Tree};

use crate::{Analysis, AnalysisOptions, ConfigSource, Error, OpenOptions, Project, RenderOptions};

/// The owner of a project's unsaved buffers, file contents and caches.
///
/// After any sequence of changes, its analysis equals that of a newly opened project. Paths are
/// relative to the root of the project, with `/` as the separator.
pub struct Host {
    open: OpenOptions,
    render: RenderOptions<'static>,
    buffers: BTreeMap<EcoString, Arc<[u8]>>,
}

impl Host {
    /// Creates a host. It reads nothing before the first call of [`Host::project`].
    pub fn new(open: OpenOptions, mut render: RenderOptions<'static>) -> Self {
        render.cache.get_or_insert_default();
        Host {
            open,
            render,
            buffers: BTreeMap::new(),
        }
    }

    /// Returns the options of each render, which include the cache.
    pub fn options(&mut self) -> &mut RenderOptions<'static> {
        &mut self.render
    }

    /// Replaces a file with the contents of a buffer, or with `None` reads it from disk again.
    pub fn set_buffer(&mut self, path: &str, contents: Option<Arc<[u8]>>) {
        match contents {
            Some(contents) => self.buffers.insert(path.into(), contents),
            None => self.buffers.remove(path),
        };
    }

    /// Records that a file or directory was created, modified or removed on disk. The empty path
    /// is the whole repository.
    pub fn invalidate(&mut self, _path: &str) {}

    /// Returns the current files and configuration.
    ///
    /// # Errors
    ///
    /// Fails if the repository is unreadable, or the configuration is invalid.
    pub fn project(&mut self) -> Result<Project, Error> {
        let mut project = Project::open(&self.open)?;
        let config = (self.buffers.get(config::FILE_NAME))
            .filter(|_| matches!(self.open.config, ConfigSource::Repository));
        if let Some(config) = config {
            project = project.with_config(&String::from_utf8_lossy(config))?;
        }
        let buffers = Memory::new(self.buffers.iter().map(|(path, text)| (path, text.clone())))
            .map_err(|error| Error::new("cannot use the unsaved files").because(error))?;
        Ok(project.with_tree(Tree::new(Overlay::new(buffers, project.tree().clone()))))
    }

    /// Renders and analyses the current project. Returns `None` if it was cancelled.
    ///
    /// # Errors
    ///
    /// Fails like [`Host::project`] and [`Project::render`].
    pub fn analyse(
        &mut self,
        options: &AnalysisOptions,
        cancellation: &Cancellation,
    ) -> Result<Option<Analysis>, Error> {
        let snapshot = self.project()?.render(&self.render)?;
        Ok((!cancellation.is_stopped()).then(|| snapshot.analyse(options)))
    }
}
