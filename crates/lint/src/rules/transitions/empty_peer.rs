//! FL-D020: a change gives a network policy a peer that selects nothing.

use ecow::eco_format;
use link::{Deployed, Linked, nearest};
use netpol::internal::Selection;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::facts::{self, Basis, Violation};
use crate::phrases;
use crate::{Evidence, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D020",
    name: "empty-peer",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a change gives a network policy a peer that selects nothing",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(change) = sink.change() else { return };
    // The workloads that stay with other labels. A peer for a removed one does no harm.
    let labels = |linked: &Linked<'_>, it: Deployed<'_>| {
        linked
            .pods(it.id)
            .next()?
            .template
            .path(&["metadata", "labels"])
            .map(yaml::to_json)
    };
    let pairs = change
        .counterparts
        .edited
        .iter()
        .filter_map(|new| Some((change.counterparts.of(*new)?, *new)));
    let relabelled = FxHashMap::from_iter(
        pairs
            .filter(|(old, new)| labels(change.base, *old) != labels(linked, *new))
            .map(|(old, new)| (old.id, new)),
    );
    for cluster in &change.connections {
        let (base, head) = (&cluster.base, &cluster.head);
        for (at, cause, part) in &head.policies.rejected {
            let policy = head.objects[*at];
            let mut known = base
                .policies
                .rejected
                .iter()
                .map(|(at, ..)| base.objects[*at].identity());
            if !known.any(|it| it == policy.identity()) {
                let message = eco_format!(
                    "Cilium ignores all of {}",
                    phrases::object(policy.identity())
                );
                facts::report(
                    sink,
                    policy,
                    "invalid",
                    Violation::new(Basis::Inferred, part, message).help(*cause),
                );
            }
        }
        let mut earlier: FxHashMap<_, Vec<_>> = FxHashMap::default();
        for old in base.policies.selections(&base.traffic.network) {
            earlier
                .entry(base.objects[old.manifest].id)
                .or_default()
                .push(old);
        }
        let mut seen = FxHashSet::default();
        for selection in head.policies.selections(&head.traffic.network) {
            let policy = head.objects[selection.manifest];
            if !change.counterparts.is_edited(policy) && relabelled.is_empty()
                || selection.workload().is_some()
            {
                continue;
            }
            let own = change
                .counterparts
                .of(policy)
                .and_then(|it| earlier.get(&it.id));
            let violation = match own
                .into_iter()
                .flatten()
                .find(|it| it.node.same_value(selection.node))
            {
                Some(old) => {
                    let selected = old.workload().filter(|(_, is_certain)| *is_certain);
                    let workload =
                        selected.and_then(|(at, _)| relabelled.get(&base.workload(at).id));
                    workload.map(|it| lost(policy, &selection, *it))
                }
                None => added(linked, policy, &selection),
            };
            let key = yaml::to_json(selection.node);
            if let Some(violation) = violation.filter(|_| seen.insert((policy.id, key.clone()))) {
                facts::report(sink, policy, &key, violation);
            }
        }
    }
}

fn lost(policy: Deployed<'_>, selection: &Selection<'_>, workload: Deployed<'_>) -> Violation {
    let [policy, name] = [policy, workload].map(|it| phrases::object(it.identity()));
    Violation::new(
        Basis::Guessed,
        selection.node,
        eco_format!("`{}` of {policy} no longer selects {name}", selection.field),
    )
    .note_at(
        "the labels of its pods change",
        workload.span(&["spec", "template", "metadata", "labels"]),
    )
    .help("use the new labels in the policy too")
}

fn added(
    linked: &Linked<'_>,
    policy: Deployed<'_>,
    selection: &Selection<'_>,
) -> Option<Violation> {
    let (cluster, name) = (policy.cluster(), phrases::object(policy.identity()));
    let mut namespaces = linked.populated_namespaces(cluster);
    namespaces.extend(
        linked
            .exports
            .namespaces(cluster)
            .into_iter()
            .map(|it| it.as_str()),
    );
    namespaces.extend(
        linked
            .world
            .components
            .iter()
            .filter_map(|it| Some(it.default_namespace()?.as_str())),
    );
    namespaces.extend(kubeapi::BUILTIN_NAMESPACES);
    if let Some((value, namespace)) = selection
        .namespace()
        .and_then(|it| Some((it, it.as_str()?)))
        && !namespaces.contains(&namespace)
    {
        let message = eco_format!(
            "`{}` of {name} selects the namespace `{namespace}`, which nothing creates",
            selection.field
        );
        let violation = Violation::new(Basis::Inferred, value, message)
            .note("the rule allows nothing for this peer")
            .help("correct the name, or list the namespace under `externals.namespaces`")
            .replace_with(nearest(namespace, namespaces.iter().copied()));
        let is_missing = !linked.is_shared_namespace(cluster, namespace)
            && namespaces.iter().all(|it| link::is_literal(it));
        return (is_missing && facts::is_authored(linked, policy, namespace)).then_some(violation);
    }
    namespaces.retain(|it| selection.covers(it));
    // These have no manifest, but nobody labels them either.
    namespaces.retain(|it| {
        selection.namespace().is_some() || !matches!(*it, "kube-public" | "kube-node-lease")
    });
    let is_open = |it: &&str| {
        linked.may_have_unrendered_workloads(cluster, it) || linked.has_pod_manager(cluster, it)
    };
    // A chart's policy offers labels to clients that need not exist, and so does a cluster-wide one.
    let is_offer =
        facts::is_published(linked, policy) || policy.identity().kind.contains("Clusterwide");
    if is_offer
        || namespaces.iter().any(is_open)
        || !selection.has_pod_labels() && !namespaces.is_empty()
    {
        return None;
    }
    namespaces.sort_unstable();
    namespaces.dedup();
    let note = match namespaces[..] {
        [] => "no namespace has these labels".into(),
        _ => eco_format!("no pod in {} has these labels", phrases::list(&namespaces)),
    };
    let violation = Violation::new(
        Basis::Inferred,
        selection.node,
        eco_format!("`{}` of {name} selects no pod", selection.field),
    );
    Some(
        violation
            .note(note)
            .help("correct the labels, or name the namespace of the pods in the same item"),
    )
}
