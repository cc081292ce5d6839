//! FL-D011: a chart in Git is edited, and Flux keeps the old package.

use model::internal::ValueChange;

use crate::message::message;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D011",
    name: "chart-not-rolled-out",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "a chart or values file in Git is edited without a new chart version",
    check: |_, sink| sink.check_change(check),
};

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    for (id, value_change) in change.effects.value_changes() {
        let ValueChange::Stale(version) = value_change else {
            continue;
        };
        let Some(release) = change.head.world.component(*id) else {
            continue;
        };

        let chart = release.field(&["spec", "chart", "spec", "chart"]);
        let message = message!(
            "`{}` does not get the edit to its chart or values files, because the version is \
             still {version}",
            release.key
        );
        sink.report([id.index()], message)
            .key(change.head.name(id.index()))
            .at(chart.map_or(release.span(), |node| node.span))
            .detail("everything stays Ready, and the edit is rolled out with the next version")
            .help("raise `version` in Chart.yaml, or set `reconcileStrategy: Revision`")
            .done();
    }
}
