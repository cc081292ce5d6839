//! A dependency graph that owns its inputs.

use std::sync::Arc;

use config::Date;
use link::{Linked, Options};
use model::{Durations, RenderedEntrypoint};
use rayon::prelude::*;

use crate::{Snapshot, analysis, pool, validation};

struct Inputs {
    snapshot: Snapshot,
    durations: Durations,
}

self_cell::self_cell!(
    struct OwnedGraph {
        owner: Inputs,
        #[covariant]
        dependent: Linked,
    }
);

/// The exports, imports and events of one entrypoint.
///
/// The graph keeps its snapshot alive, so it can be stored or moved to another thread. It is
/// cheap to clone.
#[derive(Clone)]
pub struct DependencyGraph(Arc<OwnedGraph>);

impl DependencyGraph {
    /// Returns the graph's contents and queries.
    pub fn linked(&self) -> &Linked<'_> {
        self.0.borrow_dependent()
    }

    /// Returns the rendered entrypoint.
    pub fn entrypoint(&self) -> &RenderedEntrypoint {
        self.linked().world
    }

    /// Returns the snapshot that the graph was built from.
    pub fn snapshot(&self) -> &Snapshot {
        &self.0.borrow_owner().snapshot
    }
}

impl Snapshot {
    /// Builds one graph per entrypoint, in the order of [`Snapshot::entrypoints`].
    pub fn graphs(&self) -> Vec<DependencyGraph> {
        self.graphs_with(&Durations::default())
    }

    /// Builds the graphs with durations that were measured in a cluster.
    pub fn graphs_with(&self, durations: &Durations) -> Vec<DependencyGraph> {
        self.graphs_on(durations, analysis::today())
    }

    /// Builds the graphs with the suppressions that apply on a date.
    pub(crate) fn graphs_on(&self, durations: &Durations, today: Date) -> Vec<DependencyGraph> {
        let indices = 0..self.entrypoints().len();
        pool::install(|| {
            indices
                .into_par_iter()
                .map(|index| self.graph(index, durations, today))
                .collect()
        })
    }

    fn graph(&self, index: usize, durations: &Durations, today: Date) -> DependencyGraph {
        let inputs = Inputs {
            snapshot: self.clone(),
            durations: durations.clone(),
        };
        DependencyGraph(Arc::new(OwnedGraph::new(inputs, |inputs| {
            let Inputs {
                snapshot,
                durations,
            } = inputs;
            let options = Options {
                durations: Some(durations),
            };
            let entrypoint = &snapshot.entrypoints()[index];
            let validation = validation::run(snapshot, entrypoint, today);
            Linked::validated(entrypoint, snapshot.config(), options, validation)
        })))
    }
}
