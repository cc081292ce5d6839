//! FL-A001: an assertion is false for an object.

use config::Level;
use link::Linked;
use yaml::{Node, Span};

use crate::advice::premise::Premise;
use crate::message::message;
use crate::query::assertion;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-A001",
    name: "assertion-failed",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Policy,
    summary: "a CEL assertion of the configuration is false for an object",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for assertion in &linked.config.assertions {
        let severity = match assertion.severity.unwrap_or(Level::Error) {
            Level::Error => Severity::Error,
            Level::Warning => Severity::Warning,
            Level::Info => Severity::Info,
            Level::Off => continue,
        };

        // An invalid expression has no result, so no object fails it.
        let Ok(results) = assertion::evaluate(linked, assertion) else {
            continue;
        };

        let name = assertion.name.as_str();
        let explanation = assertion.message.as_ref().unwrap_or(&assertion.expr.value);
        let explanation = explanation.split_whitespace().collect::<Vec<_>>().join(" ");
        let path = common_path(&assertion.expr);
        for (at, object) in results.failed {
            let mut finding = sink
                .report(
                    [at],
                    message!(
                        "{} violates `{name}`: {explanation}",
                        phrases::object(&object.identity)
                    ),
                )
                .key(name)
                .key(&object.identity)
                .severity(severity)
                .object(&object.identity)
                .at(locate(&object.node, &path))
                .detail_at("asserted here", assertion.expr.span);

            if object.template.is_some()
                && linked
                    .component(at)
                    .is_some_and(|release| !release.is_rendered())
            {
                finding = finding.premise(Premise::Unknown(
                    "some of the release's values are unknown".into(),
                ));
            }
            finding.done();
        }
    }
}

/// Returns the path of the deepest field that contains all that an expression selects from `object`.
fn common_path(expression: &str) -> Vec<&str> {
    let selections = expression.split(|c: char| !c.is_alphanumeric() && !"._?".contains(c));
    let paths = selections.filter_map(|selection| selection.strip_prefix("object."));
    paths
        .map(|path| {
            path.split('.')
                .map(|field| field.trim_matches('?'))
                .collect::<Vec<_>>()
        })
        .reduce(|common, path| {
            common
                .into_iter()
                .zip(path)
                .map_while(|(a, b)| (a == b).then_some(a))
                .collect()
        })
        .unwrap_or_default()
}

/// Returns the location of the longest prefix of `path` that exists.
fn locate(object: &Node, path: &[&str]) -> Span {
    let nodes = (0..=path.len())
        .rev()
        .filter_map(|length| object.path(path.get(..length)?));
    nodes
        .map(|node| node.span)
        .find(|span| !span.is_none())
        .unwrap_or(Span::NONE)
}
