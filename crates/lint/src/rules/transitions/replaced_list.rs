//! FL-D029: a new list replaces one that it was probably meant to extend.

use model::internal::EditEffect;

use crate::checks::values;
use crate::message::message;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D029",
    name: "replaced-list",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Render,
    summary: "a new list replaces one that it was probably meant to extend",
    check: |_, sink| sink.check_change(check),
};

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    for edited in values::edits(change) {
        let EditEffect::ReplacesList(count, origin) = &edited.value.effect else {
            continue;
        };

        let (note, help) = match edited.value.object {
            Some(_) => (
                "this patch replaces the whole list",
                "repeat the items, or append with a JSON patch whose path ends with `/-`",
            ),
            None => (
                "Helm merges maps, but replaces lists",
                "repeat the items that you still need",
            ),
        };
        let message = message!(
            "the new `{}` of {} replaces {} from {origin}",
            edited.value.path,
            edited.name,
            phrases::count(*count, "item")
        );
        sink.report_edit(&edited, message)
            .detail(note)
            .help(help)
            .done();
    }
}
