//! FL-R011: several ExternalSecrets own one Secret.

use ecow::eco_format;
use link::{ClusterResourceRef, Export, Linked};

use crate::broken_reference::target_key;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R011",
    name: "contested-secret",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "several ExternalSecrets own the same Secret",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let mut shared: Vec<_> = linked
        .exports
        .iter()
        .filter(|(target, exports)| exports.len() > 1 && !target.item.is_undecided())
        .collect();
    shared.sort_by_key(|(target, _)| *target);
    for (target, exports) in shared {
        check_owners(linked, target, exports, sink);
    }
}

fn check_owners(
    linked: &Linked<'_>,
    target: &ClusterResourceRef,
    exports: &[Export],
    sink: &mut Sink<'_>,
) {
    let mut owners: Vec<_> = exports
        .iter()
        .filter_map(|export| Some((&linked.exclusive_owner(export)?.identity, export)))
        .collect();
    // FL-G003 reports one ExternalSecret that several components apply.
    owners.sort_by_key(|&(owner, _)| (&owner.kind, &owner.name));
    owners.dedup_by_key(|&mut (owner, _)| (&owner.kind, &owner.name));
    let [others @ .., (last, export)] = owners.as_slice() else {
        return;
    };
    if others.is_empty() {
        return;
    }
    let names: Vec<_> = owners
        .iter()
        .map(|(owner, _)| phrases::object(owner))
        .collect();
    let message = eco_format!("{} is owned by {}", target.item, phrases::join(&names));
    let mut report = sink
        .report(
            owners.iter().rev().map(|(_, export)| export.component),
            message,
        )
        .key(target_key(target))
        .object(last)
        .at(export.span)
        .detail("only the first to reconcile writes it; the others fail (\"SecretSyncedError\")");
    for (owner, export) in others {
        report = report.detail_of(
            eco_format!("{} targets it here", phrases::object(owner)),
            export.span,
            export.component,
        );
    }
    report
        .help("give each its own `target.name`, or combine their data in one ExternalSecret")
        .done();
}
