//! FL-S005: an expression that Flux's envsubst rejects.

use ecow::eco_format;
use link::Linked;
use model::Problem;

use crate::compat::legacy;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-S005",
    name: "unsupported-expression",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "an object contains a `${…}` expression that Flux cannot expand",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for (at, component) in linked.world.components.iter().enumerate() {
        for problem in &component.problems {
            let Problem::UnsupportedExpression {
                expression,
                message,
                object,
                span,
            } = problem
            else {
                continue;
            };

            let mut report = sink
                .report(
                    [at],
                    message!(
                        "Flux cannot expand `{expression}` in {} of `{}`",
                        phrases::object(object),
                        linked.name(at)
                    ),
                )
                .key(legacy::s005(expression, object, &linked.name(at)))
                .object(object)
                .at(*span)
                .detail(eco_format!(
                    "the whole Kustomization fails to build (\"{message}\"), even without \
                     strict substitution"
                ));

            if let Some(name) = dashed_default(expression) {
                report = report.detail(eco_format!(
                    "`-` is neither an operator nor valid in a name; write a default as \
                     `${{{name}:-…}}`"
                ));
            }

            report
                .help(eco_format!(
                    "if it is not a Flux variable, escape it as `$${}` or annotate the object \
                     with `kustomize.toolkit.fluxcd.io/substitute: disabled`",
                    expression.strip_prefix('$').unwrap_or(expression)
                ))
                .done();
        }
    }
}

/// The name in an expression of the form `${name-…`.
fn dashed_default(expression: &str) -> Option<&str> {
    let inner = expression.strip_prefix("${")?;
    let end = inner.find(|c: char| !c.is_ascii_alphanumeric() && c != '_')?;
    let (name, rest) = inner.split_at(end);
    (rest.starts_with('-') && !name.is_empty()).then_some(name)
}
