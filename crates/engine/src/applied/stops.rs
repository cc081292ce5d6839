//! Decides which components of one revision Flux cannot apply, and how far it gets with each.

use std::collections::{BTreeMap, BTreeSet};

use config::Date;
use lint::internal::{FailedStep, Fault};
use model::{Component, ComponentKey, Identity, Object, RenderedEntrypoint};
use yaml::{Node, Span};

use super::components::Name;
use crate::DependencyGraph;

pub(super) type Stops = BTreeMap<Name, Stop>;

/// The reason why a component does not apply a revision in full.
#[derive(Clone)]
pub(super) struct Stop {
    pub cause: Cause,
    /// The component that has the cause. Another one waits for it, directly or not.
    pub origin: ComponentKey,
    pub reach: Reach,
    /// Whether Git alone proves it.
    pub is_certain: bool,
    /// The value that is the cause.
    pub span: Span,
    /// The entry of `dependsOn` through which it reaches this component.
    pub dependency: Option<Span>,
    /// The component's own objects that the API server rejects.
    pub rejected: BTreeSet<Identity>,
}

#[derive(Clone, PartialEq, Eq)]
pub(super) enum Cause {
    Suspension,
    Build,
    /// A dependency or the source is not in Git.
    MissingReference,
    /// Its dependencies form a cycle, or lead into one.
    Cycle,
    Rejected(Identity),
    /// The object is valid, but cannot replace the version that the cluster has.
    RejectedUpdate(Identity),
    Unhealthy(Identity),
}

/// What a component applies in spite of its failure. It prunes only with [`Reach::Everything`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Reach {
    Nothing,
    /// The kinds that kustomize-controller applies before the dry run of all others.
    FirstStages,
    /// Helm goes on after an object that fails.
    ValidObjects,
    /// Only the health check fails, which stops the dependents.
    Everything,
}

impl Stop {
    pub fn new(component: &Component, cause: Cause, reach: Reach, span: Span) -> Self {
        let rejected = match &cause {
            Cause::Rejected(object) | Cause::RejectedUpdate(object) => Some(object.clone()),
            _ => None,
        };
        Stop {
            cause,
            origin: component.key.clone(),
            reach: if rolls_back(component) {
                Reach::Nothing
            } else {
                reach
            },
            is_certain: true,
            span,
            dependency: None,
            rejected: rejected.into_iter().collect(),
        }
    }

    pub fn of_suspension(component: &Component) -> Self {
        let span = component
            .field(&["spec", "suspend"])
            .map_or(Span::NONE, |it| it.span);
        Stop::new(component, Cause::Suspension, Reach::Nothing, span)
    }

    pub fn of_update(owner: &Component, object: &Identity) -> Self {
        let cause = Cause::RejectedUpdate(object.clone());
        Stop::new(owner, cause, reach_of_apply(owner, object), Span::NONE)
    }

    fn of_fault(
        rendered: &RenderedEntrypoint,
        component: &Component,
        fault: &Fault,
    ) -> Option<Self> {
        let identity = |id| rendered.object(id).map(|it| it.identity.clone());
        let (cause, reach) = match fault.step {
            FailedStep::Build => (Cause::Build, Reach::Nothing),
            // If it exists at all, something unknown sets its namespace, and so that of its objects.
            _ if component.key.namespace.is_empty() => return None,
            FailedStep::FirstApply(id) => (Cause::Rejected(identity(id)?), Reach::Nothing),
            FailedStep::Apply(id) => (
                Cause::Rejected(identity(id)?),
                reach_of_apply(component, &identity(id)?),
            ),
            // The graph is that of an installation, which has a setting of its own.
            FailedStep::Health(_)
                if component
                    .release()
                    .is_some_and(|it| it.upgrade.disable_wait) =>
            {
                return None;
            }
            FailedStep::Health(id) => (Cause::Unhealthy(identity(id)?), Reach::Everything),
        };
        Some(Stop {
            is_certain: fault.is_certain,
            ..Stop::new(component, cause, reach, fault.span)
        })
    }

    /// Whether the component applies a new version of an object all the same.
    pub fn lets_through(&self, object: &Object) -> bool {
        match self.reach {
            Reach::Nothing => false,
            Reach::FirstStages => is_in_first_stages(&object.identity),
            Reach::ValidObjects => !self.rejected.contains(&object.identity),
            Reach::Everything => true,
        }
    }

    /// Whether somebody has stopped the component on purpose.
    pub fn is_suspension(&self) -> bool {
        self.cause == Cause::Suspension
    }

    pub fn has_same_cause(&self, other: &Stop) -> bool {
        self.cause == other.cause && self.origin == other.origin
    }

    /// Orders stops by their strength, the strongest first.
    fn rank(&self) -> (bool, bool, Reach) {
        (
            self.reach == Reach::Everything,
            !self.is_certain,
            self.reach,
        )
    }
}

fn reach_of_apply(component: &Component, rejected: &Identity) -> Reach {
    if component.release().is_some() {
        Reach::ValidObjects
    } else if is_in_first_stages(rejected) {
        Reach::Nothing
    } else {
        Reach::FirstStages
    }
}

pub(super) fn is_in_first_stages(identity: &Identity) -> bool {
    transition::is_crd(identity)
        || transition::is_namespace(identity)
        || identity.kind == "ClusterRole"
        || identity.kind.ends_with("Class")
}

/// Whether helm-controller undoes the last attempt of a failed upgrade.
fn rolls_back(component: &Component) -> bool {
    let Some(spec) = component.release() else {
        return false;
    };
    if spec.upgrade.retry_on_failure || spec.uninstalls_failed_upgrade {
        return false;
    }

    // With unlimited retries, no attempt is the last.
    let setting = component.field(&["spec", "upgrade", "remediation", "remediateLastFailure"]);
    spec.upgrade.retries < 0
        || setting
            .and_then(Node::as_bool)
            .unwrap_or(spec.upgrade.retries > 0)
}

