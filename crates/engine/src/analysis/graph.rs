//! A dependency graph that owns its inputs.

use std::sync::Arc;

use link::internal::History;
use link::{Linked, Options};
use model::{Durations, RenderedEntrypoint};
use rayon::prelude::*;

use ::validation::Validation;

use crate::analysis::validation;
use crate::analysis::{Base, Control};
use crate::{AnalysisOptions, Snapshot, pool};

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
        self.validate_and_link(durations, &AnalysisOptions::default().control())
    }

    pub(crate) fn validate_and_link(
        &self,
        durations: &Durations,
        control: &Control,
    ) -> Vec<DependencyGraph> {
        let entrypoints = self.entrypoints().iter();
        let validations =
            entrypoints.map(|entrypoint| || validation::run(self, entrypoint, control));
        self.link(validations.collect(), durations, &[])
    }

    /// Links each entrypoint, for a cluster that has applied its entry in `bases` if it has one.
    /// Its validation runs beside the first steps.
    pub(crate) fn link<V: FnOnce() -> Validation + Send>(
        &self,
        validations: Vec<V>,
        durations: &Durations,
        bases: &[Option<Base<'_>>],
    ) -> Vec<DependencyGraph> {
        let link = |(index, validation)| self.link_one(index, validation, durations, bases);
        pool::install(|| validations.into_par_iter().enumerate().map(link).collect())
    }

    /// Validates and links only the entrypoint in a directory.
    pub(crate) fn graph_of(&self, path: &str, control: &Control) -> Option<DependencyGraph> {
        let entrypoints = self.entrypoints();
        let index = entrypoints.iter().position(|it| it.entrypoint == path)?;
        let validation = || validation::run(self, &entrypoints[index], control);
        Some(pool::install(|| {
            self.link_one(index, validation, &Durations::default(), &[])
        }))
    }

    pub(crate) fn link_one(
        &self,
        index: usize,
        validation: impl FnOnce() -> Validation + Send,
        durations: &Durations,
        bases: &[Option<Base<'_>>],
    ) -> DependencyGraph {
        let base = bases
            .get(index)
            .copied()
            .flatten()
            .map(|(graph, transition): Base<'_>| {
                link::internal::Base::new(graph.linked(), transition)
            });

        let inputs = Inputs {
            snapshot: self.clone(),
            durations: durations.clone(),
        };
        DependencyGraph(Arc::new(OwnedGraph::new(inputs, |inputs| {
            let entrypoint = &inputs.snapshot.entrypoints()[index];
            let options = Options {
                durations: Some(&inputs.durations),
            };
            let history = match &base {
                Some(base) => History::Applied(base),
                None if index < bases.len() => History::NewCluster,
                None => History::Unknown,
            };

            let config = inputs.snapshot.configs().of(&entrypoint.entrypoint);
            let inputs = link::internal::Inputs {
                entrypoint,
                config,
                extensions: &config.extensions,
                options,
                catalog: inputs.snapshot.catalog(),
                summaries: &inputs.snapshot.cache().summaries,
                history,
            };
            link::internal::link(&inputs, Box::new(validation))
        })))
    }
}
