//! FL-T007: a failed Kustomization is retried only after a long interval.

use ecow::{EcoString, eco_format};
use link::{Linked, field_span};
use model::Retry;
use yaml::Node;
use yaml::internal::{Edit, Hop, Operation};

use crate::advice::dependency;
use crate::finding::Proposal;
use crate::framework::grouping::Grouping;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-T007",
    name: "retry-cliff",
    severity: Severity::Warning,
    evidence: Evidence::Advice,
    question: FindingSource::Timing,
    summary: "a Kustomization has a long `interval` and no `retryInterval`",
    check,
};

/// The shortest interval that is reported: ten minutes.
const LONG: u64 = 600_000_000_000;

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for (at, component) in linked.world.components.iter().enumerate() {
        let Retry::Periodic {
            pause: interval,
            explicit: false,
        } = component.retry()
        else {
            continue;
        };

        if interval < LONG || linked.is_root(at) || component.suspended {
            continue;
        }

        let message = message!(
            "`{}` has no `retryInterval`, so a failure is retried only after {}",
            linked.name(at),
            phrases::duration(interval)
        );
        let span = field_span(component, &["spec", "interval"]);
        let report = sink
            .report([at], message)
            .key(linked.name(at))
            .key("retryInterval")
            .at(span);

        let insert = Edit::new(span, Operation::Insert(Node::string("1m")));
        let insert = insert.to(Hop::Parent).to("retryInterval");
        let report = if dependency::is_generated(linked, component) {
            report.severity(Severity::Info)
        } else {
            report.propose(Proposal::safe("add `retryInterval: 1m`", [insert]))
        };
        report
            .help("add `retryInterval: 1m` next to `spec.interval`")
            .done();
    }
}

/// Groups all findings of the rule.
pub(crate) const GROUPING: Grouping = Grouping {
    group_by: |_| Some(EcoString::new()),
    key: |_| "retryInterval".into(),
    message: |number, _| {
        eco_format!(
            "{number} Kustomizations have no `retryInterval`, so a failure is retried only \
             after {} or more",
            phrases::duration(LONG)
        )
    },
    help: None,
    keeps_member_help: false,
};
