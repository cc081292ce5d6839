//! Objects from another revision that take the place of those which cannot be rendered, or which
//! Flux has not applied.

use std::sync::Arc;

use ecow::EcoString;
use model::internal::Summaries;
use model::{
    Component, ComponentId, ComponentKey, Identity, Object, Problem, Rendered, RenderedEntrypoint,
    State,
};
use rustc_hash::{FxHashMap, FxHashSet};
use yaml::Span;

use crate::extract::extract;
use crate::release::compose::effects::{Charts, Inputs};
use crate::repository::files::FileLog;
use crate::support::usage::Usage;
use crate::walk::component::Slot;

/// The stand-ins of components, by entrypoint, cluster and key.
#[derive(Clone, Default)]
pub struct StandIns {
    results: FxHashMap<(EcoString, EcoString, ComponentKey), StandIn>,
    /// The earlier versions of Kustomizations and of their variables.
    delayed: FxHashMap<(EcoString, EcoString, Identity), Arc<Object>>,
}

#[derive(Clone)]
enum StandIn {
    /// The objects that complete an unavailable component. It remains partial.
    Unavailable(Vec<Arc<Object>>),
    /// The objects that a component has in the cluster, with the build that they are from.
    Applied(State, Option<Arc<EarlierBuild>>),
}

/// What the build of a component in an earlier commit yields besides its objects.
pub struct EarlierBuild {
    problems: Vec<Problem>,
    usage: Usage,
    hook_events: Vec<EcoString>,
    inputs: Option<Arc<Inputs>>,
}

impl EarlierBuild {
    /// Collects the build of a component from the results of a render.
    pub fn new(
        rendered: &RenderedEntrypoint,
        id: ComponentId,
        charts: &Charts,
        files: &FileLog,
    ) -> Option<Self> {
        let component = rendered.component(id)?;
        let hook_events = component.release().map(|spec| spec.hook_events.clone());
        Some(EarlierBuild {
            problems: component.problems.clone(),
            usage: files
                .usages
                .get(&rendered.entrypoint)?
                .get(id.index())?
                .clone(),
            hook_events: hook_events.unwrap_or_default(),
            inputs: charts.inputs(&rendered.entrypoint, id),
        })
    }
}

impl StandIns {
    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.results.is_empty() && self.delayed.is_empty()
    }

    /// Makes builds read the `old` version of a Kustomization, ConfigMap or Secret, as they do until
    /// the `new` one is applied.
    pub fn delay(
        &mut self,
        entrypoint: &EcoString,
        cluster: &EcoString,
        old: Option<&Object>,
        new: &Object,
    ) {
        // An optional source that does not exist yet has no variables.
        let absent = Object {
            node: Arc::new(yaml::Node::null()),
            ..new.clone()
        };
        self.delayed.insert(
            (entrypoint.clone(), cluster.clone(), new.identity.clone()),
            detach(old.unwrap_or(&absent)),
        );
    }

    /// Returns the version of an object that builds read, if that is an earlier one.
    pub(super) fn delayed(
        &self,
        entrypoint: &EcoString,
        cluster: &EcoString,
        new: &Object,
    ) -> Option<&Arc<Object>> {
        self.delayed
            .get(&(entrypoint.clone(), cluster.clone(), new.identity.clone()))
    }

    /// Lets a component provide what it provides in the `other` revision, if it is unavailable.
    pub fn if_unavailable(&mut self, entrypoint: &EcoString, other: &Component) {
        self.insert(
            entrypoint,
            other,
            StandIn::Unavailable(detached(other.objects())),
        );
    }

    /// Replaces the objects of a component with those that it has in the cluster. Without `build`,
    /// it keeps its own inputs.
    ///
    /// The objects keep their spans, so their revisions must share a cache with this one, and stay
    /// alive as long as it does.
    pub fn pin(
        &mut self,
        entrypoint: &EcoString,
        component: &Component,
        objects: State,
        build: Option<EarlierBuild>,
    ) {
        self.insert(
            entrypoint,
            component,
            StandIn::Applied(objects, build.map(Arc::new)),
        );
    }

    fn insert(&mut self, entrypoint: &EcoString, component: &Component, stand_in: StandIn) {
        let id = (
            entrypoint.clone(),
            component.home.clone(),
            component.key.clone(),
        );
        self.results.insert(id, stand_in);
    }

    /// Completes or replaces the latest result of a component.
    pub(super) fn apply(&self, entrypoint: &EcoString, slot: &mut Slot, summaries: &Summaries) {
        let id = (
            entrypoint.clone(),
            slot.flux_cluster.clone(),
            slot.key.clone(),
        );

        let state = match (self.results.get(&id), &slot.state) {
            _ if slot.skip_reason().is_some() => return,
            (Some(StandIn::Unavailable(others)), State::Opaque(reason)) => {
                slot.release.hook_events.clear();
                State::Partial(completed(&[], others), reason.clone())
            }
            (Some(StandIn::Unavailable(others)), State::Partial(own, reason)) => {
                slot.release.hook_events.clear();
                State::Partial(completed(&own.objects, others), reason.clone())
            }
            (Some(StandIn::Applied(objects, build)), _) => {
                replace_build(slot, build.as_deref());
                objects.clone()
            }
            _ => return,
        };

        if let State::Rendered(all) | State::Partial(all, _) = &state {
            slot.definitions = extract(&all.objects, summaries);
        }
        // Restoring the values of its Secrets would undo the stand-in.
        slot.release.has_digests = false;
        slot.state = state;
    }
}

fn replace_build(slot: &mut Slot, earlier: Option<&EarlierBuild>) {
    // A build that lacks remote content would fail at the end of the walk.
    if matches!(slot.state, State::Failed(_)) || slot.lacks_remote_content() {
        slot.problems.clear();
        slot.release.unfetched = None;
    }

    if let Some(earlier) = earlier {
        slot.problems.clone_from(&earlier.problems);
        slot.usage.clone_from(&earlier.usage);
        slot.release.hook_events.clone_from(&earlier.hook_events);
        slot.release.inputs.clone_from(&earlier.inputs);
    }
}

fn detached(objects: &[Arc<Object>]) -> Vec<Arc<Object>> {
    objects.iter().map(|it| detach(it)).collect()
}

/// Removes the spans of an object, so that no finding points into another revision.
fn detach(object: &Object) -> Arc<Object> {
    let mut object = object.clone();
    Arc::make_mut(&mut object.node).each_span(&mut |span| *span = Span::NONE);
    Arc::new(object)
}

fn completed(own: &[Arc<Object>], others: &[Arc<Object>]) -> Rendered {
    let known: FxHashSet<_> = own.iter().map(|object| &object.identity).collect();
    let missing = others.iter().filter(|it| !known.contains(&it.identity));
    Rendered {
        objects: own.iter().chain(missing).cloned().collect(),
    }
}
