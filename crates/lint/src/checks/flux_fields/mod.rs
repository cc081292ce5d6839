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
mod object;
mod revisions;
mod shards;
mod sources;

use link::Linked;

use crate::Sink;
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
