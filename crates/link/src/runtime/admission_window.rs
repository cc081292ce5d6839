//! The time between the registration of a webhook and the readiness of its pods.
//!
//! A rejected apply is retried, so these edges add delay but never block an event.

use std::collections::BTreeMap;

use model::{ObjectId, Provision, RenderedEntrypoint};
use rustc_hash::FxHashSet;
use schedule::internal::reachable;
use schedule::{Delay, Event as Node, Graph};

use crate::graph::delay;
use crate::graph::order::Order;
use crate::lookup::linked::Linked;
use crate::types::{
    AdmissionWindow, Backend, Cause, Deployed, EdgeKind, Event, Phase, Reason, ResourceRef,
    Webhook, WindowOrder, object_span, waits_for,
};

/// Returns at most one window per intercepted component and serving workload.
pub(crate) fn find(linked: &Linked<'_>, order: &mut Order) -> Vec<AdmissionWindow> {
    let mut windows = Vec::new();
    for webhook in linked
        .runtime
        .webhooks
        .iter()
        .filter(|webhook| !webhook.intercepts.is_empty())
    {
        windows.extend(windows_of(linked, webhook, order).into_iter().flatten());
    }

    for webhook in &linked.runtime.registered_webhooks {
        let found = windows_of(linked, webhook, order).into_iter().flatten();
        // Kyverno registers the webhook of a policy only once it runs and has read the policy,
        // which is later than the start of the components that are applied with the policy.
        windows.extend(found.filter(|window| match window.order {
            WindowOrder::After if window.configuration != window.server => {
                let parents = &linked.world.components
                    [window.interception.object.component().index()]
                .parents;
                !parents.contains(&window.configuration.component().index())
            }
            WindowOrder::After | WindowOrder::Unordered => window.configuration == window.server,
            _ => false,
        }));
    }
    windows.sort_by_key(|window| (!window.interception.is_certain, window.order));

    let mut seen = FxHashSet::default();
    windows.retain(|window| seen.insert((window.server, window.interception.object.component())));
    windows
}

fn windows_of(
    linked: &Linked<'_>,
    webhook: &Webhook,
    order: &mut Order,
) -> Option<Vec<AdmissionWindow>> {
    let Backend::Workloads(workloads) = &webhook.backend else {
        return None;
    };

    let server = linked
        .all_deployed(workloads)
        .next()
        .filter(|server| !is_preinstalled(linked, *server))?;

    let healthy: Vec<Event> = linked
        .all_deployed(workloads)
        .flat_map(|workload| health_events(linked, workload))
        .collect();
    let mut is_guarded = |object| {
        healthy
            .iter()
            .any(|ready| linked.is_declared_before(order, ready, &event(object, Phase::Start)))
    };
    if is_guarded(webhook.configuration) {
        return None;
    }

    let node = |object, phase| linked.graph.find(&event(object, phase));
    let before = linked
        .graph
        .necessary(node(webhook.configuration, Phase::Applied)?);

    let after = linked
        .graph
        .after(node(webhook.configuration, Phase::Start)?);
    let mut windows = Vec::new();
    for interception in webhook
        .intercepts
        .iter()
        .filter(|found| !is_guarded(found.object))
    {
        let applied = node(interception.object, Phase::Applied)?.index();
        let order = if interception.object.component() == webhook.configuration.component() {
            WindowOrder::SameRelease
        } else if before.get(applied) == Some(&true) {
            WindowOrder::Before
        } else if after.get(applied) == Some(&true) {
            WindowOrder::After
        } else {
            WindowOrder::Unordered
        };

        let consumer = linked.world.component(interception.object.component())?;
        let (from, startup) = startup(linked, server);
        let wait = interception
            .is_certain
            .then(|| (from, startup.plus(linked.retry_pause(consumer))));
        windows.push(AdmissionWindow {
            configuration: webhook.configuration,
            server: server.id,
            interception: *interception,
            order,
            wait,
        });
    }

    Some(windows)
}

fn event(object: ObjectId, phase: Phase) -> Event {
    Event::Component(object.component().index(), phase)
}

/// Whether a helmfile or script installs the release before Flux starts.
fn is_preinstalled(linked: &Linked<'_>, server: Deployed<'_>) -> bool {
    let mut facts = linked.world.bootstrap_facts.iter();
    !linked.config.strict && facts.any(|fact| matches!(&fact.provides, Provision::Chart(name) if *name == server.component.key.name))
}

/// Returns the events that fire only once a workload is healthy.
fn health_events(linked: &Linked<'_>, workload: Deployed<'_>) -> Vec<Event> {
    let item = ResourceRef::of(workload.identity());
    let checks = linked.imports.iter().filter(|import| {
        import.cause == Cause::HealthCheck
            && import.place.item == item
            && import.place.cluster == workload.cluster()
    });
    let own =
        waits_for(workload.component, workload.object).then(|| event(workload.id, Phase::Ready));
    checks.map(|import| import.event()).chain(own).collect()
}

/// Returns an event and the time from it until a workload is healthy.
fn startup(linked: &Linked<'_>, server: Deployed<'_>) -> (Event, Delay) {
    let index = server.id.index();
    if linked.has_reconcile_event(server.owner(), index) {
        (Event::Working(server.owner(), index), Delay::ZERO)
    } else {
        (
            event(server.id, Phase::Applied),
            delay::reconcile(server.component, index),
        )
    }
}

/// Adds the edges of the windows with an order, except those that would block an event.
pub(crate) fn add_edges(
    world: &RenderedEntrypoint,
    windows: &[AdmissionWindow],
    order: WindowOrder,
    graph: &mut Graph<Event, Reason>,
) {
    let mut by_server: BTreeMap<usize, (Node, Vec<_>)> = BTreeMap::new();
    for window in windows.iter().filter(|window| window.order == order) {
        if let Some((from, delay)) = &window.wait
            && let Some(from) = graph.find(from)
        {
            by_server
                .entry(from.index())
                .or_insert((from, Vec::new()))
                .1
                .push((window.interception.object, *delay));
        }
    }

    if by_server.is_empty() {
        return;
    }

    let firing = graph.fire();
    for (from, waits) in by_server
        .into_values()
        .filter(|(from, _)| firing.fired(*from))
    {
        let ancestors = ancestors(graph, from);
        for (id, delay) in waits {
            let applied = graph.event(event(id, Phase::Applied));
            if let Some(object) = world.object(id)
                && !ancestors.contains(&applied)
            {
                graph.precede(
                    from,
                    applied,
                    delay,
                    Reason::new(EdgeKind::Admission, object_span(object, &["kind"])),
                );
            }
        }
    }
}

/// Returns an event and all events that it may wait for.
fn ancestors(graph: &Graph<Event, Reason>, event: Node) -> FxHashSet<Node> {
    FxHashSet::from_iter(reachable([event], |event| producers(graph, event)))
}

/// Returns the events that can meet the needs of an event.
pub(crate) fn producers(graph: &Graph<Event, Reason>, event: Node) -> impl Iterator<Item = Node> {
    let needs = graph
        .needs_of(event)
        .iter()
        .filter_map(|need| graph.get(*need));
    needs
        .flat_map(|need| &need.producers)
        .map(|producer| producer.event)
}
