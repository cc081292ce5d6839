//! FL-S004: a variable that is never substituted.

use std::collections::BTreeSet;

use ecow::{EcoString, eco_format};
use link::Linked;
use model::{Component, Identity, Object, Problem};
use yaml::{Node, Span, Value};

use crate::advice::premise::Premise;
use crate::compat::legacy;
use crate::framework::package_advice::PackageAdvice;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-S004",
    name: "unexpanded-variable",
    severity: Severity::Info,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "a variable is applied literally, because its Kustomization performs no substitution",
    check,
};

pub(crate) const IN_PACKAGES: PackageAdvice =
    PackageAdvice::Help("declare the value in `config`, and read it as `${config.NAME}`");

/// The maximum number of further objects listed in notes.
const MAX_LISTED: usize = 6;

/// The label or annotation that disables substitution for an object.
const SWITCH: &str = "kustomize.toolkit.fluxcd.io/substitute";

/// The variables of one object.
struct Use<'a> {
    object: &'a Identity,
    names: BTreeSet<EcoString>,
    span: Span,
}

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for (at, component) in linked.world.components.iter().enumerate() {
        if !component.supports_substitution() {
            continue;
        }

        let no_variables = component.problems.iter().find_map(|problem| match problem {
            Problem::NoVariables { span } => Some(*span),
            _ => None,
        });
        if component.has_post_build() && no_variables.is_none() {
            continue;
        }

        let mut uses: Vec<Use<'_>> = uses(component);
        // The result must not depend on the order of manifests.
        uses.sort_by_key(|one| one.object);
        if !uses.is_empty() {
            report(linked, at, &uses, no_variables, sink);
        }
    }
}

fn uses(component: &Component) -> Vec<Use<'_>> {
    component
        .objects()
        .iter()
        .filter(|object| !is_exempt(object))
        .filter_map(|object| {
            let mut found = Use {
                object: &object.identity,
                names: BTreeSet::new(),
                span: Span::NONE,
            };
            collect_variables(&object.node, &mut found);
            (!found.names.is_empty()).then_some(found)
        })
        .collect()
}

/// Whether an object is a CRD, whose descriptions may mention variables, or opts out.
fn is_exempt(object: &Object) -> bool {
    object.identity.kind == "CustomResourceDefinition"
        || object.label(SWITCH) == Some("disabled")
        || object.annotation(SWITCH) == Some("disabled")
}

/// Collects variables from single-line strings. Commands and multi-line strings (scripts,
/// dashboards, configuration files) use the same syntax for other purposes.
fn collect_variables(node: &Node, found: &mut Use<'_>) {
    match &node.value {
        Value::Scalar(text) => {
            if text.contains("${") && !text.contains('\n') {
                for name in names(text) {
                    if found.names.is_empty() {
                        found.span = node.span;
                    }
                    found.names.insert(name);
                }
            }
        }
        Value::Sequence(items) => items.iter().for_each(|item| collect_variables(item, found)),
        Value::Mapping(entries) => {
            let command = |key: &str| matches!(key, "command" | "args" | "exec");
            for entry in entries {
                if !entry.key.text().is_some_and(|key| command(key)) {
                    collect_variables(&entry.value, found);
                }
            }
        }
    }
}

/// Returns the names in `${NAME}` expressions, with or without a default. A string with any
/// other expression is assumed to be in another language.
fn names(text: &str) -> Vec<EcoString> {
    let mut found = Vec::new();
    let mut rest = text;
    while let Some(start) = rest.find("${") {
        // `$${` is Flux's escape sequence.
        let before = rest.get(..start).unwrap_or_default();
        let inner = rest.get(start + 2..).unwrap_or_default();
        let Some(end) = inner.find('}') else {
            return Vec::new();
        };

        let expression = inner.get(..end).unwrap_or_default();
        rest = inner.get(end + 1..).unwrap_or_default();

        let name = expression.find(':').map_or(expression, |colon| {
            expression.get(..colon).unwrap_or_default()
        });
        let tail = expression.get(name.len()..).unwrap_or_default();
        let is_default = tail.is_empty() || tail.starts_with(":-") || tail.starts_with(":=");
        if before.ends_with('$') || !is_default || !is_name(name) {
            return Vec::new();
        }
        found.push(name.into());
    }

    found
}

/// Whether a name is upper case, as Flux variables conventionally are.
fn is_name(name: &str) -> bool {
    let mut bytes = name.bytes();
    bytes
        .next()
        .is_some_and(|b| b == b'_' || b.is_ascii_uppercase())
        && bytes.all(|b| b == b'_' || b.is_ascii_uppercase() || b.is_ascii_digit())
}

fn report(
    linked: &Linked<'_>,
    at: usize,
    uses: &[Use<'_>],
    no_variables: Option<Span>,
    sink: &mut Sink<'_>,
) {
    let Some(first) = uses.first() else { return };
    let component = linked.name(at);
    let names: BTreeSet<&EcoString> = uses.iter().flat_map(|one| &one.names).collect();
    let shown: Vec<EcoString> = names
        .iter()
        .map(|name| eco_format!("${{{name}}}"))
        .collect();
    let more = match uses.len() - 1 {
        0 => EcoString::new(),
        more => eco_format!(" and in {}", phrases::count(more, "other object")),
    };

    let are = if names.len() == 1 { "is" } else { "are" };
    let mut report = sink
        .report(
            [at],
            message!(
                "{} in {}{more} {are} applied literally, because `{component}` performs no \
                 substitution",
                phrases::list(&shown),
                phrases::object(first.object),
            ),
        )
        .key(legacy::names(&shown))
        .key(first.object)
        .key(&component)
        .object(first.object)
        .at(first.span);

    report = match no_variables {
        Some(span) => report.detail_at(
            "its `postBuild` defines no variables, so Flux does not expand defaults either",
            span,
        ),
        None => report.detail("it has no `postBuild`, and that of its parent is not inherited"),
    };

    for one in uses.iter().skip(1).take(MAX_LISTED) {
        report = report.detail_at(
            eco_format!("also in {}", phrases::object(one.object)),
            one.span,
        );
    }

    report
        .premise(Premise::Entrypoint)
        .help(
            "define the variables in `postBuild.substitute` or `postBuild.substituteFrom`; to \
             expand only defaults, set `substituteStrategy: Always` (Flux 2.9)",
        )
        .done();
}

#[cfg(test)]
mod tests {
    use super::names;

    #[test]
    fn recognizes_only_flux_variables() {
        assert_eq!(names("${DOMAIN}"), ["DOMAIN"]);
        assert_eq!(names("${A}.${B:-x}/${_C:=}"), ["A", "B", "_C"]);
        for text in [
            "$${DOMAIN}",
            "${datasource}",
            "${HOST%%.*}",
            "${DOMAIN",
            "${A} ${B:1}",
            "$DOMAIN",
            "${{ DOMAIN }}",
            "${env:A}",
        ] {
            assert!(names(text).is_empty(), "{text}");
        }
    }
}
