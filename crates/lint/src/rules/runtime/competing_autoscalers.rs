//! FL-R041: two autoscalers have the same target.

use std::collections::BTreeMap;

use link::Linked;

use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R041",
    name: "competing-autoscalers",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "two autoscalers have the same target",
    check,
};

/// The annotation with which a ScaledObject takes over an existing HorizontalPodAutoscaler.
const TAKES_OVER: &str = "scaledobject.keda.sh/transfer-hpa-ownership";

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let mut scalers = linked.autoscalers();
    // The kinds without bounds work together with an autoscaler.
    scalers.retain(|it| {
        it.kind.bounds.is_some() && it.object.object.annotation(TAKES_OVER) != Some("true")
    });
    scalers.sort_by_key(|it| it.object.identity());

    let mut by_target = BTreeMap::new();
    for scaler in scalers {
        let (object, target) = (scaler.object, scaler.target);
        let first = *by_target
            .entry((target.cluster(), target.identity()))
            .or_insert(object);
        if first.identity() == object.identity() {
            continue;
        }

        let symptom = match &*object.identity().group {
            "autoscaling" => "neither scales it (\"AmbiguousSelector\")",
            _ => "KEDA's webhook rejects a ScaledObject whose workload \"is already managed\"",
        };

        let [one, other, workload] =
            [first, object, target].map(|it| phrases::object(it.identity()));
        let field = ["spec", scaler.kind.target];
        sink.report_object(object, message!("{one} and {other} both scale {workload}"))
            .at(object.span(&field))
            .detail_at(symptom, first.span(&field))
            .help("keep one, with the metrics or triggers of both")
            .done();
    }
}
