//! FL-D025: a workload falls to one replica when it stops setting their number.

use std::cell::LazyCell;

use ecow::eco_format;
use transition::internal::Sides;

use crate::message::message;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D025",
    name: "replica-drop",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a workload falls to one replica when it stops setting their number",
    check: |_, sink| sink.check_change(check),
};

const REPLICAS: &[&str] = &["spec", "replicas"];

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let autoscalers = LazyCell::new(|| change.head.autoscalers());
    for Sides { base, head } in change.accepted_edits() {
        let Some(count) = base.field(REPLICAS) else {
            continue;
        };
        let had_several = count.unknown || count.as_i64() > Some(1);
        if !had_several || head.identity().group != "apps" || head.field(REPLICAS).is_some() {
            continue;
        }

        let from = count.as_i64().map(|count| eco_format!(" from {count}"));
        let message = message!(
            "{} falls{} to 1 replica, because `replicas` is removed",
            phrases::object(head.identity()),
            from.unwrap_or_default()
        );
        let finding = sink.report_object(head, message).at(head.span(&["spec"]));

        // Without an autoscaler, one replica is probably what the author wants.
        let Some(scaler) = autoscalers.iter().find(|it| it.target.id == head.id) else {
            finding.severity(Severity::Info).done();
            continue;
        };

        let doubt = change.earlier(scaler.object).map(|_| {
            "not certain: the number stays if the autoscaler has changed it since the last \
             server-side apply"
                .into()
        });
        let scaler = phrases::object(scaler.object.identity());
        finding
            .detail(eco_format!(
                "the other pods stop before {scaler} scales it up again"
            ))
            .details(doubt)
            .help(
                "before you merge, give the field a second owner: apply a manifest with only \
                 `replicas`, using `kubectl apply --server-side --field-manager=handover`",
            )
            .done();
    }
}
