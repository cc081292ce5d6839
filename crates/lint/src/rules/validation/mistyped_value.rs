//! FL-V014: the YAML type of a release's value changes its meaning.

use link::Linked;
use model::internal::{EditEffect, ValueFault};
use yaml::Node;
use yaml::internal::{Edit, Operation};

use crate::checks::values::{edits, problems};
use crate::finding::Proposal;
use crate::message::message;
use crate::{Evidence, FindingKey, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-V014",
    name: "mistyped-value",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "the YAML type of a HelmRelease's value changes its meaning",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for edited in sink.change().map(edits).unwrap_or_default() {
        if let EditEffect::Misshapen(expected) = edited.value.effect {
            let (name, path) = (&edited.name, &edited.value.path);
            let message = message!("{name} sets `{path}` where its chart expects {expected}");
            sink.report_edit(&edited, message)
                .help("give it the shape that it has in the chart's values.yaml")
                .done();
        }
    }

    let is_wanted =
        |fault: &ValueFault| matches!(fault, ValueFault::Renumbered | ValueFault::Truthy);
    for (at, found) in problems(linked, is_wanted) {
        let release = linked.name(at);
        for (input, problem) in found {
            let (effect, help, operation) = match problem.fault {
                ValueFault::Truthy => (
                    "a string, which its chart treats as true",
                    "write `false` without quotes",
                    Operation::Set(Node::bool(false)),
                ),
                _ => (
                    "a number, which its chart prints with other digits",
                    "put the value in quotes",
                    Operation::Quote,
                ),
            };
            sink.report(
                [at],
                message!("`{release}` sets `{}` to {effect}", input.name),
            )
            .key(FindingKey::new([&release, &input.name]))
            .at(input.span)
            .propose(Proposal::guess(help, [Edit::new(input.span, operation)]))
            .help(help)
            .done();
        }
    }
}
