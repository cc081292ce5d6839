//! FL-R038: no node can run a pod, or run it together with its claim.

use ecow::eco_format;
use kubeapi::internal::workload::{Pod, known};
use link::internal::has_value;
use link::{Deployed, Linked, is_typo, items_at};
use yaml::Node;

use crate::checks::facts::{self, Basis, Facts, Violation};
use crate::framework::supersession::{Coverage, Topic};
use crate::message::message;
use crate::query::affinity;
use crate::query::storage::{REQUIRED, exclusive_claims};
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R038",
    name: "unschedulable-pod",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "no node can run a pod, or run it together with its claim",
    check,
};

/// The standard labels of nodes, each with its possible values if those are fixed.
const NODE_LABELS: [(&str, &[&str]); 7] = [
    (
        "kubernetes.io/arch",
        &[
            "amd64", "arm64", "arm", "386", "loong64", "ppc64le", "riscv64", "s390x",
        ],
    ),
    ("kubernetes.io/os", &["linux", "windows"]),
    ("kubernetes.io/hostname", &[]),
    ("node-role.kubernetes.io/control-plane", &[]),
    ("node.kubernetes.io/instance-type", &[]),
    ("topology.kubernetes.io/region", &[]),
    ("topology.kubernetes.io/zone", &[]),
];

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let superseding = std::mem::take(&mut sink.superseding);
    facts::check(
        linked,
        sink,
        facts::running(linked),
        &|linked, workload, facts| {
            for pod in linked.pods(workload.id) {
                check_claims(linked, workload, pod, &superseding, facts);
                check_node_labels(workload, &pod.spec, facts);
                if facts.is_compared {
                    check_affinity(linked, workload, &pod.spec, facts);
                    check_controllers(linked, workload, &pod.spec, facts);
                }
            }
        },
    );
}

fn check_claims<'a>(
    linked: &'a Linked<'a>,
    workload: Deployed<'a>,
    pod: &'a Pod,
    superseding: &Coverage,
    facts: &mut Facts,
) {
    let kind = workload.identity().kind.as_str();
    let is_replicated = kind == "DaemonSet" || workload.replicas() > Some(1);
    if !is_replicated && !facts.is_compared {
        return;
    }

    // A finding about the same claim leaves something to add only if the change adds the replicas.
    let basis = if superseding.is_reported(&Topic::ExclusiveClaims(workload.id)) {
        Basis::Guessed
    } else {
        Basis::Decided
    };

    for (claim, value, mode) in exclusive_claims(linked, workload, pod) {
        let name = &claim.identity().name;
        let symptom = match mode {
            "ReadWriteOnce" => "a pod on a second node cannot start (\"Multi-Attach error\")",
            _ => {
                "a second pod stays Pending (\"ReadWriteOncePod access mode already in-use by another pod\")"
            }
        };
        facts.require(&["replicas", name], !is_replicated, || {
            let message = message!("the pods of {} share the {mode} claim `{name}`", phrases::object(workload.identity()));
            let value = workload.field(&["spec", "replicas"]).unwrap_or(value);
            Violation::new(basis, value, message).caused_by(name)
                .note(symptom)
                .help("run one replica, use a ReadWriteMany claim, or give each pod its own with `volumeClaimTemplates`")
        });
        if !facts.is_compared {
            continue;
        }
        // Of two workloads, the later one is reported, or the Job.
        let rank = |it: Deployed<'a>| (it.identity().group == "batch", it.identity());
        let all = Node::null();
        let other = linked
            .matching_pods(workload.cluster(), workload.namespace(), &all)
            .find(|other| {
                let mut claims = linked
                    .pods(other.id)
                    .flat_map(|pod| exclusive_claims(linked, *other, pod));
                !rank(*other).0
                    && rank(*other) < rank(workload)
                    && other.replicas() != Some(0)
                    && claims.any(|it| it.0.id == claim.id)
            });
        facts.require(&["claim", name], other.is_none(), || {
            let [own, other] =
                [workload, other.unwrap_or(workload)].map(|it| phrases::object(it.identity()));
            Violation::new(
                Basis::Inferred,
                value,
                message!("{own} shares the {mode} claim `{name}` with {other}"),
            )
            .note(symptom)
            .help(
                "use a ReadWriteMany claim, or keep both on one node with a required `podAffinity`",
            )
        });
    }
}

