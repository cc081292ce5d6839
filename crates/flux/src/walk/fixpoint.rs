//! Walks one entrypoint to a fixpoint. Components are built in rounds and rebuilt only when
//! their inputs change.

use std::sync::Arc;

use ecow::EcoString;
use model::internal::FluxChange;
use model::{ComponentKey, Object, RenderedEntrypoint, Spec};
use rayon::prelude::*;
use rustc_hash::FxHashMap;

use crate::Progress;
use crate::content::{CompositeArtifact, SourceTable};
use crate::entrypoint::{BootstrapOrigin, Entrypoint, RootSource};
use crate::objects::flux_version::FluxHints;
use crate::objects::values::{Provider, Values, ValuesSource};
use crate::objects::{controllers, flux_version, spec};
use crate::repository::build_inputs::BuildInputs;
use crate::repository::provisioning::versions::{self, Pin, Product};
use crate::support::in_cluster::InCluster;
use crate::walk::capabilities::ClusterCapabilities;
use crate::walk::component::{Cluster, KustomizeController, Slot};
use crate::walk::plan::{ComponentInputs, Plan};
use crate::walk::{StandIns, build, helm_release, job_order};
use crate::workspace::Workspace;

/// A walk from one entrypoint.
pub(crate) struct Walk<'a> {
    pub workspace: &'a Workspace<'a>,
    pub entrypoint: Entrypoint,
    pub slots: Vec<Slot>,
    pub index: FxHashMap<InCluster<ComponentKey>, usize>,
    pub composites: Vec<CompositeArtifact>,
    /// The capabilities in the latest round.
    pub(super) registered: ClusterCapabilities,
    pub hints: FluxHints,
    pub flags: model::ControllerFlags,
    /// The Flux version in the provisioning files.
    pub flux_pin: Option<Pin>,
    /// The Kubernetes version in the provisioning files.
    pub kubernetes_pin: Option<Pin>,
    /// Whether the version in `hints` comes from the record of the cluster.
    pub flux_is_recorded: bool,
    /// The releases that the manifests allow, once they have been inferred.
    pub possible_versions: Option<model::Versions>,
    /// Whether the root and its source are explicit or have already been inferred.
    pub inferred: bool,
    /// The components that exceeded a limit in this round, with their errors.
    pub over_limit: FxHashMap<usize, EcoString>,
    /// The number of components that were created by recursion.
    pub recursive: usize,
    /// The objects of components that cannot be built.
    pub stand_ins: Option<&'a StandIns>,
}

/// The root component's slot.
pub(crate) const ROOT: usize = 0;

/// The number of builds between checks for runaway growth.
const BATCH_SIZE: usize = 256;

/// Plans with their slots.
type Round = Vec<(usize, Plan)>;

/// The changed plans of one round.
#[derive(Default)]
struct Plans {
    /// Components whose references all resolve.
    ready: Round,
    /// Components that refer to an object that has not been rendered yet.
    waiting: Round,
}

impl<'a> Walk<'a> {
    pub fn new(workspace: &'a Workspace<'a>, entrypoint: Entrypoint, pins: &[Pin]) -> Self {
        let mut walk = Walk {
            workspace,
            slots: Vec::new(),
            index: FxHashMap::default(),
            composites: Vec::new(),
            registered: FxHashMap::default(),
            hints: FluxHints::default(),
            flags: model::ControllerFlags::default(),
            flux_pin: versions::select(pins, Product::Flux, &entrypoint.path),
            kubernetes_pin: versions::select(pins, Product::Kubernetes, &entrypoint.path),
            flux_is_recorded: false,
            possible_versions: None,
            over_limit: FxHashMap::default(),
            recursive: 0,
            stand_ins: None,
            inferred: entrypoint.bootstrap.origin != BootstrapOrigin::Implied,
            entrypoint,
        };

        let kustomization = walk.entrypoint.bootstrap.kustomization.clone();
        if let Some(key) = spec::component_key(&kustomization) {
            walk.add(EcoString::new(), key, 0);
            walk.define_root(&kustomization);
        }

        walk
    }

