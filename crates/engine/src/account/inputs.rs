//! The files of the repository that the builds of one entrypoint have read.

use std::collections::BTreeMap;

use ecow::EcoString;
use model::{ComponentId, RenderedEntrypoint};
use vfs::Tree;

use super::readers::affected;
use super::search::Replacement;
use crate::{Project, Snapshot};

/// The first component that reads each file, including those whose build is incomplete.
pub(crate) struct BuildInputs<'a> {
    tree: &'a Tree,
    readers: BTreeMap<EcoString, ComponentId>,
}

impl<'a> BuildInputs<'a> {
    pub fn new(project: &'a Project, snapshot: &Snapshot, rendered: &RenderedEntrypoint) -> Self {
        let mut inputs = BuildInputs {
            tree: project.tree(),
            readers: BTreeMap::new(),
        };

        for (id, component) in rendered.iter() {
            // The components of a cluster file read a generated tree, so its root stands for all.
            if snapshot.packages().file.is_some() {
                inputs.add(snapshot.packages().read.iter().cloned(), id);
                break;
            }

            if let Some(files) = snapshot.files(&rendered.entrypoint, id) {
                let replacement = Replacement::of(project, component);
                inputs.add(files.read().filter_map(|path| replacement.locate(path)), id);
            }
        }
        inputs
    }

    fn add(&mut self, paths: impl Iterator<Item = EcoString>, reader: ComponentId) {
        for path in paths {
            self.readers.entry(self.tree.real(&path)).or_insert(reader);
            self.readers.entry(path).or_insert(reader);
        }
    }

    /// Returns a component that a change to a path affects.
    pub fn reader(&self, path: &str) -> Option<ComponentId> {
        let readers = affected(self.tree, &self.readers, path);
        readers.into_iter().next().copied()
    }
}
