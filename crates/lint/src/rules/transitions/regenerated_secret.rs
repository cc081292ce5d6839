//! FL-D031: an upgrade replaces the random values of a Secret.

use transition::internal::regenerated;

use crate::message::message;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D031",
    name: "regenerated-secret",
    severity: Severity::Info,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "an upgrade replaces the random values of a Secret",
    check: |_, sink| sink.check_change(check),
};

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    // Random values are fixed placeholders in a rendering, so the manifests need not differ.
    for pair in &change.transition.paired {
        let Some(secret) = change.head.deployed(pair.head) else {
            continue;
        };
        if secret.identity().kind != "Secret" {
            continue;
        }

        let pointers = regenerated(change.compared(), secret.id).iter();
        let keys: Vec<_> = pointers.filter_map(|pointer| data_key(pointer)).collect();
        if keys.is_empty() {
            continue;
        }

        let name = phrases::object(secret.identity());
        let message = message!(
            "the upgrade generates {} of {name} again",
            phrases::list(&keys)
        );
        sink.report_object(secret, message)
            .at(secret.component.span())
            .help(
                "if something stores the old value, such as a database, set it in the values or \
                 use an existing Secret",
            )
            .done();
    }
}

/// Returns the key of a Secret that a JSON pointer selects.
fn data_key(pointer: &str) -> Option<&str> {
    pointer
        .strip_prefix("/data/")
        .or(pointer.strip_prefix("/stringData/"))
}
