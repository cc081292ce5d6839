//! Runs the steps that build a [`Linked`].

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, OnceLock};

use catalog::internal::Catalog;
use config::{Config, Extensions};
use model::internal::{Summaries, Summary};
use model::{Durations, RenderedEntrypoint};
use rayon::prelude::*;
use rustc_hash::FxHashMap;
use schedule::Graph;
use validation::Validation;

use crate::collect::contracts::Contracts;
use crate::collect::controllers::Controllers;
use crate::collect::effects::{self, BuildEffects};
use crate::collect::exports::Exports;
use crate::collect::imports;
use crate::collect::preexisting::Preexisting;
use crate::collect::surroundings::Surroundings;
use crate::collect::workloads::Workloads;
use crate::graph::events::{self, GraphOptions};
use crate::graph::waits::suspended_sources;
use crate::lookup::linked::{Linked, rank};
use crate::lookup::unrendered::has_unknown_objects;
use crate::needs::base::History;
use crate::types::{Event, Import, Inventory, Reason, Stages, object_id};

/// Optional inputs in addition to the repository and its configuration.
#[derive(Clone, Copy, Debug, Default)]
pub struct Options<'a> {
    /// Reconciliation times measured in a cluster.
    pub durations: Option<&'a Durations>,
}

/// Validates the objects of an entrypoint.
pub type Validate<'a> = Box<dyn FnOnce() -> Validation + Send + 'a>;

/// All inputs of a graph.
pub struct Inputs<'a, 'b> {
    /// The rendered entrypoint.
    pub entrypoint: &'a RenderedEntrypoint,
    /// The user's configuration.
    pub config: &'a Config,
    /// The keys of the configuration that [`Config`] has no field for.
    pub extensions: &'a Extensions,
    /// The optional inputs.
    pub options: Options<'a>,
    /// The catalog, with the entries of the repository.
    pub catalog: &'b Catalog,
    /// What earlier graphs have derived from the same builds.
    pub summaries: &'b Summaries,
    /// What the cluster has applied before.
    pub history: History<'b, 'b>,
}

impl<'a> Linked<'a> {
    /// Builds the dependency graph of an entrypoint.
    pub fn new(world: &'a RenderedEntrypoint, config: &'a Config) -> Self {
        Self::with(world, config, Options::default())
    }

    /// Builds the dependency graph with additional inputs.
    pub fn with(world: &'a RenderedEntrypoint, config: &'a Config, options: Options<'a>) -> Self {
        Self::validated(world, config, options, Validation::run(world, config))
    }

    /// Builds the dependency graph from the results of a validation that the caller has run.
    pub fn validated(
        world: &'a RenderedEntrypoint,
        config: &'a Config,
        options: Options<'a>,
        validation: Validation,
    ) -> Self {
        let inputs = Inputs {
            entrypoint: world,
            config,
            extensions: Extensions::defaults(),
            options,
            catalog: Catalog::built_in(),
            summaries: &Summaries::default(),
            history: History::Unknown,
        };
        Self::from_inputs(&inputs, Box::new(|| validation))
    }