/// Checks the spelling of the standard labels that a node must have.
fn check_node_labels(workload: Deployed<'_>, pod: &Node, facts: &mut Facts) {
    let pairs = pod.get("nodeSelector").into_iter().flat_map(Node::entries);
    let mut required = Vec::from_iter(pairs.map(|it| (&it.key, std::slice::from_ref(&it.value))));
    // Several terms are alternatives.
    if let [term] = items_at(
        pod,
        &["affinity", "nodeAffinity", REQUIRED, "nodeSelectorTerms"],
    ) {
        let tests = items_at(term, &["matchExpressions"]).iter();
        let tests = tests.filter(|it| matches!(it.str_at(&["operator"]), Some("In" | "Exists")));
        required.extend(tests.filter_map(|it| Some((it.get("key")?, items_at(it, &["values"])))));
    }

    let spread = items_at(pod, &["topologySpreadConstraints"]).iter();
    let spread = spread.filter(|it| it.str_at(&["whenUnsatisfiable"]) == Some("DoNotSchedule"));
    let terms = spread.chain(items_at(pod, &["affinity", "podAffinity", REQUIRED]));
    required.extend(terms.filter_map(|it| Some((it.get("topologyKey")?, &[][..]))));

    for (key, values) in required {
        let Some(name) = known(key) else { continue };
        let (wrong, intended) = match NODE_LABELS.iter().find(|(label, _)| *label == name) {
            Some((_, possible)) => {
                let is_impossible = |it| {
                    known(it).is_some_and(|it| !possible.is_empty() && !possible.contains(&it))
                };
                (
                    values.first().filter(|_| values.iter().all(is_impossible)),
                    *possible,
                )
            }
            None => match NODE_LABELS
                .iter()
                .find(|(label, _)| label.len().abs_diff(name.len()) < 2 && is_typo(label, name))
            {
                Some((label, _)) => (Some(key), std::slice::from_ref(label)),
                None => continue,
            },
        };

        facts.require(&["node", name], wrong.is_none(), || {
            let value = wrong.unwrap_or(key);
            let (owner, text) = (
                phrases::object(workload.identity()),
                known(value).unwrap_or_default(),
            );
            Violation::new(
                Basis::Decided,
                value,
                message!("{owner} requires a node with `{text}`, which Kubernetes does not set"),
            )
            .note("its pods stay Pending (\"didn't match Pod's node affinity/selector\")")
            .help(eco_format!("nodes have {}", phrases::list(intended)))
            .replace_with(link::nearest(text, intended.iter().copied()).filter(|_| text != name))
        });
    }
}

fn check_affinity(linked: &Linked<'_>, workload: Deployed<'_>, pod: &Node, facts: &mut Facts) {
    for (index, term) in items_at(pod, &["affinity", "podAffinity", REQUIRED])
        .iter()
        .enumerate()
    {
        let selection = affinity::select(linked, workload, term);
        let selector = term.get("labelSelector").filter(|it| !it.is_null());
        let exists = selection == Some(true);
        facts.require(&["podAffinity", &index.to_string()], exists, || {
            let message = message!(
                "the required `podAffinity` of {} selects no pod",
                phrases::object(workload.identity())
            );
            Violation::new(
                if selection.is_none() {
                    Basis::Guessed
                } else {
                    Basis::Inferred
                },
                selector.unwrap_or(term),
                message,
            )
            .note("its pods stay Pending (\"didn't match pod affinity rules\")")
            .help("correct `labelSelector` or `namespaces`, or make the affinity preferred")
        });
    }
}

/// Checks the fields that make a pod wait for a controller which Kubernetes does not include.
fn check_controllers(linked: &Linked<'_>, workload: Deployed<'_>, pod: &Node, facts: &mut Facts) {
    let named = |field, key| {
        items_at(pod, &[field])
            .iter()
            .filter_map(move |it| it.get(key))
    };
    let scheduler = pod
        .get("schedulerName")
        .map(|it| ("scheduler", it, "stay Pending, without an event"));
    let gates = named("schedulingGates", "name")
        .map(|it| ("scheduling gate", it, "stay \"SchedulingGated\""));

    let conditions = named("readinessGates", "conditionType").map(|it| {
        (
            "readiness gate",
            it,
            "stay unready (\"ReadinessGatesNotReady\")",
        )
    });
    for (what, value, effect) in scheduler.into_iter().chain(gates).chain(conditions) {
        let Some(name) = known(value).filter(|it| !matches!(*it, "" | "default-scheduler")) else {
            continue;
        };

        // Another workload may be that controller, or show that it exists.
        let is_familiar = what != "scheduler" && name.contains('/')
            || link::internal::catalog(linked).is_hosted_scheduler(name)
            || linked
                .pod_owners()
                .filter(|it| it.id != workload.id)
                .any(|it| it.identity().name.contains(name) || has_value(&it.object.node, name));
        facts.require(&[what, name], is_familiar, || {
            let owner = phrases::object(workload.identity());
            Violation::new(
                Basis::Inferred,
                value,
                message!("{owner} waits for the {what} `{name}`, which nothing else in Git names"),
            )
            .note(eco_format!(
                "without a controller for it, the pods {effect}"
            ))
            .help("correct or remove it")
        });
    }
}
