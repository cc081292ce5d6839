//! FL-D035: a program gets a version that cannot open its stored data.

use link::internal::resource;
use transition::internal::Sides;

use crate::checks::stored_data::{self, Concern, Conflict};
use crate::message::message;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D035",
    name: "incompatible-data",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a program gets a version that cannot open its stored data",
    check: |_, sink| sink.check_change(check),
};

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    for update in change.image_updates() {
        if let Some(workload) = change.head.deployed(update.object)
            && let Some(Concern::Conflict(conflict)) = stored_data::concern(change, update)
        {
            let message = message!(
                "{} {}",
                phrases::object(workload.identity()),
                conflict.problem
            );
            sink.report_image(workload, update, message)
                .key(&update.place)
                .details(conflict.effect)
                .help(conflict.help)
                .done();
        }
    }

    // An operator takes the version from a field of its custom resource.
    for Sides { base, head } in change.accepted_edits() {
        let found = change
            .catalog
            .resource_conflict(resource(base.object), resource(head.object));
        if let Some((conflict, span)) = found {
            let conflict = Conflict::from(conflict);
            let message = message!("{} {}", phrases::object(head.identity()), conflict.problem);
            sink.report_object(head, message)
                .at(span)
                .details(conflict.effect)
                .help(conflict.help)
                .done();
        }
    }
}
