//! FL-D007: a change resumes a suspended component.

use ecow::eco_format;
use link::field_span;

use crate::message::message;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D007",
    name: "resumed",
    severity: Severity::Info,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a change resumes a suspended component",
    check: |_, sink| sink.check_change(check),
};

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    for (id, component) in change.head.world.iter() {
        let old = change.earlier_component(id);
        if component.suspended || !old.is_some_and(|old| old.suspended) {
            continue;
        }

        let message = message!(
            "`{}` is resumed and applies every change since it was suspended",
            component.key
        );
        let pruning = component
            .prunes()
            .then(|| "it deletes the objects that have left Git since then".into());
        let applied = component
            .objects()
            .iter()
            .filter(|object| !object.is_skipped())
            .map(|object| eco_format!("it applies {}", phrases::object(&object.identity)));

        sink.report([id.index()], message)
            .key(change.head.name(id.index()))
            .at(field_span(component, &["spec", "suspend"]))
            .details(pruning)
            .details(applied)
            .help("to check those changes, pass the last commit before the suspension to `--base`")
            .done();
    }
}
