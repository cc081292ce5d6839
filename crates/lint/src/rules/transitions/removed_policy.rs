//! FL-D038: a change removes a policy that protects what stays.

use link::Deployed;
use netpol::internal::POLICY_KINDS;
use transition::internal::Sides;

use crate::message::message;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D038",
    name: "removed-policy",
    severity: Severity::Info,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a change removes a policy that protects what stays",
    check: |_, sink| sink.check_change(check),
};

/// The kinds that protect workloads or the API, besides network policies.
const GUARDS: [(&str, &str); 10] = [
    ("", "ResourceQuota"),
    (
        "admissionregistration.k8s.io",
        "ValidatingAdmissionPolicyBinding",
    ),
    (
        "admissionregistration.k8s.io",
        "ValidatingWebhookConfiguration",
    ),
    ("gateway.envoyproxy.io", "SecurityPolicy"),
    ("kyverno.io", "ClusterPolicy"),
    ("kyverno.io", "Policy"),
    ("policies.kyverno.io", "ValidatingPolicy"),
    ("policy", "PodDisruptionBudget"),
    ("security.istio.io", "AuthorizationPolicy"),
    ("security.istio.io", "PeerAuthentication"),
];

/// The Pod Security levels that restrict anything, from the weakest.
const LEVELS: [&str; 2] = ["baseline", "restricted"];

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    for old in change.removed() {
        let identity = old.identity();
        let kind = (identity.group.as_str(), identity.kind.as_str());
        let is_policy = GUARDS.contains(&kind) || POLICY_KINDS.contains(&kind);
        if !is_policy
            || !change.is_deleted(old.id)
            || is_renamed(change, old)
            || leaves_with_pods(change, old)
        {
            continue;
        }

        let message = message!("{} no longer applies", phrases::object(identity));
        change
            .report(sink, old.id.component(), message)
            .key(identity)
            .object(identity)
            .done();
    }

    for namespace in change.accepted_edits() {
        if transition::is_namespace(namespace.head.identity()) {
            check_pod_security(namespace, sink);
        }
    }
}

fn is_renamed(change: &ChangeSet<'_>, old: Deployed<'_>) -> bool {
    change.edited().any(|new| {
        new.identity().kind == old.identity().kind
            && new.namespace() == old.namespace()
            && new.field(&["spec"]) == old.field(&["spec"])
    })
}

/// Whether a policy goes with its whole component, and so with the pods that it protects.
fn leaves_with_pods(change: &ChangeSet<'_>, policy: Deployed<'_>) -> bool {
    let owner = policy.component;
    let has_pods =
        |old: Deployed<'_>| old.pod_spec().is_some() || old.identity().kind == "HelmRelease";
    change.head.find(&owner.home, &owner.key).is_none()
        && change
            .removed()
            .any(|old| old.owner() == policy.owner() && has_pods(old))
}

fn check_pod_security(namespace: Sides<Deployed<'_>>, sink: &mut Sink<'_>) {
    // `None` orders before all levels, like `privileged`.
    let levels = namespace.map(|version| {
        let enforced = version.object.label("pod-security.kubernetes.io/enforce")?;
        LEVELS.iter().position(|level| *level == enforced)
    });

    if let Some(level) = levels.base
        && levels.head < levels.base
    {
        let message = message!(
            "{} no longer enforces the Pod Security level `{}`",
            phrases::object(namespace.head.identity()),
            LEVELS[level]
        );
        sink.report_object(namespace.head, message)
            .at(namespace.head.span(&["metadata", "labels"]))
            .done();
    }
}
