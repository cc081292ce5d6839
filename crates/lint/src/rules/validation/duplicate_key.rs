//! FL-V010: a key appears twice in a mapping, so its first value is lost.

use link::Linked;
use model::IgnoredReason;

use crate::message::message;
use crate::{Evidence, FindingKey, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-V010",
    name: "duplicate-key",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "a key appears twice in a mapping, so its first value is lost",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for input in &linked.world.ignored_inputs {
        if let IgnoredReason::DuplicateKey(first) = input.reason {
            let components = input.components.iter().map(|id| id.index());
            sink.report(components, message!("duplicate key `{}`", input.name))
                .key(FindingKey::new([&input.file, &input.name]))
                .at(input.span)
                .detail_at("the first value is silently discarded", first)
                .help("merge both values under one key")
                .done();
        }
    }
}
