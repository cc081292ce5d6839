//! FL-R013: a single pod serves a fail-closed webhook for other components.

use std::collections::BTreeMap;

use ecow::eco_format;
use link::{Autoscaler, Backend, Deployed, Linked};
use yaml::Node;

use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R013",
    name: "single-pod-gate",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a single pod serves a fail-closed webhook for other components",
    check,
};

/// The number of components with intercepted built-in objects from which the finding is a warning.
const MANY: usize = 3;

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let scalers = linked.autoscalers();
    let mut gated: BTreeMap<_, BTreeMap<_, Deployed<'_>>> = BTreeMap::new();
    let registered = link::internal::registered_webhooks(linked);
    for webhook in linked.runtime.webhooks.iter().chain(registered) {
        if let Backend::Workloads(workloads) = &webhook.backend
            && let [server] = workloads.as_slice()
        {
            let others = webhook
                .intercepts
                .iter()
                .filter(|found| found.is_certain && found.object.component() != server.component());
            for object in others.filter_map(|found| linked.deployed(found.object)) {
                let known = gated
                    .entry(*server)
                    .or_default()
                    .entry(&object.component.key)
                    .or_insert(object);
                if is_builtin(object) {
                    *known = object;
                }
            }
        }
    }

    for (server, components) in gated {
        let Some(server) = linked
            .deployed(server)
            .filter(|server| has_one_pod(*server, &scalers))
        else {
            continue;
        };

        // An outage that delays only an operator's own resources rarely justifies a second pod.
        let builtin = components
            .values()
            .filter(|object| is_builtin(**object))
            .count();

        let components: Vec<usize> = components.into_values().map(Deployed::owner).collect();
        let (name, count) = (
            phrases::object(server.identity()),
            phrases::count(components.len(), "other component"),
        );
        sink.report_object(
            server,
            message!("{name} has one pod and serves a fail-closed webhook for {count}"),
        )
        .severity(if builtin < MANY {
            Severity::Info
        } else {
            RULE.severity
        })
        .at(server.span(&["spec", "replicas"]))
        .detail(eco_format!(
            "while the pod is down, {} cannot be applied",
            phrases::components(linked, &components)
        ))
        .help("run at least two replicas, with a PodDisruptionBudget")
        .done();
    }
}

fn is_builtin(object: Deployed<'_>) -> bool {
    kubeapi::is_builtin(&object.identity().group)
}

fn has_one_pod(server: Deployed<'_>, scalers: &[Autoscaler<'_>]) -> bool {
    let minimum = scalers
        .iter()
        .filter(|scaler| scaler.target.id == server.id)
        .find_map(|scaler| scaler.object.field(&["spec", scaler.kind.bounds?.0]));
    server.identity().kind != "DaemonSet"
        && minimum.map_or(server.replicas(), Node::as_i64) == Some(1)
}
