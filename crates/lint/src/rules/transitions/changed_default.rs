//! FL-D033: a new version of a chart changes a default that a release uses.

use crate::checks::updates;
use crate::message::message;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D033",
    name: "changed-default",
    severity: Severity::Info,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "a new version of a chart changes a default that a release uses",
    check: |_, sink| sink.check_change(check),
};

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    for chart in change.chart_updates() {
        if chart.defaults.is_empty() {
            continue;
        }

        let at = chart.release.index();
        let defaults = phrases::join(&updates::defaults(chart));
        let message = message!("chart `{}` changes the default {defaults}", chart.name);
        sink.report([at], message)
            .key(change.head.name(at))
            .at(change.head.world.components[at].span())
            .help("to keep the old behaviour, set the old value")
            .done();
    }
}
