//! FL-S006: a key of a substitution source is not a valid variable name.

use link::Linked;
use model::Problem;

use crate::compat::legacy;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-S006",
    name: "invalid-variable-name",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "a key of a substitution source is not a valid variable name",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for (at, component) in linked.world.components.iter().enumerate() {
        for problem in &component.problems {
            let Problem::InvalidVariableName {
                name,
                provider,
                span,
            } = problem
            else {
                continue;
            };

            let component = linked.name(at);
            sink.report(
                [at],
                message!(
                    "invalid variable name `{name}` in `{provider}`, so `{component}` cannot be \
                     built"
                ),
            )
            .key(legacy::s006(name, provider, &component))
            .at(*span)
            .detail(
                "Flux validates every key, even unused ones (\"var name is invalid\"): a name \
                 has only letters, digits and `_`, and does not start with a digit",
            )
            .help(
                "rename the key, or move it to an object that is not listed in \
                 `substituteFrom`",
            )
            .done();
        }
    }
}
