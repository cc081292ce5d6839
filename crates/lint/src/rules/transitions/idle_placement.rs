//! FL-D043: a change leaves an anti-affinity or spread constraint that selects no pod.

use ecow::eco_format;
use link::{Deployed, Linked, items_at};
use yaml::Node;

use crate::affinity;
use crate::facts::{self, Basis, Facts, Violation};
use crate::storage::REQUIRED;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D043",
    name: "idle-placement",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a change leaves an anti-affinity or spread constraint that selects no pod",
    check,
};

/// Parts of label keys that only nodes have.
const NODE_KEYS: [&str; 5] = [
    "kubernetes.io/arch",
    "kubernetes.io/hostname",
    "node-role.kubernetes.io/",
    "node.kubernetes.io/",
    "nvidia.com/gpu.",
];

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(change) = sink.change() else { return };
    // Removing the pods that another workload avoids does no harm.
    let edited = facts::running(linked).filter(|it| {
        change.counterparts.is_edited(*it)
            && change
                .counterparts
                .of(*it)
                .is_none_or(|old| placement(change.base, old) != placement(linked, *it))
    });
    facts::check(linked, sink, edited, &|linked, workload, facts| {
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
    });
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

fn check_term(
    linked: &Linked<'_>,
    workload: Deployed<'_>,
    field: &str,
    term: &Node,
    facts: &mut Facts,
) {
    let selection = affinity::select(linked, workload, term);
    let topology = term.str_at(&["topologyKey"]).unwrap_or_default();
    let selector = term.get("labelSelector").unwrap_or(term);
    let labels = selector
        .get("matchLabels")
        .into_iter()
        .flat_map(Node::entries)
        .map(|it| (&it.key, &it.value));
    let tests = items_at(selector, &["matchExpressions"])
        .iter()
        .filter_map(|it| {
            let key = it.get("key")?;
            Some((key, items_at(it, &["values"]).first().unwrap_or(key)))
        });
    let pairs = Vec::from_iter(labels.chain(tests));
    // Most terms have the same topology, so their label keys tell them apart.
    let mut key = vec![field, topology];
    key.extend(pairs.iter().filter_map(|(key, _)| key.as_str()));
    facts.require(&key, selection == Some(true), || {
        let is_node_label = |key: &&Node| {
            key.as_str()
                .is_some_and(|key| NODE_KEYS.iter().any(|it| key.contains(it)))
        };
        let node_label = pairs.iter().map(|(key, _)| *key).find(is_node_label);
        // An anti-affinity may be meant for the pods of an operator; a spread is for the workload's own.
        let may_select = selection.is_none() && node_label.is_none() && field == "podAntiAffinity";
        let basis = if may_select {
            Basis::Guessed
        } else {
            Basis::Inferred
        };
        let value = node_label
            .or(pairs.first().map(|(_, value)| *value))
            .or(term.get("topologyKey"));
        let message = eco_format!(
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
