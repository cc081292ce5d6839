//! Decides whether a file whose Git object is missing or corrupt ends the run.
//!
//! A build reports such a file like any other unreadable one, although Flux would succeed. But most
//! files are only searched, for clusters and for commands that create objects.

use std::path::Path;

use flux::internal::FileLog;
use vfs::internal::{MissingObjects, below, missing_objects};

use super::revision;
use crate::{Error, Project};

/// The starts of the names of files and directories that decide what builds read, or how they are
/// checked.
const CONTROL_FILES: [&str; 6] = [
    ".fluxlint",
    ".gitmodules",
    ".sourceignore",
    "Kustomization",
    "fluxlint-contract.",
    "kustomization.",
];

impl Project {
    /// Fails if any file could not be read because the clone lacks its object.
    pub(crate) fn require_objects(&self) -> Result<(), Error> {
        match missing_objects(&self.tree).into_iter().next() {
            Some(missing) => Err(self.incomplete(missing)),
            None => Ok(()),
        }
    }

    /// Like [`Project::require_objects`], for the files that `builds` depend on.
    pub(crate) fn require_objects_of(&self, builds: &FileLog) -> Result<(), Error> {
        self.require_objects_if(|path| builds.reads(path))
    }

    /// Like [`Project::require_objects`], for the settings and the files for which `is_read` holds.
    pub(crate) fn require_objects_if(&self, is_read: impl Fn(&str) -> bool) -> Result<(), Error> {
        for missing in missing_objects(&self.tree) {
            if self.is_unrecorded_input(&missing.path) || is_read(&missing.path) {
                return Err(self.incomplete(missing));
            }
        }
        Ok(())
    }

    /// Whether a file can affect a build without being among its recorded reads.
    fn is_unrecorded_input(&self, path: &str) -> bool {
        let is_control = |name: &str| CONTROL_FILES.iter().any(|it| name.starts_with(it));
        let is_in = |directory: &str| {
            vfs::normalize(directory).is_ok_and(|directory| below(path, &directory).is_some())
        };

        let sources = &self.config.sources;
        path.split('/').any(is_control)
            || sources.overrides.iter().any(|entry| is_in(&entry.path))
            || sources.mirrors.iter().any(|entry| is_in(&entry.path))
            || self.config.schemas.iter().any(|directory| is_in(directory))
            || self.extensions().baseline.iter().any(|file| is_in(file))
    }

    fn incomplete(&self, missing: MissingObjects) -> Error {
        let target = self.merge.as_ref().map(|merge| merge.target.as_str());
        let root = self.root().unwrap_or(Path::new("."));
        revision::incomplete(root, self.revision().or(target), missing)
    }
}
