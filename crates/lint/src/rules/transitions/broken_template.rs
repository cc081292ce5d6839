//! FL-D042: a change breaks a Go template that a controller executes.

use catalog::internal::GoTemplate;
use ecow::eco_format;
use link::internal::{self, resource};
use link::{Deployed, Linked};
use rustc_hash::FxHashMap;
use yaml::Node;

use crate::facts::{self, Basis, Facts, Violation};
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D042",
    name: "broken-template",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a change breaks a Go template that a controller executes",
    check,
};

/// The maximum number of missing fields that are reported per template.
const MAX_MISSING: usize = 20;

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(change) = sink.change() else { return };
    let edited = change.counterparts.edited.iter();
    facts::check(
        linked,
        sink,
        edited.filter_map(|it| linked.deployed(it.id)),
        &derive,
    );
}

fn derive(linked: &Linked<'_>, object: Deployed<'_>, facts: &mut Facts) {
    let templates = internal::catalog(linked).go_templates(resource(object.object));
    let templates = FxHashMap::from_iter(
        templates
            .into_iter()
            .map(|(it, node)| (std::ptr::from_ref(node), it)),
    );
    // A finding quotes parts of the template, which the redactor would not recognise as a secret.
    if templates.is_empty() || object.identity().kind == "Secret" {
        return;
    }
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
    let Some(text) = value.as_str().filter(|it| !has_unknown_code(it)) else {
        return;
    };
    let violation = |problem: &str| {
        let message = eco_format!(
            "`{field}` of {} {problem}",
            phrases::object(object.identity())
        );
        Violation::new(Basis::Inferred, value, message).note(template.effect.as_str())
    };
    let declarations = template
        .variables
        .iter()
        .map(|it| format!("{{{{${} := 0}}}}", it.trim_start_matches('$')));
    let inputs = match gotmpl::internal::inputs(&(String::from_iter(declarations) + text)) {
        Ok(inputs) => inputs,
        Err(error) => {
            return facts.require(&[field], false, || {
                let line = error.place().map_or(1, |it| it.line);
                let before = text.split_inclusive('\n').take(line.saturating_sub(1));
                violation("is not a valid Go template")
                    .offset(Some(before.map(str::len).sum()))
                    .quoting(error.message().into())
                    .help(
                        "correct it; a key with a hyphen needs `index . \"a-b\"`, and literal braces need `{{ \"{{\" }}`",
                    )
            });
        }
    };
    let exists = |path: &str| {
        template.data.is_empty()
            || template.data.iter().any(|known| {
                let known = known.trim_start_matches('.').split('.');
                known.zip(path.split('.').skip(1)).all(|(a, b)| a == b)
            })
    };
    let (present, missing): (Vec<_>, Vec<_>) = inputs.iter().partition(|it| exists(it));
    for path in present
        .into_iter()
        .chain(missing.into_iter().take(MAX_MISSING))
    {
        facts.require(&[field, path], exists(path), || {
            violation(&format!("reads `{path}`, which does not exist"))
                .word(path)
                .help(eco_format!(
                    "the template's data has `{}`",
                    template.data.join("`, `")
                ))
        });
    }
}

/// Whether an unknown value is inside an action, where it takes part in the syntax.
fn has_unknown_code(text: &str) -> bool {
    let mut actions = text
        .split("{{")
        .skip(1)
        .filter_map(|it| it.split("}}").next());
    actions.any(yaml::unknown::contains_part)
}
