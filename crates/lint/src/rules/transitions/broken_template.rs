//! FL-D042: a change breaks a Go template that a controller executes.

use catalog::internal::GoTemplate;
use ecow::eco_format;
use link::internal::{self, resource};
use link::{Deployed, Linked};
use rustc_hash::FxHashMap;
use yaml::Node;

use crate::checks::alerting;
use crate::checks::facts::{self, Basis, Facts, Violation};
use crate::framework::supersession::Topic;
use crate::message::message;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D042",
    name: "broken-template",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a change breaks a Go template that a controller executes",
    check: |_, sink| sink.check_change(check),
};

/// The maximum number of missing fields that are reported per template.
const MAX_MISSING: usize = 20;

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    facts::check(change.head, sink, change.edited(), &derive);
    alerting::check_templates(change, sink);
}

fn derive(linked: &Linked<'_>, object: Deployed<'_>, facts: &mut Facts) {
    // A finding quotes parts of the template, which the redactor would not recognise as a secret.
    if object.identity().kind == "Secret" {
        return;
    }

    let templates: FxHashMap<_, _> = internal::catalog(linked)
        .go_templates(resource(object.object))
        .into_iter()
        .map(|(template, node)| (std::ptr::from_ref(node), template))
        .collect();
    if templates.is_empty() {
        return;
    }

    // Only a walk from the root knows the path of a node.
    object.object.node.each_scalar(&mut |path, value| {
        if let Some(template) = templates.get(&std::ptr::from_ref(value)) {
            let field = phrases::field(&object.object.node, path);
            check_template(object, &field, value, template, facts);
        }
    });
}

fn check_template(
    object: Deployed<'_>,
    field: &str,
    value: &Node,
    template: &GoTemplate,
    facts: &mut Facts,
) {
    let Some(text) = value.as_str().filter(|text| !has_unknown_code(text)) else {
        return;
    };
    let violation = |problem: &str| {
        let message = message!(
            "`{field}` of {} {problem}",
            phrases::object(object.identity())
        );
        Violation::new(Basis::Inferred, value, message)
            .note(template.effect.as_str())
            .covers(Topic::Template {
                object: object.id,
                text: text.into(),
            })
    };

    let inputs = match gotmpl::internal::inputs(&(template.declarations() + text)) {
        Ok(inputs) => inputs,
        Err(error) => {
            facts.require(&[field], false, || {
                let line = error.place().map_or(1, |place| place.line);
                let before = text.split_inclusive('\n').take(line.saturating_sub(1));
                violation("is not a valid Go template")
                    .offset(Some(before.map(str::len).sum()))
                    .quoting(error.message().into())
                    .help(
                        "correct it; a key with a hyphen needs `index . \"a-b\"`, and literal \
                         braces need `{{ \"{{\" }}`",
                    )
            });
            return;
        }
    };

    let (present, mut missing): (Vec<_>, Vec<_>) =
        inputs.iter().partition(|path| has_data(template, path));
    missing.truncate(MAX_MISSING);
    // The fields below a missing one are not further mistakes.
    let parents: Vec<_> = missing.iter().map(|path| format!("{path}.")).collect();
    missing.retain(|path| !parents.iter().any(|parent| path.starts_with(parent)));

    for path in present.into_iter().chain(missing) {
        facts.require(&[field, path], has_data(template, path), || {
            let known = alternatives(template, path).join("`, `");
            violation(&format!("reads `{path}`, which does not exist"))
                .word(path)
                .help(eco_format!("the template's data has `{known}`"))
        });
    }
}

/// Whether the data of a template may have a path. The catalog need not describe the data.
fn has_data(template: &GoTemplate, path: &str) -> bool {
    let overlaps = |known: &str| {
        let known = known.trim_start_matches('.').split('.');
        known.zip(path.split('.').skip(1)).all(|(a, b)| a == b)
    };
    template.data.is_empty() || template.data.iter().any(|known| overlaps(known))
}

/// Returns the paths of the data with at most as many levels of `range` as a missing one.
fn alternatives(template: &GoTemplate, missing: &str) -> Vec<String> {
    let levels = missing.split(".*").count();
    let item = missing.rfind(".*").map_or("", |end| &missing[..end]);

    let mut paths = Vec::new();
    for known in template.data.iter().filter(|it| it.starts_with(item)) {
        paths.push(Vec::from_iter(known.split(".*").take(levels)).join(".*"));
    }
    paths.dedup();
    paths
}

/// Whether an unknown value is inside an action, where it takes part in the syntax.
fn has_unknown_code(text: &str) -> bool {
    let mut actions = text
        .split("{{")
        .skip(1)
        .filter_map(|it| it.split("}}").next());
    actions.any(yaml::unknown::contains_part)
}
