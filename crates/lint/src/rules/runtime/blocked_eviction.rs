//! FL-R039: a PodDisruptionBudget never allows an eviction.

use kubeapi::internal::selector::matches;
use kubeapi::internal::workload::known;
use link::{Deployed, Linked};
use yaml::Node;

use crate::checks::facts::{self, Basis, Facts, Violation};
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R039",
    name: "blocked-eviction",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a PodDisruptionBudget never allows an eviction",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    facts::check(linked, sink, budgets(linked), &derive);
}

fn budgets<'a>(linked: &Linked<'a>) -> impl Iterator<Item = Deployed<'a>> {
    linked.objects_of_kind("policy", "PodDisruptionBudget")
}

fn selects(linked: &Linked<'_>, budget: Deployed<'_>, workload: Deployed<'_>) -> bool {
    (budget.cluster(), budget.namespace()) == (workload.cluster(), workload.namespace())
        && budget.field(&["spec", "selector"]).is_some_and(|selector| {
            linked
                .pods(workload.id)
                .any(|pod| matches(selector, &pod.template) == Some(true))
        })
}

fn derive(linked: &Linked<'_>, budget: Deployed<'_>, facts: &mut Facts) {
    let Some(selector) = budget.field(&["spec", "selector"]) else {
        return;
    };

    let mut workloads = linked.select_pods(budget.cluster(), budget.namespace(), selector);
    // A drain ignores DaemonSets, and the pods of a Job end.
    workloads.retain(|it| {
        it.identity().group != "batch"
            && it.identity().kind != "DaemonSet"
            && it.replicas() != Some(0)
    });

    let Some(&first) = workloads.first().filter(|it| selects(linked, budget, **it)) else {
        return;
    };
    let [name, workload] = [budget, first].map(|it| move || phrases::object(it.identity()));
    if facts.is_compared {
        let other = budgets(linked).find(|other| {
            other.identity() < budget.identity()
                && workloads.iter().any(|it| selects(linked, *other, *it))
        });
        facts.require(&["overlap"], other.is_none(), || {
            let other = other.unwrap_or(budget);
            let message = message!("{} and `{}` select the same pods", name(), other.identity().name);
            Violation::new(Basis::Inferred, selector, message)
                .note_at("a drain of their node never ends (\"This pod has more than one PodDisruptionBudget\")", other.span(&["spec", "selector"]))
                .help("remove one budget, or narrow its selector")
        });
    }

    let (field, value) =
        match ["minAvailable", "maxUnavailable"].map(|it| budget.field(&["spec", it])) {
            [Some(value), None] => ("minAvailable", value),
            [None, Some(value)] => ("maxUnavailable", value),
            _ => return,
        };

    let allows = |replicas: Option<i64>| {
        let (replicas, amount) = (replicas?, scaled(value, replicas?)?);
        Some(if field == "minAvailable" {
            amount < replicas
        } else {
            amount > 0
        })
    };

    let total = |count: &dyn Fn(Deployed<'_>) -> Option<i64>| {
        workloads
            .iter()
            .try_fold(0_i64, |sum, it| sum.checked_add(count(*it)?))
    };
    let mut replicas = total(&|it| it.replicas());
    let mut is_scaled = false;
    if allows(replicas) == Some(false) {
        let scalers = linked.autoscalers();
        let scaler = |workload: Deployed<'_>| scalers.iter().find(|it| it.target.id == workload.id);
        is_scaled = workloads.iter().any(|it| scaler(*it).is_some());
        replicas = total(&|it| scaler(it).map_or(it.replicas(), |scaler| minimum(scaler.object)));
    }

    facts.require(&["eviction"], allows(replicas), || {
        // These values say that someone must move the pods.
        let is_deliberate = field == "maxUnavailable" || value.as_str() == Some("100%");
        let basis = if is_scaled || is_deliberate { Basis::Inferred } else { Basis::Decided };
        let count = phrases::count(usize::try_from(replicas.unwrap_or(0)).unwrap_or(0), "replica");
        let message = message!("{} allows no eviction of {}, which has {count}", name(), workload());
        Violation::new(basis, value, message)
            .note("a drain of its node never ends (\"Cannot evict pod as it would violate the pod's disruption budget\")")
            .help("use `maxUnavailable: 1`, or run more replicas")
    });
}

/// Returns the least number of pods that an autoscaler runs, while it runs any.
fn minimum(scaler: Deployed<'_>) -> Option<i64> {
    let field = ["minReplicas", "minReplicaCount"]
        .into_iter()
        .find_map(|it| scaler.field(&["spec", it]));
    Some(field.map_or(Some(1), Node::as_i64)?.max(1))
}

/// Returns a number, or a percentage of `total`. The disruption controller rounds up.
fn scaled(value: &Node, total: i64) -> Option<i64> {
    match known(value)?.strip_suffix('%') {
        Some(percent) => Some(total.checked_mul(percent.parse().ok()?)?.checked_add(99)? / 100),
        None => value.as_i64(),
    }
}
