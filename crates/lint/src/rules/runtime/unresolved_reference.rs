//! FL-R030: a reference that has no rule of its own does not resolve.

use link::Linked;

use crate::checks::{broken_reference, new_key};
use crate::{Evidence, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R030",
    name: "unresolved-reference",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "an object refers to a store, claim, class or other object that is missing or refuses it",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    broken_reference::check_declared(linked, sink);
    new_key::check(linked, sink, |import| {
        matches!(import.cause, link::Cause::Reference(_)) && import.reference.is_some()
    });

    if link::internal::catalog(linked).is_exhausted() {
        let message = "the files in `.fluxlint/catalog` take too much work, so they were not applied to all objects";
        sink.report([], message)
            .key("catalog")
            .help("use fewer `**` paths, and no nested comprehensions in conditions")
            .done();
    }
}