/// Whether the Flux object is suspended, even if the snapshot treats it as resumed.
fn is_suspended(component: &Component) -> bool {
    component
        .field(&["spec", "suspend"])
        .and_then(Node::as_bool)
        == Some(true)
}

/// Returns the stops of some entrypoints. `known` has those that their objects do not show.
pub(super) fn of_graphs(graphs: &[DependencyGraph], known: &Stops, today: Date) -> Stops {
    graphs
        .iter()
        .flat_map(|graph| of_graph(graph, known, today))
        .collect()
}

pub(super) fn of_graph(graph: &DependencyGraph, known: &Stops, today: Date) -> Stops {
    without_unready(failures(graph, known, today))
}

/// Removes the components that apply everything, and only fail to become ready.
pub(super) fn without_unready(mut failures: Stops) -> Stops {
    failures.retain(|_, stop| stop.reach != Reach::Everything);
    failures
}

/// Returns the stops of an entrypoint, and its components that only fail to become ready.
pub(super) fn failures(graph: &DependencyGraph, known: &Stops, today: Date) -> Stops {
    let rendered = graph.entrypoint();
    let mut stops = Stops::new();

    // A suspended component does not even try, so this comes first.
    for component in rendered.components.iter().filter(|it| is_suspended(it)) {
        stops.insert(
            Name::new(rendered, component),
            Stop::of_suspension(component),
        );
    }
    for (name, stop) in known
        .iter()
        .filter(|(name, _)| name.entrypoint == rendered.entrypoint)
    {
        add(&mut stops, name.clone(), stop.clone());
    }
    for (name, stop) in super::references::cycles(rendered) {
        add(&mut stops, name, stop);
    }
    for fault in lint::internal::faults(graph.linked(), graph.snapshot().source_map(), today) {
        if let Some(component) = rendered.component(fault.component)
            && let Some(stop) = Stop::of_fault(rendered, component, &fault)
        {
            add(&mut stops, Name::new(rendered, component), stop);
        }
    }

    // `deploy` applies a cluster file, and the Flux tree is only its model.
    if graph.snapshot().packages().file.is_some() {
        stops.retain(|_, stop| stop.cause == Cause::Build);
    } else if !stops.is_empty() {
        add_waiters(rendered, &mut stops);
    }
    stops
}

/// Records a stop, unless the component has one that is as strong. Returns whether it did.
fn add(stops: &mut Stops, name: Name, mut stop: Stop) -> bool {
    let Some(current) = stops.get_mut(&name) else {
        stops.insert(name, stop);
        return true;
    };

    let is_stronger = stop.rank() < current.rank();
    if is_stronger {
        std::mem::swap(current, &mut stop);
    }
    if stop.is_certain || !current.is_suspension() {
        current.rejected.append(&mut stop.rejected);
    }
    is_stronger
}

/// Extends each certain stop to the components that wait for the stopped one.
fn add_waiters(rendered: &RenderedEntrypoint, stops: &mut Stops) {
    let mut components = BTreeMap::new();
    let mut dependents: BTreeMap<Name, Vec<(&Component, Span)>> = BTreeMap::new();
    for component in &rendered.components {
        let name = Name::new(rendered, component);
        // An expression can accept a dependency that is not ready.
        for entry in component
            .spec
            .depends_on()
            .iter()
            .filter(|it| !it.ready_expr)
        {
            dependents
                .entry(name.dependency(entry))
                .or_default()
                .push((component, entry.span));
        }
        components.insert(name, component);
    }

    let mut pending = Vec::from_iter(stops.keys().cloned());
    while let Some(name) = pending.pop() {
        let (Some(stopped), Some(stop)) = (components.get(&name), stops.get(&name)) else {
            continue;
        };
        if !stop.is_certain {
            continue;
        }
        let inherited = Stop {
            rejected: BTreeSet::new(),
            reach: Reach::Nothing,
            ..stop.clone()
        };

        let mut waiters = Vec::new();
        for &(dependent, span) in dependents.get(&name).into_iter().flatten() {
            // A suspended component stays ready. But kustomize-controller also requires a dependency
            // with the same source to have applied the same revision.
            let compares_revisions =
                dependent.path().is_some() && dependent.source == stopped.source;
            if !inherited.is_suspension() || compares_revisions {
                let dependency = Some(span);
                waiters.push((
                    dependent,
                    Stop {
                        dependency,
                        ..inherited.clone()
                    },
                ));
            }
        }
        for parent in stopped
            .parents
            .iter()
            .filter_map(|at| rendered.components.get(*at))
        {
            if !inherited.is_suspension() && checks_health_of(parent, stopped) {
                waiters.push((
                    parent,
                    Stop {
                        reach: Reach::Everything,
                        ..inherited.clone()
                    },
                ));
            }
        }

        for (waiter, stop) in waiters {
            let name = Name::new(rendered, waiter);
            if add(stops, name.clone(), stop) {
                pending.push(name);
            }
        }
    }
}

/// Whether a Kustomization is ready only if one of its children is.
fn checks_health_of(parent: &Component, child: &Component) -> bool {
    let Some(child) = child.object.as_ref().map(|it| &it.identity) else {
        return false;
    };
    let is_listed = parent.health_checks().iter().any(|check| {
        check.kind == child.kind && check.namespace == child.namespace && check.name == child.name
    });

    let has_expressions = parent.field(&["spec", "healthCheckExprs"]).is_some();
    parent.path().is_some() && !has_expressions && (parent.waits_for_all() || is_listed)
}
