//! FL-A002: an assertion cannot be evaluated.

use config::{Assertion, Level, Spanned};
use ecow::eco_format;
use link::Linked;
use model::Object;

use crate::message::{Message, message};
use crate::query::assertion::{self, Results};
use crate::{Evidence, FindingBuilder, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-A002",
    name: "assertion-invalid",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Policy,
    summary: "a CEL assertion does not compile, cannot be evaluated or matches nothing",
    check,
};

/// The component of findings that concern no object.
const ROOT: usize = 0;

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for assertion in &linked.config.assertions {
        match assertion::evaluate(linked, assertion) {
            Err(problem) => report(ROOT, assertion, &problem, sink)
                .key("expr")
                .help(
                    "`expr` must be a boolean CEL expression over `object`, `component` and `vars`",
                )
                .done(),
            Ok(results) if results.matched == 0 => report_unmatched(linked, assertion, sink),
            Ok(results) => report_unchecked(assertion, &results, sink),
        }
    }
}

fn report_unmatched(linked: &Linked<'_>, assertion: &Spanned<Assertion>, sink: &mut Sink<'_>) {
    if !assertion.must_match || assertion.severity == Some(Level::Off) {
        return;
    }

    let mut finding = report(ROOT, assertion, "matches no object", sink)
        .key("match")
        .at(assertion.span);
    let unrendered: Vec<_> = assertion::components(linked, assertion)
        .filter(|(_, c)| !c.is_rendered() && !c.suspended)
        .map(|(at, _)| at)
        .collect();
    if !unrendered.is_empty() {
        finding = finding.severity(Severity::Warning).detail(eco_format!(
            "not certain: {} could not be rendered",
            phrases::components(linked, &unrendered)
        ));
    }

    finding
        .help("correct `match`, or remove `mustMatch`")
        .done();
}

fn report_unchecked(assertion: &Assertion, results: &Results<'_>, sink: &mut Sink<'_>) {
    if let Some(((at, object), error)) = results
        .errors
        .iter()
        .min_by_key(|((_, object), _)| &object.identity)
    {
        report(
            *at,
            assertion,
            &eco_format!(
                "cannot be evaluated for {}: {error}",
                objects(object, results.errors.len())
            ),
            sink,
        )
        .key("evaluation")
        .detail_at("the object is defined here", object.node.span)
        .help("narrow `match`, or guard optional fields, as in `object.spec.?replicas.orValue(1)`")
        .done();
    }

    if let Some((at, object)) = results
        .undecided
        .iter()
        .min_by_key(|(_, object)| &object.identity)
    {
        report(
            *at,
            assertion,
            &eco_format!(
                "is undecided for {}",
                objects(object, results.undecided.len())
            ),
            sink,
        )
        .key("undecided")
        .severity(Severity::Info)
        .detail("the result depends on a value that is encrypted or not in Git")
        .done();
    }
}

fn report<'s, 'a>(
    component: usize,
    assertion: &Assertion,
    problem: &str,
    sink: &'s mut Sink<'a>,
) -> FindingBuilder<'s, 'a> {
    let name = assertion.name.as_str();
    sink.report([component], message!("assertion `{name}` {problem}"))
        .key(name)
        .at(assertion.expr.span)
}

fn objects(first: &Object, total: usize) -> Message {
    let first = phrases::object(&first.identity);
    match total {
        0 | 1 => first,
        _ => message!("{first} and {}", phrases::count(total - 1, "other object")),
    }
}
