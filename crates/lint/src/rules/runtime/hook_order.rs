//! FL-R023: Helm waits for pods that need what the same release creates later.

use ecow::eco_format;
use link::{Event, Linked, Phase, is_hook};

use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R023",
    name: "hook-order",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "Helm waits for pods that need what the same release creates later",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for conflict in &linked.runtime.hook_conflicts {
        let (Some(consumer), Some(producer)) = (
            linked.deployed(conflict.consumer),
            linked.deployed(conflict.producer),
        ) else {
            continue;
        };

        let provider = phrases::object(producer.identity());
        let (timing, help) = if conflict.is_deleted {
            (
                "has already deleted",
                eco_format!(
                    "remove `hook-succeeded` from the `helm.sh/hook-delete-policy` of {provider}"
                ),
            )
        } else if is_hook(consumer.object) {
            (
                "creates only later",
                eco_format!(
                    "make {provider} a `pre-install` hook with a lower `helm.sh/hook-weight`, or create it outside the chart"
                ),
            )
        } else {
            (
                "creates only later",
                eco_format!(
                    "remove `helm.sh/hook` from {provider}, or set `install.disableWait: true`"
                ),
            )
        };

        let role = if is_hook(consumer.object) {
            "hook "
        } else {
            ""
        };
        let message = message!(
            "{role}{} needs {}, which Helm {timing}",
            phrases::object(consumer.identity()),
            conflict.resource
        );
        sink.report_object(consumer, message)
            .key(eco_format!("{}", conflict.resource))
            .at(conflict.span)
            .detail("its pods cannot start, so the first installation times out")
            .blocks([Event::Component(consumer.owner(), Phase::Ready)])
            .help(help)
            .done();
    }
}
