//! FL-D019: a Service gets pods that do not serve it, or has none during the rollout.

use ecow::eco_format;
use kubeapi::internal::selector::matches;
use link::{Deployed, Linked, service_selector};
use yaml::Node;

use crate::checks::facts::{self, Basis, Facts, Violation};
use crate::message::message;
use crate::query::storage::keeps_old_pods;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D019",
    name: "wrong-endpoints",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a Service gets pods that do not serve it, or has none during the rollout",
    check: |_, sink| sink.check_change(check),
};

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    for service in change.head.objects_of_kind("", "Service") {
        // The clients of a headless Service choose among its pods.
        let is_headless = service.string(&["spec", "clusterIP"]) == Some("None");
        if is_headless || !change.is_near(service) {
            continue;
        }

        facts::check(change.head, sink, [service], &check_ports);
        if let Some(violation) = rollout_gap(change, service) {
            facts::report(sink, service, "rollout", violation);
        }
    }
}

/// Requires that each selected workload serves the numbered ports. A name selects only the pods that have it.
fn check_ports(linked: &Linked<'_>, service: Deployed<'_>, facts: &mut Facts) {
    let Some(selector) = service_selector(service) else {
        return;
    };

    // Only lasting pods count, and only if their labels match for certain.
    let mut workloads = linked.select_pods(service.cluster(), service.namespace(), &selector);
    workloads.retain(|workload| {
        let mut pods = linked.pods(workload.id);
        workload.object.hook().is_none()
            && catalog::internal::is_active(link::internal::resource(workload.object))
            && pods.any(|pod| matches(&selector, &pod.template) == Some(true))
    });
    let is_job = |workload: &Deployed<'_>| workload.identity().group == "batch";
    let has_daemon = !workloads.iter().all(is_job);

    for entry in service.items(&["spec", "ports"]) {
        let target = entry.get("targetPort").or(entry.get("port"));
        let Some(port) = target.and_then(Node::as_i64) else {
            continue;
        };

        // Declaring a port is optional, so its absence counts only beside a better candidate.
        let has_server = workloads.iter().any(|it| serves(linked, *it, port));
        for workload in &workloads {
            let has_alternative = has_server || has_daemon && is_job(workload);
            let is_stray = has_alternative && !serves(linked, *workload, port);

            let identity = workload.identity();
            facts.require(&[&identity.kind, &identity.name], !is_stray, || {
                stray_workload(linked, service, &selector, *workload, port)
            });
        }
    }
}

/// Whether a container of a workload may declare or probe a port.
fn serves(linked: &Linked<'_>, workload: Deployed<'_>, port: i64) -> bool {
    let mut containers = linked.pods(workload.id).flat_map(|pod| &pod.containers);
    containers.any(|container| {
        let declared = container
            .ports()
            .iter()
            .filter_map(|it| it.get("containerPort"));
        let probed = container.handler_ports().map(|(_, field)| field);
        declared
            .chain(probed)
            .any(|field| field.unknown || field.as_i64() == Some(port))
    })
}

fn stray_workload(
    linked: &Linked<'_>,
    service: Deployed<'_>,
    selector: &Node,
    workload: Deployed<'_>,
    port: i64,
) -> Violation {
    let message = message!(
        "{} also selects the pods of {}",
        phrases::object(service.identity()),
        phrases::object(workload.identity())
    );
    let note = eco_format!(
        "they do not declare port {port}, so some requests fail (\"connection refused\")"
    );
    let mut pods = linked.pods(workload.id);
    let labels = pods.find_map(|pod| pod.template.path(&["metadata", "labels"]));

    // The empty word counts as the user's own, so the finding applies to published charts too.
    Violation::new(Basis::Inferred, selector, message)
        .word(&workload.identity().name)
        .caused_by("")
        .note_at(note, labels.unwrap_or(selector).span)
        .help("give those pods other labels, or use a name in `targetPort`")
}

/// Whether a workload is meant to stay available during a rollout.
fn rolls_out_seamlessly(workload: Deployed<'_>) -> bool {
    match workload.identity().kind.as_str() {
        _ if workload.replicas() == Some(0) => false,
        "Deployment" => keeps_old_pods(workload),
        "DaemonSet" => true,
        _ => workload.replicas() > Some(1),
    }
}

/// Finds a selector that changes together with its pods. It takes effect at once, and they do not.
fn rollout_gap(change: &ChangeSet<'_>, service: Deployed<'_>) -> Option<Violation> {
    if !change.is_edited(service) {
        return None;
    }
    let before = change.base.backends(change.earlier(service)?)?;
    let after = change.head.backends(service)?;

    // A workload whose own selector changes is rejected, so no rollout starts.
    let rolls_out = !after.is_empty() && !after.iter().any(|new| change.has_update_problem(new.id));
    if !rolls_out
        || !before.into_iter().any(rolls_out_seamlessly)
        || !change.base.backends(service)?.is_empty()
    {
        return None;
    }

    let name = phrases::object(service.identity());
    let message = message!("the new selector of {name} matches none of the running pods");
    let violation = Violation::new(
        Basis::Guessed,
        service.field(&["spec", "selector"])?,
        message,
    )
    .note("requests fail until a new pod is ready, and for as long as its rollout is stuck")
    .help("roll out the pods with the new labels in an earlier change");
    Some(violation)
}
