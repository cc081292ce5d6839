//! The fields of sources, Kustomizations and HelmReleases that pass their schema, but that the
//! controller refuses or ignores.
//!
//! Findings name fields and never quote their values, which may be substituted from a Secret.

mod charts;
mod components;
mod credentials;
mod fault;
mod gates;
mod generators;
mod ignored;
mod object;
mod overridden;
mod revisions;
mod shards;
mod sources;

use link::Linked;

use crate::message::message;
use crate::{ChangeSet, Sink};
use fault::Fault;
use object::FluxObject;

/// Adds the faults of an object to a list.
type Check = fn(&FluxObject<'_>, &mut Vec<Fault>);

/// Reports the values with which an object cannot be reconciled.
pub(crate) fn report_refused(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let checks: [Check; 7] = [
        sources::check,
        revisions::check,
        charts::check,
        generators::check,
        components::check,
        gates::check,
        shards::check,
    ];
    report(linked, sink, &checks);
}

/// Reports the credentials that lack the keys which their field requires.
pub(crate) fn report_credentials(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    report(linked, sink, &[credentials::check]);
}

/// Reports the settings that suggest a behaviour which the object does not have.
pub(crate) fn report_ignored(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    report(linked, sink, &[ignored::check]);
}

/// Reports the edits to a field that something unchanged overrides.
pub(crate) fn report_overridden(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    for sides in change.accepted_edits() {
        let old = FluxObject::defined_by(change.base, sides.base);
        let new = FluxObject::defined_by(change.head, sides.head);

        for (base, head) in old.iter().zip(&new) {
            for edit in overridden::edits(base, head) {
                let field = head.describe(edit.field);
                let message = message!("the edit to {field} has no effect");
                Fault::new(head, edit.field, message)
                    .note_at(edit.reason, edit.winner)
                    .help(edit.help)
                    .report(head, sink);
            }
        }
    }
}

fn report(linked: &Linked<'_>, sink: &mut Sink<'_>, checks: &[Check]) {
    for object in FluxObject::all(linked) {
        let mut faults = Vec::new();
        for check in checks {
            check(&object, &mut faults);
        }

        for fault in faults {
            fault.report(&object, sink);
        }
    }
}
