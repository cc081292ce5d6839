//! FL-R020: a rolling update waits for a volume that the old pod still uses.

use catalog::runtime::attaches_to_one_node;
use ecow::eco_format;
use link::{Deployed, Linked, items_at};
use yaml::Node;

use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R020",
    name: "single-writer-rollout",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a rolling update waits for a volume that the old pod still uses",
    check,
};

const HOSTNAME: &str = "kubernetes.io/hostname";
const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for deployment in linked.objects_of_kind("apps", "Deployment") {
        let Some(pod) = deployment.pod_spec().filter(|_| keeps_old_pods(deployment)) else {
            continue;
        };
        let mut claims = items_at(pod, &["volumes"]).iter().filter_map(|volume| {
            let (name, span) = catalog::named(volume, "persistentVolumeClaim.claimName")?;
            Some((
                linked.find_object(
                    deployment.cluster(),
                    "",
                    "PersistentVolumeClaim",
                    deployment.namespace(),
                    &name,
                )?,
                span,
            ))
        });
        let exclusive = claims
            .find_map(|(claim, span)| Some((claim, span, exclusive_mode(linked, claim, pod)?)));
        let Some((claim, span, mode)) = exclusive else {
            continue;
        };
        let message = eco_format!(
            "{} uses rolling updates with the {mode} claim `{}`",
            phrases::object(deployment.identity()),
            claim.identity().name
        );
        let note = match mode {
            "ReadWriteOnce" => {
                "on another node, the new pod waits for the old one's volume (\"Multi-Attach error\")"
            }
            _ => "the new pod stays Pending while the old one uses the claim",
        };
        // `Recreate` conflicts with the defaulted `rollingUpdate` of an existing Deployment.
        let help = "set `spec.strategy.rollingUpdate: {maxSurge: 0, maxUnavailable: 100%}`, \
                    or `type: Recreate` on a new Deployment";
        sink.report_object(deployment, message)
            .at(span)
            .detail(note)
            .help(help)
            .done();
    }
}

/// Whether a rollout needs a new pod to be ready before it stops the last old one.
fn keeps_old_pods(deployment: Deployed<'_>) -> bool {
    let setting = |name| {
        deployment
            .field(&["spec", "strategy", "rollingUpdate", name])
            .and_then(Node::text)
            .map_or("25%", |text| text.as_str())
    };
    let replicas = deployment.replicas().unwrap_or(0);
    let unavailable = match setting("maxUnavailable").strip_suffix('%') {
        Some(percent) => percent
            .parse()
            .map(|percent: i64| percent.saturating_mul(replicas) / 100),
        None => setting("maxUnavailable").parse(),
    };
    // Without a surge, the controller always allows one unavailable pod.
    let minimum = i64::from(matches!(setting("maxSurge"), "0" | "0%"));
    matches!(
        deployment.string(&["spec", "strategy", "type"]),
        None | Some("RollingUpdate")
    ) && unavailable.is_ok_and(|unavailable| unavailable.max(minimum) < replicas)
}

/// Returns the access mode that keeps a second pod from using a claim.
fn exclusive_mode<'a>(linked: &Linked<'_>, claim: Deployed<'a>, pod: &Node) -> Option<&'a str> {
    let [mode] = claim.items(&["spec", "accessModes"]) else {
        return None;
    };
    mode.as_str().filter(|mode| {
        *mode == "ReadWriteOncePod"
            || (*mode == "ReadWriteOnce" && !stays_on_node(pod) && is_attached(linked, claim))
    })
}

fn stays_on_node(pod: &Node) -> bool {
    let names_one_host = |term: &Node| {
        items_at(term, &["matchExpressions"]).iter().any(|test| {
            test.str_at(&["key"]) == Some(HOSTNAME)
                && test.str_at(&["operator"]) == Some("In")
                && items_at(test, &["values"]).len() == 1
        })
    };
    catalog::named(pod, "nodeName").is_some()
        || pod.path(&["nodeSelector", HOSTNAME]).is_some()
        || matches!(items_at(pod, &["affinity", "nodeAffinity", REQUIRED, "nodeSelectorTerms"]), [term] if names_one_host(term))
        || items_at(pod, &["affinity", "podAffinity", REQUIRED])
            .iter()
            .any(|term| term.str_at(&["topologyKey"]) == Some(HOSTNAME))
}

/// Whether the volume of a claim moves between nodes, which is assumed of unknown storage.
fn is_attached(linked: &Linked<'_>, claim: Deployed<'_>) -> bool {
    let volume = claim
        .string(&["spec", "volumeName"])
        .and_then(|name| linked.find_object(claim.cluster(), "", "PersistentVolume", "", name));
    if let Some(spec) = volume.and_then(|volume| volume.field(&["spec"])) {
        let sources = spec.entries().iter().filter_map(|entry| entry.key.as_str());
        return sources
            .chain(spec.str_at(&["csi", "driver"]))
            .all(attaches_to_one_node);
    }
    let name = claim.string(&["spec", "storageClassName"]);
    let class = linked
        .objects_of_kind("storage.k8s.io", "StorageClass")
        .filter(|class| class.cluster() == claim.cluster())
        .find(|class| match name {
            Some(name) => class.identity().name == name,
            None => {
                class
                    .object
                    .annotation("storageclass.kubernetes.io/is-default-class")
                    == Some("true")
            }
        });
    class
        .and_then(|class| class.string(&["provisioner"]))
        .or(name)
        .is_none_or(attaches_to_one_node)
}
