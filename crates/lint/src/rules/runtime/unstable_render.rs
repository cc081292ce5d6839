//! FL-R010: a chart renders an object differently each time.

use ecow::{EcoString, eco_format};
use link::Linked;
use model::{Component, Identity, Problem};

use crate::compat::legacy;
use crate::finding::key::object_name;
use crate::message::{Message, message};
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R010",
    name: "unstable-render",
    severity: Severity::Info,
    evidence: Evidence::Heuristic,
    question: FindingSource::Render,
    summary: "a chart renders an object differently each time, so every upgrade changes it",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for (at, component) in linked.world.components.iter().enumerate() {
        for problem in &component.problems {
            let Problem::UnstableRender {
                objects,
                calls,
                span,
            } = problem
            else {
                continue;
            };

            let names: Vec<Message> = objects.iter().map(phrases::object).collect();
            let severity = if objects.iter().any(breaks_clients) {
                Severity::Warning
            } else {
                Severity::Info
            };
            let mut report = sink
                .report(
                    [at],
                    message!(
                        "the chart of `{}` renders {} differently each time",
                        linked.name(at),
                        phrases::join(&names)
                    ),
                )
                .key(linked.name(at))
                .key(legacy::names(objects.iter().map(object_name)))
                .severity(severity)
                .at(*span);

            if let Some(object) = objects
                .iter()
                .find(|o| breaks_clients(o))
                .or(objects.first())
            {
                report = report.object(object);
                let fields = changing_fields(component, object);
                if !fields.is_empty() {
                    report = report.detail(eco_format!(
                        "generated in {}: {}",
                        phrases::object(object),
                        phrases::list(&fields)
                    ));
                }
            }

            for (function, template) in calls {
                report = report.detail(eco_format!("template `{template}` calls `{function}`"));
            }

            report
                .detail(
                    "every change to the chart or its values triggers an upgrade, which \
                     replaces the generated value",
                )
                .help(
                    "set the value explicitly in `spec.values`; many charts accept the name of \
                     an existing Secret",
                )
                .done();
        }
    }
}

/// Returns the JSON pointers of the generated values in an object.
fn changing_fields<'a>(component: &'a Component, identity: &Identity) -> Vec<&'a str> {
    let objects = component
        .objects()
        .iter()
        .filter(|object| object.identity == *identity);
    objects
        .flat_map(|object| object.placeholders())
        .map(EcoString::as_str)
        .filter(|pointer| !pointer.is_empty())
        .collect()
}

/// Whether a change breaks clients, as it does for a Secret or a CA bundle.
fn breaks_clients(object: &Identity) -> bool {
    match object.group.as_str() {
        "" => object.kind == "Secret",
        "admissionregistration.k8s.io" => object.kind.ends_with("WebhookConfiguration"),
        "apiregistration.k8s.io" | "apiextensions.k8s.io" => true,
        _ => false,
    }
}
