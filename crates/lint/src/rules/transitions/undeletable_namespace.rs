//! FL-D026: a change prunes a namespace that the API server refuses to delete.

use ecow::eco_format;
use transition::{Fate, Retention};

use crate::checks::removal::deletion::{keep_annotation, pitfall};
use crate::message::message;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D026",
    name: "undeletable-namespace",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a change prunes a namespace that the API server refuses to delete",
    check: |_, sink| sink.check_change(check),
};

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    for removal in &change.transition.removed {
        if removal.fate != Fate::Orphaned(Retention::Undeletable) {
            continue;
        }
        let Some(namespace) = change.base.deployed(removal.object) else {
            continue;
        };

        let (owner, identity) = (namespace.component, namespace.identity());
        let message = message!(
            "`{}` fails to prune {}",
            owner.key,
            phrases::object(identity)
        );
        let annotation = keep_annotation(owner);
        change
            .report(sink, namespace.id.component(), message)
            .key(identity)
            .object(identity)
            .detail(
                "the API server refuses (\"this namespace may not be deleted\"), so its contents \
                 stay",
            )
            .details(pitfall(owner, namespace.object))
            .help(eco_format!(
                "annotate it with `{annotation}` in an earlier change"
            ))
            .done();
    }
}
