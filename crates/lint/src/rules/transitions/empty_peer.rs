//! FL-D020: a change gives a network policy a peer that selects nothing.

use ecow::eco_format;
use link::{Deployed, Linked, nearest};
use model::ObjectId;
use netpol::internal::Selection;
use rustc_hash::{FxHashMap, FxHashSet};
use transition::internal::Sides;

use crate::checks::facts::{self, Basis, Violation};
use crate::message::message;
use crate::query::connections::Connections;
use crate::query::namespaces::known_namespaces;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D020",
    name: "empty-peer",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a change gives a network policy a peer that selects nothing",
    check: |_, sink| sink.check_change(check),
};

/// The workloads of the head whose pods get other labels, by their ID in the base.
type Relabelled<'a> = FxHashMap<ObjectId, Deployed<'a>>;

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    // Only workloads that stay count, because a peer for a removed one does no harm.
    let mut relabelled = Relabelled::default();
    for Sides { base, head } in change.edited_pairs() {
        if pod_labels(change.base, base) != pod_labels(change.head, head) {
            relabelled.insert(base.id, head);
        }
    }

    for cluster in &change.connections {
        report_ignored_policies(cluster, sink);
        report_empty_selections(change, cluster, &relabelled, sink);
    }
}

fn pod_labels(linked: &Linked<'_>, workload: Deployed<'_>) -> Option<String> {
    let pod = linked.pods(workload.id).next()?;
    pod.template
        .path(&["metadata", "labels"])
        .map(yaml::to_json)
}

/// Reports the policies that Cilium rejects only in the head.
fn report_ignored_policies(Connections { base, head, .. }: &Connections<'_>, sink: &mut Sink<'_>) {
    for (at, cause, part) in &head.policies.rejected {
        let policy = head.objects[*at];
        let mut known = base.policies.rejected.iter();
        if known.any(|(at, ..)| base.objects[*at].identity() == policy.identity()) {
            continue;
        }

        let message = message!(
            "Cilium ignores all of {}",
            phrases::object(policy.identity())
        );
        let violation = Violation::new(Basis::Inferred, part, message).help(*cause);
        facts::report(sink, policy, "invalid", violation);
    }
}

fn report_empty_selections(
    change: &ChangeSet<'_>,
    Connections { base, head, .. }: &Connections<'_>,
    relabelled: &Relabelled<'_>,
    sink: &mut Sink<'_>,
) {
    let mut old_selections: FxHashMap<_, Vec<_>> = FxHashMap::default();
    for selection in base.policies.selections(&base.traffic.network) {
        let policy = base.objects[selection.manifest];
        old_selections.entry(policy.id).or_default().push(selection);
    }

    let mut seen = FxHashSet::default();
    for selection in head.policies.selections(&head.traffic.network) {
        let policy = head.objects[selection.manifest];
        let may_be_affected = change.is_edited(policy) || !relabelled.is_empty();
        if !may_be_affected || selection.workload().is_some() {
            continue;
        }

        let of_policy = change
            .earlier(policy)
            .and_then(|old| old_selections.get(&old.id));
        let mut candidates = of_policy.into_iter().flatten();
        let violation = match candidates.find(|old| old.node.same_value(selection.node)) {
            Some(old) => {
                let selected = old.workload().filter(|(_, is_certain)| *is_certain);
                let workload = selected.and_then(|(at, _)| relabelled.get(&base.workload(at).id));
                workload.map(|workload| lost(policy, &selection, *workload))
            }
            None => added(change.head, policy, &selection),
        };

        let key = yaml::to_json(selection.node);
        if let Some(violation) = violation
            && seen.insert((policy.id, key.clone()))
        {
            facts::report(sink, policy, &key, violation);
        }
    }
}

/// Describes an unchanged selection that has lost its workload.
fn lost(policy: Deployed<'_>, selection: &Selection<'_>, workload: Deployed<'_>) -> Violation {
    let message = message!(
        "`{}` of {} no longer selects {}",
        selection.field,
        phrases::object(policy.identity()),
        phrases::object(workload.identity())
    );
    let labels = workload.span(&["spec", "template", "metadata", "labels"]);
    Violation::new(Basis::Guessed, selection.node, message)
        .note_at("the labels of its pods change", labels)
        .help("use the new labels in the policy too")
}

/// Describes a new selection without pods, unless something outside Git may match it.
fn added(
    linked: &Linked<'_>,
    policy: Deployed<'_>,
    selection: &Selection<'_>,
) -> Option<Violation> {
    let cluster = policy.cluster();
    let namespaces = known_namespaces(linked, cluster);
    let Some((value, namespace)) = selection
        .namespace()
        .and_then(|value| Some((value, value.as_str()?)))
        .filter(|(_, namespace)| !namespaces.contains(namespace))
    else {
        return without_pods(linked, policy, selection, namespaces);
    };

    // A namespace whose name has an unknown variable may be the selected one.
    let may_exist = linked.is_shared_namespace(cluster, namespace)
        || !namespaces.iter().all(|it| link::is_literal(it));
    if may_exist || !facts::is_authored(linked, policy, namespace) {
        return None;
    }

    let message = message!(
        "`{}` of {} selects the namespace `{namespace}`, which nothing creates",
        selection.field,
        phrases::object(policy.identity())
    );
    let violation = Violation::new(Basis::Inferred, value, message)
        .note("the rule allows nothing for this peer")
        .help("correct the name, or list the namespace under `externals.namespaces`")
        .replace_with(nearest(namespace, namespaces.iter().copied()));
    Some(violation)
}

/// Describes a new selection whose labels match nothing in the known `namespaces`.
fn without_pods(
    linked: &Linked<'_>,
    policy: Deployed<'_>,
    selection: &Selection<'_>,
    mut namespaces: Vec<&str>,
) -> Option<Violation> {
    // A chart's policy offers labels to clients that need not exist, and so does a cluster-wide one.
    if facts::is_published(linked, policy) || policy.identity().kind.contains("Clusterwide") {
        return None;
    }

    namespaces.retain(|namespace| selection.covers(namespace));
    if selection.namespace().is_none() {
        // These have no manifest, but nobody labels them either.
        namespaces.retain(|namespace| !matches!(*namespace, "kube-public" | "kube-node-lease"));
    }

    let cluster = policy.cluster();
    let is_open = |namespace: &&str| {
        linked.may_have_unrendered_workloads(cluster, namespace)
            || linked.has_pod_manager(cluster, namespace)
    };
    // A peer for a whole namespace is right even while that is empty.
    let selects_namespace = !selection.has_pod_labels() && !namespaces.is_empty();
    if selects_namespace || namespaces.iter().any(is_open) {
        return None;
    }

    namespaces.sort_unstable();
    namespaces.dedup();
    let note = if namespaces.is_empty() {
        "no namespace has these labels".into()
    } else {
        eco_format!("no pod in {} has these labels", phrases::list(&namespaces))
    };

    let name = phrases::object(policy.identity());
    let message = message!("`{}` of {name} selects no pod", selection.field);
    let violation = Violation::new(Basis::Inferred, selection.node, message)
        .note(note)
        .help("correct the labels, or name the namespace of the pods in the same item");
    Some(violation)
}
