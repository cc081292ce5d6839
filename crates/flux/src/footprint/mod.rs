//! What the walk of one entrypoint reads, and what the other entrypoints need to know about it.
//!
//! With both, a later render can skip the walk. `engine/src/reuse/` decides when it does.

mod lookups;
mod mirror;
mod share;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use ecow::EcoString;
use serde::{Deserialize, Serialize};
use vfs::{Trace, Tree};

pub use lookups::{Access, Lookup, digest_of_tree};
pub use share::Share;
pub(crate) use share::{Automation, Line, StoredNode};

use crate::support::memo::{Digest, lock};

/// The entrypoints that a render skips, by their directories.
pub type Skipped = BTreeMap<EcoString, Arc<Share>>;

/// The part of one entrypoint in a render.
pub struct Footprint {
    /// Its directory.
    pub entrypoint: EcoString,
    /// What its walk has read, or `None` if it was skipped.
    pub inputs: Option<Inputs>,
    /// What it contributes to the searches of the whole repository.
    pub share: Arc<Share>,
    /// The digest of what it receives from them, or `None` if they cannot do without its walk.
    pub context: Option<Digest>,
}

/// The reads of a walk, without their results.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Inputs {
    /// The paths of the repository whose existence or content matters.
    pub paths: BTreeSet<String>,
    /// The directories below which the names of all files matter.
    pub directories: BTreeSet<String>,
    /// Whether it may have read any file of the repository.
    pub reads_any_file: bool,
    /// The requests, each with the index of its mirror.
    pub lookups: BTreeSet<(usize, Lookup)>,
    /// The connection settings of the sources, by URL.
    pub access: BTreeMap<String, Access>,
    /// Whether it has an input that must not or cannot be stored, such as a password.
    pub is_incomplete: bool,
}

impl Inputs {
    /// Adds the reads of another walk or build.
    pub fn merge(&mut self, other: &Inputs) {
        let Inputs {
            paths,
            directories,
            reads_any_file,
            lookups,
            access,
            is_incomplete,
        } = other.clone();
        self.paths.extend(paths);
        self.directories.extend(directories);
        self.reads_any_file |= reads_any_file;
        self.lookups.extend(lookups);
        self.is_incomplete |= is_incomplete;
        for (url, access) in access {
            self.access.entry(url).or_insert(access);
        }
    }

    /// Adds accesses to an artifact, by their paths in the repository.
    pub(crate) fn add_trace(&mut self, artifact: &Tree, trace: &Trace) {
        // The files of other sources are named `URL@REVISION/PATH`. A lookup stands for all of them.
        if artifact.origin("").ends_with('/') {
            return;
        }

        // An inline patch is tried as a path too, and it may have the values of a Secret.
        let origin = |path: &EcoString| {
            let is_inline =
                (path.contains('\n') || path.contains(": ")) && artifact.probe(path).is_none();
            (!is_inline).then(|| String::from(artifact.origin(path)))
        };
        self.paths.extend(
            trace
                .read
                .iter()
                .chain(trace.probed.keys())
                .filter_map(origin),
        );
        self.directories
            .extend(trace.listed.iter().filter_map(origin));
    }
}

/// Collects [`Inputs`] from several threads. The default collects nothing.
#[derive(Clone, Default)]
pub(crate) struct InputLog(Option<Arc<Mutex<Inputs>>>);

impl InputLog {
    pub fn enabled() -> Self {
        InputLog(Some(Arc::default()))
    }

    /// Returns an empty log, which is enabled if this one is.
    pub fn fork(&self) -> Self {
        InputLog(self.0.as_ref().map(|_| Arc::default()))
    }

    pub fn record(&self, add: impl FnOnce(&mut Inputs)) {
        if let Some(inputs) = &self.0 {
            add(&mut lock(inputs));
        }
    }

    pub fn add_path(&self, path: &str) {
        self.record(|inputs| inputs.paths.extend([path.to_owned()]));
    }

    pub fn take(&self) -> Inputs {
        let inputs = self.0.as_ref().map(|it| std::mem::take(&mut *lock(it)));
        inputs.unwrap_or_default()
    }
}
