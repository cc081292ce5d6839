//! FL-D007: a change resumes a suspended component.

use ecow::eco_format;
use link::{Linked, field_span};

use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D007",
    name: "resumed",
    severity: Severity::Info,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a change resumes a suspended component",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(change) = sink.change() else { return };
    for ((id, component), pair) in linked.world.iter().zip(&change.transition.components) {
        let old = pair.base.and_then(|id| change.base.world.component(id));
        if component.suspended || !old.is_some_and(|old| old.suspended) {
            continue;
        }
        let objects = component
            .objects()
            .iter()
            .filter(|object| !object.is_skipped());
        sink.report(
            [id.index()],
            eco_format!(
                "`{}` is resumed and applies every change since it was suspended",
                component.key
            ),
        )
        .key(linked.name(id.index()))
        .at(field_span(component, &["spec", "suspend"]))
        .details(
            component
                .prunes()
                .then(|| "it deletes the objects that have left Git since then".into()),
        )
        .details(
            objects.map(|object| eco_format!("it applies {}", phrases::object(&object.identity))),
        )
        .help("to check those changes, pass the last commit before the suspension to `--base`")
        .done();
    }
}
