//! FL-O003: components that only the repository or only the cluster has.

use ecow::eco_format;
use link::Linked;
use observed::State;

use crate::message::message;
use crate::query::cluster::Observed;
use crate::{Evidence, FindingKey, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-O003",
    name: "not-compared",
    severity: Severity::Info,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a component exists only in the repository or only in the cluster",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(observed) = sink.observed() else {
        return;
    };

    for (at, component) in linked.world.components.iter().enumerate() {
        if component.suspended || observed.of(linked, at).is_some() {
            continue;
        }

        // An export of Flux's own kinds has no ResourceSets.
        let is_exported = component.resource_set().is_none()
            || observed
                .state
                .iter()
                .any(|(key, _)| key.kind == component.key.kind);
        if component.home.is_empty() && is_exported {
            only_in_repository(linked, &observed, at, sink);
        }
    }
    only_in_cluster(linked, &observed, sink);
}

fn only_in_repository(
    linked: &Linked<'_>,
    observed: &Observed<'_>,
    at: usize,
    sink: &mut Sink<'_>,
) {
    let Some(component) = linked.component(at) else {
        return;
    };

    let name = linked.name(at);
    let mut report = sink
        .report(
            [at],
            message!("`{name}` is in the repository but not in the cluster"),
        )
        .key(&name)
        .at(component.span());

    for parent in &component.parents {
        let is = match observed.of(linked, *parent).map(|state| &state.state) {
            None => "is not in the cluster either",
            Some(State::Suspended) => "is suspended",
            Some(State::Failing { .. }) => "is not ready",
            Some(State::Undecided) => "is still reconciling",
            Some(State::Ready) => "is ready, but may be at a different commit",
        };
        report = report.detail(eco_format!("its parent `{}` {is}", linked.name(*parent)));
    }
    report.done();
}

fn only_in_cluster(linked: &Linked<'_>, observed: &Observed<'_>, sink: &mut Sink<'_>) {
    let components = linked.world.components.iter().enumerate();
    let unrendered: Vec<usize> = components
        .filter(|(_, component)| !component.is_rendered())
        .map(|(at, _)| at)
        .collect();
    for (key, state) in observed.state.iter() {
        if linked.find("", key).is_some() || state.state == State::Suspended {
            continue;
        }

        let mut report = sink
            .report_key(
                key,
                message!("`{key}` is in the cluster but not in the repository"),
            )
            .key(FindingKey::new([key]))
            .detail_at("listed in the cluster state here", state.span);
        if !unrendered.is_empty() {
            let names = phrases::components(linked, &unrendered);
            let is = if unrendered.len() == 1 { "was" } else { "were" };
            report = report.detail(eco_format!("{names} {is} not rendered and may create it"));
        }

        report
            .help(
                "check whether it belongs to another entrypoint or repository, was applied by \
                 hand, or was not pruned",
            )
            .done();
    }
}
