//! FL-D019: a Service gets pods that do not serve it, or has none during the rollout.

use ecow::eco_format;
use kubeapi::internal::selector::matches;
use link::{Deployed, Linked, service_selector};
use yaml::Node;

use crate::facts::{self, Basis, Facts, Violation};
use crate::storage::keeps_old_pods;
use crate::{Change, phrases};
use crate::{Evidence, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D019",
    name: "wrong-endpoints",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a Service gets pods that do not serve it, or has none during the rollout",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(change) = sink.change() else { return };
    // The clients of a headless Service choose among its pods.
    let services = linked.objects_of_kind("", "Service").filter(|it| {
        change.counterparts.is_near(*it) && it.string(&["spec", "clusterIP"]) != Some("None")
    });
    for service in services {
        facts::check(linked, sink, [service], &check_ports);
        if let Some(violation) = gap(linked, change, service) {
            facts::report(sink, service, "rollout", violation);
        }
    }
}

/// Requires that each selected workload serves the numbered ports. A name selects only the pods that have it.
fn check_ports(linked: &Linked<'_>, service: Deployed<'_>, facts: &mut Facts) {
    let Some(selector) = service_selector(service) else {
        return;
    };
    let mut workloads = linked.select_pods(service.cluster(), service.namespace(), &selector);
    workloads.retain(|it| {
        it.object.hook().is_none()
            && catalog::internal::is_active(link::internal::resource(it.object))
            && linked
                .pods(it.id)
                .any(|pod| matches(&selector, &pod.template) == Some(true))
    });
    let is_job = |it: &Deployed<'_>| it.identity().group == "batch";
    for entry in service.items(&["spec", "ports"]) {
        let Some(port) = entry
            .get("targetPort")
            .or(entry.get("port"))
            .and_then(Node::as_i64)
        else {
            continue;
        };
        let serves = |it: &Deployed<'_>| {
            linked
                .pods(it.id)
                .flat_map(|pod| &pod.containers)
                .any(|container| {
                    let declared = container
                        .ports()
                        .iter()
                        .filter_map(|it| it.get("containerPort"));
                    declared
                        .chain(container.handler_ports().map(|it| it.1))
                        .any(|it| it.unknown || it.as_i64() == Some(port))
                })
        };
        let (has_server, has_daemon) =
            (workloads.iter().any(serves), !workloads.iter().all(is_job));
        for workload in &workloads {
            let is_stray = !serves(workload) && (has_server || has_daemon && is_job(workload));
            let identity = workload.identity();
            facts.require(&[&identity.kind, &identity.name], !is_stray, || {
                let message = eco_format!("{} also selects the pods of {}", phrases::object(service.identity()), phrases::object(identity));
                let labels = linked.pods(workload.id).find_map(|it| it.template.path(&["metadata", "labels"]));
                Violation::new(Basis::Inferred, &selector, message)
                    .word(&identity.name)
                    .caused_by("")
                    .note_at(eco_format!("they do not declare port {port}, so some requests fail (\"connection refused\")"), labels.unwrap_or(&selector).span)
                    .help("give those pods other labels, or use a name in `targetPort`")
            });
        }
    }
}

/// Finds a selector that changes together with its pods. It takes effect at once, and they do not.
fn gap(linked: &Linked<'_>, change: &Change<'_>, service: Deployed<'_>) -> Option<Violation> {
    let old = change
        .counterparts
        .of(service)
        .filter(|_| change.counterparts.is_edited(service))?;
    let is_seamless = |it: &Deployed<'_>| match it.identity().kind.as_str() {
        "Deployment" => keeps_old_pods(*it),
        kind => kind == "DaemonSet" || it.replicas() > Some(1),
    };
    let (before, after) = (change.base.backends(old)?, linked.backends(service)?);
    // FL-D002 reports a workload whose own selector changes.
    let is_refused = change
        .diagnostics
        .iter()
        .any(|it| after.iter().any(|new| it.object == Some(new.id)));
    let has_gap = before.iter().any(is_seamless)
        && !after.is_empty()
        && !is_refused
        && change.base.backends(service)?.is_empty();
    let message = eco_format!(
        "the new selector of {} matches none of the running pods",
        phrases::object(service.identity())
    );
    let violation = Violation::new(
        Basis::Guessed,
        service.field(&["spec", "selector"])?,
        message,
    )
    .note("requests fail until a new pod is ready, and for as long as its rollout is stuck")
    .help("roll out the pods with the new labels in an earlier change");
    has_gap.then_some(violation)
}