    /// Builds the dependency graph. `validate` runs beside the first steps.
    pub(crate) fn from_inputs(inputs: &Inputs<'a, '_>, validate: Validate<'_>) -> Self {
        let (world, config, history) = (inputs.entrypoint, inputs.config, inputs.history);
        let base = history.base();
        let components = world.components.iter().enumerate();
        let ranked = if world.standalone {
            Vec::new()
        } else {
            ranked(world)
        };

        let contracts = Contracts::bind(world);
        let values = model::internal::all_effective_values(world);
        let catalog = inputs.catalog.with_producers(&config.producers);
        let listed = catalog.clone();

        // A repository's own entries share one budget per graph, so their results cannot be kept.
        let summaries = if catalog.is_built_in() {
            inputs.summaries.of_entrypoint(world)
        } else {
            Summaries::default().of_entrypoint(world)
        };
        let workloads: Vec<_> = summaries
            .par_iter()
            .map(|summary| Workloads::of(summary, &catalog))
            .collect();

        let ((exports, effects, found), (validation, (is_incomplete, inventory, stages, given))) =
            rayon::join(
                || exports_and_imports(world, &values, &ranked, &contracts, catalog, &summaries),
                || {
                    rayon::join(validate, || {
                        let components = world.components.iter();
                        (
                            components.clone().map(has_unknown_objects).collect(),
                            Inventory::new(world, &ranked, &summaries, &|id| {
                                let mut pods =
                                    workloads[id.component().index()].of_object(id.index());
                                pods.next().map(|it| &it.pod.template)
                            }),
                            components.map(|it| Stages::of(world, it)).collect(),
                            Preexisting::of(world, config, listed),
                        )
                    })
                },
            );
        let given = given.without_absent_secrets(&exports);

        let (mut imports, mut declared, mut mentions) =
            (Vec::new(), FxHashMap::default(), Vec::new());
        imports.reserve_exact(found.iter().map(|it| it.imports.len()).sum());

        for found in found {
            declared.extend(
                found
                    .declared
                    .into_iter()
                    .map(|(at, it)| (imports.len() + at, it)),
            );
            imports.extend(found.imports);
            mentions.extend(found.mentions);
        }

        let ranges = ranges(&imports, world.components.len());
        let needing = imports.iter();
        let reconciled_objects = needing
            .filter_map(|import| Some(object_id(import.component, import.acting?)))
            .chain(components.clone().flat_map(|(at, component)| {
                let sources = suspended_sources(component);
                sources.map(move |(position, _)| object_id(at, position))
            }))
            .collect();

        let mut by_key: FxHashMap<_, FxHashMap<_, _>> = FxHashMap::default();
        for (at, component) in components {
            let cluster = by_key.entry(component.home.clone()).or_default();
            cluster.insert(component.key.clone(), at);
        }

        let mut linked = Linked {
            world,
            config,
            extensions: inputs.extensions,
            exports,
            resolutions: imports.iter().map(|_| OnceLock::new()).collect(),
            imports,
            summaries,
            workloads,
            effects,
            given,
            validation,
            graph: Graph::new(),
            firing: Graph::<Event, Reason>::new().fire(),
            deadlocks: Vec::new(),
            controllers: Controllers::of(world, config),
            durations: inputs
                .options
                .durations
                .filter(|durations| !durations.is_empty()),
            contracts,
            by_key,
            ranked,
            reconciled_objects,
            timing: OnceLock::new(),
            inventory,
            runtime: Default::default(),
            hints: vec![OnceLock::new(); world.components.len()],
            stages,
            untriggered: OnceLock::new(),
            values,
            children: children(world),
            assumed: BTreeMap::new(),
            missing: BTreeMap::new(),
            additions: Default::default(),
            assumed_variables: BTreeMap::new(),
            new_variables: Default::default(),
            assumptions: Vec::new(),
            broken_references: Vec::new(),
            declared,
            suspects: Vec::new(),
            spellings: Default::default(),
            search_index: OnceLock::new(),
            component_index: OnceLock::new(),
            precedence: OnceLock::new(),
            blocking: OnceLock::new(),
            ranges,
            is_incomplete,
        };
        linked.assume_variables(history);
        if let Some(base) = base {
            linked.additions = base.additions(&linked);
        }

        (linked.graph, ()) = rayon::join(
            || events::graph(&linked, GraphOptions::NECESSARY),
            || {
                linked.search_index();
            },
        );

        // The decisions depend on the declared order of components, which they do not change.
        let is_stale =
            linked.decide_needs(history) | linked.assume_in_deadlocks() | linked.check_references();
        let ((graph, suspects), (assumptions, runtime)) = rayon::join(
            || {
                (
                    is_stale.then(|| events::graph(&linked, GraphOptions::NECESSARY)),
                    linked.find_suspects(mentions, base),
                )
            },
            || (linked.list_assumptions(), linked.analyse_runtime()),
        );

        if let Some(graph) = graph {
            linked.graph = graph;
        }

        (linked.assumptions, linked.runtime) = (assumptions, runtime);
        (linked.suspects, linked.spellings) = suspects;
        linked.add_runtime_edges();
        linked.firing = linked.graph.fire();
        linked.deadlocks = linked.find_deadlocks();
        linked
    }
}

fn exports_and_imports(
    world: &RenderedEntrypoint,
    values: &[Option<yaml::Node>],
    ranked: &[usize],
    contracts: &Contracts<'_>,
    catalog: Catalog,
    summaries: &[Arc<Summary>],
) -> (Exports, Vec<BuildEffects>, Vec<imports::Found>) {
    let effects: Vec<_> = summaries
        .par_iter()
        .map(|summary| effects::of(summary, &catalog))
        .collect();
    let mut exports = Exports::of(world, ranked, catalog, summaries, &effects, values);
    contracts.export(world, &mut exports);

    let of_component = |&at: &usize| {
        let (component, values) = (&world.components[at], values[at].as_ref());
        let surroundings = Surroundings::new(world, &exports, at, values);
        let mut found = imports::of(at, component, values, &surroundings, &summaries[at]);
        found
            .imports
            .extend(contracts.imports(at, component, &exports));
        found
    };
    let found = ranked.par_iter().map(of_component).collect();
    (exports, effects, found)
}

/// Returns the component indices sorted by key, roots first.
fn ranked(world: &RenderedEntrypoint) -> Vec<usize> {
    let mut ranked: Vec<usize> = (0..world.components.len()).collect();
    ranked.sort_by_key(|at| rank(&world.components[*at]));
    ranked
}

/// Returns the range of each component in `imports`, which must be grouped by component.
fn ranges(imports: &[Import], components: usize) -> Vec<Range<usize>> {
    let mut ranges = vec![0..0; components];
    for (at, import) in imports.iter().enumerate() {
        if let Some(range) = ranges.get_mut(import.component) {
            let start = if range.start == range.end {
                at
            } else {
                range.start
            };
            *range = start..at + 1;
        }
    }
    ranges
}

/// Returns the children of every component.
fn children(world: &model::RenderedEntrypoint) -> Vec<Vec<usize>> {
    let mut children = vec![Vec::new(); world.components.len()];
    for (at, component) in world.components.iter().enumerate() {
        for parent in &component.parents {
            if let Some(slot) = children.get_mut(*parent) {
                slot.push(at);
            }
        }
    }
    children
}