    /// Walks until nothing changes. Also returns the input files of the builds.
    pub fn run(
        mut self,
        progress: &(dyn Fn(Progress<'_>) + Sync),
    ) -> (RenderedEntrypoint, Vec<BuildInputs>) {
        loop {
            self.find_components();
            if self.fail_over_limit() {
                continue;
            }
            if self.restore_secret_values() {
                continue;
            }

            let (plans, waiting) = self.changed_plans().select_round();
            if plans.is_empty() && !self.infer_versions() {
                break;
            }

            let built = plans.iter().map(|(index, _)| *index).collect();
            if self.run_round(plans, progress) == 0 {
                self.run_waiting(built, waiting, progress);
            }
        }

        let build_inputs = self.build_inputs();
        (self.finish(), build_inputs)
    }

    /// Runs plans in batches. Stops early if they define many components, so that the limits are
    /// checked before these multiply further. The next round plans the remainder again.
    /// Returns the number of components that they define.
    pub(super) fn run_round(
        &mut self,
        plans: Vec<(usize, Plan)>,
        progress: &(dyn Fn(Progress<'_>) + Sync),
    ) -> usize {
        let mut plans = plans.into_iter();
        let mut defined = 0;
        while !plans.as_slice().is_empty() && defined <= self.slots.len() {
            defined += self.run_batch(plans.by_ref().take(BATCH_SIZE).collect(), progress);
        }
        defined
    }

    /// Runs plans in parallel and returns the number of components that they define.
    fn run_batch(
        &mut self,
        plans: Vec<(usize, Plan)>,
        progress: &(dyn Fn(Progress<'_>) + Sync),
    ) -> usize {
        let planned: Vec<usize> = plans.iter().map(|(index, _)| *index).collect();
        let jobs = plans
            .into_iter()
            .filter_map(|(index, plan)| Some((index, self.slots.get_mut(index)?.schedule(plan)?)));
        let workspace = self.workspace;
        let jobs = job_order::sort(workspace, jobs.collect());
        let built: Vec<_> = jobs
            .into_iter()
            .par_bridge()
            .map(|(index, job)| {
                let outcome = build::build(workspace, &job);
                progress(Progress::Built(&job.key));
                (index, outcome)
            })
            .collect();

        let mut defined = 0;
        for (index, outcome) in built {
            defined += outcome.definitions.components.len();
            if let Some(slot) = self.slots.get_mut(index) {
                slot.set_result(outcome);
                helm_release::use_live_result(workspace, &self.entrypoint.path, slot);
            }
        }

        if let Some(stand_ins) = self.stand_ins {
            for index in planned {
                if let Some(slot) = self.slots.get_mut(index) {
                    let inputs = slot.release.inputs.as_ref().map(Arc::as_ptr);
                    stand_ins.apply(&self.entrypoint.path, slot, &workspace.summaries);

                    // The release of an earlier commit can have been upgraded too.
                    if inputs != slot.release.inputs.as_ref().map(Arc::as_ptr) {
                        helm_release::use_live_result(workspace, &self.entrypoint.path, slot);
                    }
                }
            }
        }

        defined
    }

    /// Returns new plans for the components that are out of date.
    fn changed_plans(&mut self) -> Plans {
        let flux = self.assumed_flux();
        let controller = KustomizeController {
            strict: flux_version::is_strict(&flux),
            replaces_images: self.predates(&FluxChange::MergedImages(Vec::new())),
        };
        let skips_hooks = flux_version::post_render_skips_hooks(&flux);
        let implied = self.entrypoint.bootstrap.origin == BootstrapOrigin::Implied;
        let values = self.values();
        let capabilities = self.capabilities();
        let mut composites = std::mem::take(&mut self.composites);

        let root = &self.entrypoint.bootstrap.source;
        let mut sources = sources(
            self.workspace,
            &self.entrypoint.path,
            root,
            &self.slots,
            &mut composites,
        );
        sources.register_auth(&values);
        prefetch(&self.slots, &sources);

        let fallbacks = self.source_fallbacks(&sources);
        let mut changed = Plans::default();
        for (index, slot) in self
            .slots
            .iter()
            .enumerate()
            .filter(|(_, slot)| slot.reachable)
        {
            let (mut plan, missing) = match &slot.spec {
                Spec::Kustomization(_) if self.root_may_substitute_path(slot) => (
                    slot.plan_with(Err("its path contains an unknown value".into())),
                    false,
                ),
                Spec::Kustomization(spec) => {
                    let fallback = fallbacks.contains(&index);
                    slot.plan_kustomization(
                        index,
                        spec,
                        &mut sources,
                        &values,
                        controller,
                        fallback,
                    )
                }
                Spec::ResourceSet(_) => slot.plan_resource_set(&self.slots),
                Spec::HelmRelease(spec) => {
                    let flags = self.flags.for_object(
                        &slot.flux_cluster,
                        controllers::HELM,
                        Some(&slot.node),
                    );
                    let helm3 = skips_hooks || flags.is_enabled("UseHelm3Defaults");
                    let cluster = Cluster {
                        capabilities: capabilities.of(slot),
                        helm3,
                    };
                    slot.plan_release(spec, &mut sources, &values, cluster)
                }
            };

            if index == ROOT && implied {
                self.fall_back_to_repository(&mut plan);
            }
            if !slot.refused && !slot.is_up_to_date(&plan) {
                changed.add(index, plan, missing);
            }
        }

        for slot in &mut self.slots {
            slot.had_source |= slot
                .spec
                .source()
                .is_some_and(|source| sources.is_known(&slot.flux_cluster, &source.into()));
        }

        drop(sources);
        self.composites = composites;
        self.registered = capabilities.registered;
        changed
    }

    /// Indexes the ConfigMaps and Secrets of all components.
    pub(super) fn values(&self) -> Values<'a> {
        let own = self.workspace.settings_of(&self.entrypoint.path);
        let mut values = Values::new(own, &self.workspace.settings.substitutions);
        for slot in reachable(&self.slots) {
            values.add_clone_rules(&slot.target_cluster, &slot.definitions.clone_rules);
            for provider in &slot.definitions.values {
                let earlier = match &provider.content {
                    ValuesSource::Object(object) => self
                        .delayed(&slot.target_cluster, object)
                        .and_then(Provider::of),
                    _ => None,
                };
                let provider = earlier.as_ref().unwrap_or(provider);
                values.add(
                    &slot.target_cluster,
                    &super::tenant::readable(self.workspace, provider),
                );
            }
        }

        if let Some(record) = self.workspace.record_of(&self.entrypoint.path) {
            let local = reachable(&self.slots).filter(|slot| slot.target_cluster.is_empty());
            values.add_record(record, local.flat_map(Slot::objects));
        }
        values
    }

    /// Returns the earlier version that takes the place of an object in a cluster.
    pub(super) fn delayed(&self, cluster: &EcoString, object: &Object) -> Option<&'a Arc<Object>> {
        self.stand_ins?
            .delayed(&self.entrypoint.path, cluster, object)
    }
}

/// Returns the components that are reachable in this round.
pub(crate) fn reachable(slots: &[Slot]) -> impl Iterator<Item = &Slot> {
    slots.iter().filter(|slot| slot.reachable)
}

/// Indexes the sources of all components.
pub(crate) fn sources<'a>(
    workspace: &'a Workspace<'a>,
    entrypoint: &str,
    root: &'a RootSource,
    slots: &[Slot],
    composites: &'a mut Vec<CompositeArtifact>,
) -> SourceTable<'a> {
    let mut sources = SourceTable::new(workspace, entrypoint, root, composites);
    for slot in reachable(slots) {
        sources.add(&slot.target_cluster, &slot.definitions);
    }
    for definition in &root.others {
        let entry = sources
            .definitions
            .entry(InCluster::local(definition.key.clone()));
        entry.or_insert_with(|| definition.clone());
    }
    sources
}

/// Starts fetching the sources of all Kustomizations that are not suspended.
fn prefetch(slots: &[Slot], sources: &SourceTable<'_>) {
    for slot in reachable(slots).filter(|slot| !slot.suspended) {
        if let Spec::Kustomization(spec) = &slot.spec
            && let Some(source) = &spec.source
        {
            sources.prefetch(&slot.flux_cluster, &source.into());
        }
    }
}

impl Plans {
    fn add(&mut self, index: usize, plan: Plan, missing: bool) {
        let list = if missing {
            &mut self.waiting
        } else {
            &mut self.ready
        };
        list.push((index, plan));
    }

    /// Selects the plans to run. Waiting components run only if no ready component needs a
    /// build; otherwise they are returned second.
    fn select_round(mut self) -> (Round, Round) {
        // A plan without a build cannot provide a missing object.
        let build = |(_, plan): &(usize, Plan)| plan.inputs.is_ok();
        if !self.ready.iter().any(build) {
            self.ready.append(&mut self.waiting);
        }

        // Build Kustomizations first: they register most of the APIs that charts query.
        let has_kind =
            |plan: &Plan, kind: fn(&ComponentInputs) -> bool| plan.inputs.as_ref().is_ok_and(kind);
        let is_release = |inputs: &ComponentInputs| matches!(inputs, ComponentInputs::Release(_));
        let kustomization =
            |inputs: &ComponentInputs| matches!(inputs, ComponentInputs::Kustomization(_));
        if self
            .ready
            .iter()
            .any(|(_, plan)| has_kind(plan, kustomization))
        {
            self.ready.retain(|(_, plan)| !has_kind(plan, is_release));
        }

        (self.ready, self.waiting)
    }
}
