//! FL-D037: a pod gets new access to its node.

use std::collections::BTreeSet;

use ecow::{EcoString, eco_format};
use kubeapi::internal::workload::{Container, Pod};
use link::{Deployed, Linked, items_at};
use yaml::Node;

use crate::message::message;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D037",
    name: "privileged-pod",
    severity: Severity::Info,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a pod gets new access to its node",
    check: |_, sink| sink.check_change(check),
};

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    for new in change.edited() {
        let before = change.earlier(new).map(|old| privileges(change.base, old));
        let gained = Vec::from_iter(&privileges(change.head, new) - &before.unwrap_or_default());
        if gained.is_empty() {
            continue;
        }

        let name = phrases::object(new.identity());
        let message = message!("{name} now runs with {}", phrases::list(&gained));
        sink.report_object(new, message)
            .at(new.object.node.span)
            .done();
    }
}

fn privileges(linked: &Linked<'_>, workload: Deployed<'_>) -> BTreeSet<EcoString> {
    let mut found = BTreeSet::new();
    for pod in linked.pods(workload.id) {
        for field in ["hostIPC", "hostNetwork", "hostPID"] {
            if is_on(pod.spec.get(field)) {
                found.insert(field.into());
            }
        }

        for volume in &pod.volumes {
            if let Some(path) = volume.node.str_at(&["hostPath", "path"]) {
                found.insert(eco_format!("hostPath: {path}"));
            }
        }

        for container in &pod.containers {
            add_container_privileges(pod, container, &mut found);
        }
    }
    found
}

fn add_container_privileges(pod: &Pod, container: &Container, found: &mut BTreeSet<EcoString>) {
    for field in ["allowPrivilegeEscalation", "privileged"] {
        if is_on(pod.security(container, field)) {
            found.insert(field.into());
        }
    }
    if pod.security(container, "runAsUser").and_then(Node::as_i64) == Some(0) {
        found.insert("runAsUser: 0".into());
    }

    // Even the Pod Security level `restricted` allows NET_BIND_SERVICE.
    let added = items_at(&container.node, &["securityContext", "capabilities", "add"]);
    let capabilities = added.iter().filter_map(Node::text);
    found.extend(capabilities.filter(|it| *it != "NET_BIND_SERVICE").cloned());
}

fn is_on(field: Option<&Node>) -> bool {
    field.and_then(Node::as_bool) == Some(true)
}
