//! FL-D034: a chart has notes on the versions that an update crosses.

use crate::checks::updates;
use crate::message::message;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D034",
    name: "upgrade-note",
    severity: Severity::Info,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "a chart has notes on the versions that an update crosses",
    check: |_, sink| sink.check_change(check),
};

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    for chart in change.chart_updates() {
        let at = chart.release.index();
        let [_, new_version] = &chart.versions;
        for text in chart.notes.iter().filter_map(updates::describe) {
            sink.report([at], message!("chart `{}` {text}", chart.name))
                .key(change.head.name(at))
                .key(new_version)
                .at(change.head.world.components[at].span())
                .done();
        }
    }
}
