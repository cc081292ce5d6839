//! FL-D043: a change leaves an anti-affinity or spread constraint that selects no pod.

use link::{Deployed, Linked, items_at};
use yaml::Node;

use crate::checks::facts::{self, Basis, Facts, Violation};
use crate::message::message;
use crate::query::affinity;
use crate::query::storage::REQUIRED;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases, words};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D043",
    name: "idle-placement",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a change leaves an anti-affinity or spread constraint that selects no pod",
    check: |_, sink| sink.check_change(check),
};

/// A label that a selector tests.
struct Label<'a> {
    key: &'a Node,
    /// Its first value, or the key if the test has none.
    value: &'a Node,
}

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    // Removing the pods that another workload avoids does no harm, so only its own edits count.
    let has_new_placement = |new: &Deployed<'_>| {
        let old = change.earlier(*new);
        old.is_none_or(|old| placement(change.base, old) != placement(change.head, *new))
    };
    let workloads = facts::running(change.head)
        .filter(|workload| change.is_edited(*workload))
        .filter(has_new_placement);
    facts::check(change.head, sink, workloads, &derive);
}

/// Checks the hard constraints. A preference without effect costs nothing.
fn derive(linked: &Linked<'_>, workload: Deployed<'_>, facts: &mut Facts) {
    for pod in linked.pods(workload.id) {
        for term in items_at(&pod.spec, &["affinity", "podAntiAffinity", REQUIRED]) {
            check_term(linked, workload, "podAntiAffinity", term, facts);
        }
        for term in items_at(&pod.spec, &["topologySpreadConstraints"]) {
            if term.str_at(&["whenUnsatisfiable"]) == Some("DoNotSchedule") {
                check_term(linked, workload, "topologySpreadConstraints", term, facts);
            }
        }
    }
}

/// Returns the fields that decide whether a workload's terms select its own pods.
fn placement<'a>(linked: &'a Linked<'a>, workload: Deployed<'a>) -> Vec<Option<&'a Node>> {
    linked
        .pods(workload.id)
        .flat_map(|pod| {
            [
                pod.template.path(&["metadata", "labels"]),
                pod.spec.get("affinity"),
                pod.spec.get("topologySpreadConstraints"),
            ]
        })
        .collect()
}

fn tested_labels(term: &Node) -> Vec<Label<'_>> {
    let selector = term.get("labelSelector").unwrap_or(term);
    let mut labels = Vec::new();
    for entry in selector
        .get("matchLabels")
        .into_iter()
        .flat_map(Node::entries)
    {
        let (key, value) = (&entry.key, &entry.value);
        labels.push(Label { key, value });
    }

    for expression in items_at(selector, &["matchExpressions"]) {
        if let Some(key) = expression.get("key") {
            let value = items_at(expression, &["values"]).first().unwrap_or(key);
            labels.push(Label { key, value });
        }
    }
    labels
}

fn is_node_label(key: &Node) -> bool {
    let key = key.as_str().unwrap_or_default();
    words::NODE_LABELS.matches(key)
}

fn check_term(
    linked: &Linked<'_>,
    workload: Deployed<'_>,
    field: &str,
    term: &Node,
    facts: &mut Facts,
) {
    let selects_pods = affinity::select(linked, workload, term);
    let labels = tested_labels(term);

    // Most terms have the same topology, so their label keys tell them apart.
    let mut key = vec![field, term.str_at(&["topologyKey"]).unwrap_or_default()];
    key.extend(labels.iter().filter_map(|label| label.key.as_str()));

    facts.require(&key, selects_pods == Some(true), || {
        let node_label = labels
            .iter()
            .map(|label| label.key)
            .find(|key| is_node_label(key));
        // An anti-affinity may be meant for the pods of an operator; a spread is for the workload's own.
        let may_select =
            selects_pods.is_none() && node_label.is_none() && field == "podAntiAffinity";
        let basis = if may_select {
            Basis::Guessed
        } else {
            Basis::Inferred
        };

        let value = node_label
            .or(labels.first().map(|label| label.value))
            .or(term.get("topologyKey"));
        let message = message!(
            "`{field}` of {} selects no pod",
            phrases::object(workload.identity())
        );
        Violation::new(basis, value.unwrap_or(term), message)
            .note("it keeps no pods apart")
            .help(match node_label {
                Some(_) => "this is a label of nodes; select them with `nodeAffinity`",
                None => "put the labels of the pods in `labelSelector`",
            })
    });
}
