//! FL-S001: a variable without a default has no definition.

use std::cell::LazyCell;
use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use link::internal::guessed_variable;
use link::{Linked, Providers, ResourceRef};
use model::{Component, ComponentId, Identity, Problem};
use yaml::{Node, Span};

use crate::advice::misspelt_variable::{self, Spellings};
use crate::advice::premise::Premise;
use crate::checks::new_key;
use crate::compat::legacy;
use crate::message::message;
use crate::{Evidence, External, FindingSource, Rule, Severity, Sink, nearest, phrases, words};

pub(crate) const RULE: Rule = Rule {
    id: "FL-S001",
    name: "undefined-variable",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "a variable is undefined and has no default",
    check,
};

/// The maximum number of further uses listed in notes.
const MAX_LISTED: usize = 6;

struct Use<'a> {
    object: &'a Identity,
    span: Span,
    strict: bool,
}

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    new_key::check(linked, sink, |it| it.cause == link::Cause::Substitute);

    let change = sink.change();
    let spellings = LazyCell::new(|| Spellings::new(linked, change));
    for (at, component) in linked.world.components.iter().enumerate() {
        let mut variables: BTreeMap<&EcoString, Vec<Use<'_>>> = BTreeMap::new();
        for problem in &component.problems {
            if let Problem::UndefinedVariable {
                name,
                object,
                span,
                strict,
            } = problem
            {
                variables.entry(name).or_default().push(Use {
                    object,
                    span: *span,
                    strict: *strict,
                });
            }
        }

        if linked.assumes_variables(at) {
            variables.retain(|name, _| guessed_variable(linked, at, name).is_some());
        }

        for (name, uses) in variables {
            report(linked, at, component, name, &uses, &spellings, sink);
        }

        for problem in &component.problems {
            check_default_in_crd(linked, at, problem, sink);
        }
    }
}

fn report(
    linked: &Linked<'_>,
    at: usize,
    component: &Component,
    variable: &str,
    uses: &[Use<'_>],
    spellings: &Spellings<'_>,
    sink: &mut Sink<'_>,
) {
    let Some(first) = uses.first() else { return };
    let name = linked.name(at);
    let more = match uses.len() - 1 {
        0 => EcoString::new(),
        more => eco_format!(" and {}", phrases::count(more, "other location")),
    };
    let message = message!(
        "variable `${{{variable}}}` is not defined for `{name}`, but is used in {}{more}",
        phrases::object(first.object)
    );

    let invalid_when_empty = uses
        .iter()
        .find_map(|one| invalid_when_empty(component, one));
    let is_certain = !linked.is_strictness_guessed(at);
    let (severity, effect) = match (first.strict && is_certain, &invalid_when_empty) {
        (true, _) => (
            Severity::Error,
            eco_format!(
                "Flux {} fails the whole Kustomization (\"variable not set (strict mode)\"); \
                 objects that were already applied keep running",
                linked.world.flux_version
            ),
        ),
        (false, Some(why)) => (Severity::Error, why.clone()),
        (false, None) if first.strict => (
            Severity::Warning,
            "recent Flux versions fail the whole Kustomization, and older ones substitute an \
             empty string; set `fluxVersion` in the fluxlint configuration"
                .into(),
        ),
        (false, None) => (Severity::Warning, "it expands to an empty string".into()),
    };

    let mut report = sink
        .report([at], message)
        .key(eco_format!("${{{variable}}}"))
        .key(first.object)
        .key(&name)
        .severity(severity)
        .object(first.object)
        .affects_values(variable, uses.iter().map(|one| (one.object, one.span)))
        .at(first.span)
        .detail(effect);

    for one in uses.iter().skip(1).take(MAX_LISTED) {
        report = report.detail_at(
            eco_format!("also in {}", phrases::object(one.object)),
            one.span,
        );
    }

    for reason in missing_sources(linked, at) {
        report = report.detail_at(reason.0, reason.1);
    }

    let scope = linked.world.variables.get(&ComponentId::new(at));
    let defined = scope.into_iter().flat_map(|scope| scope.values.keys());
    let near = nearest(variable, defined.map(EcoString::as_str));

    // Declaring the variable would hide a typo, but a merely similar name may be another variable.
    let external = near
        .is_none_or(|near| !validation::internal::is_slip(variable, near))
        .then(|| external_source(linked, at, variable));

    let near_miss = near.filter(|near| {
        (validation::internal::is_slip(variable, near) || variable.eq_ignore_ascii_case(near))
            && scope.is_some_and(|scope| !scope.resolved.contains(*near))
    });
    let correction = near
        .zip(scope)
        .map(|(near, scope)| spellings.correction(variable, near, scope));

    // These include the uses that have a default.
    let spans = scope
        .into_iter()
        .flat_map(|scope| misspelt_variable::uses(scope, variable));
    let help = eco_format!(
        "define it in `postBuild.substitute` of `{name}`, or add a default \
         (`${{{variable}:-value}}`); if it is not a Flux variable, escape it as \
         `$${{{variable}}}` or annotate the object with \
         `kustomize.toolkit.fluxcd.io/substitute: disabled`"
    );

    let guess = guessed_variable(linked, at, &variable.into());
    if first.strict && is_certain && guess.is_none() {
        report = report.blocks([link::Event::Component(at, link::Phase::Start)]);
    }

    report = report
        .premise(Premise::Entrypoint)
        .cause(variable)
        .near_misses(near_miss.map(EcoString::from))
        .help(help)
        .correct(correction, spans)
        .external(external.flatten());

    let imports = linked.imports_of(at).map(|(_, import)| import);
    let sources = imports.filter(|import| import.cause == link::Cause::Substitute);
    match guess {
        Some(guess) => report.guessed(&guess).done(),
        None => report.keys_of(sources.map(|it| &it.place)).done(),
    }
}

/// Finds a source outside Git that may define the variable: one declared external, or an
/// optional one that is never created. Picks the first, but prefers a Secret if the variable's
/// name contains "secret".
fn external_source(linked: &Linked<'_>, at: usize, variable: &str) -> Option<External> {
    let sources = linked
        .imports_of(at)
        .map(|(_, import)| import)
        .filter(|import| {
            import.cause == link::Cause::Substitute
                && !import.place.item.is_undecided()
                && match linked.providers_of(import) {
                    Providers::Nothing => import.optional,
                    Providers::Given => {
                        linked.given.is_declared(&import.place)
                            && linked.exports.producers(&import.place).is_empty()
                    }
                    _ => false,
                }
        });

    let mut sources: Vec<_> = sources
        .filter_map(|import| match &import.place.item {
            ResourceRef::Object {
                kind,
                namespace,
                name,
                ..
            } => Some((kind, namespace, name)),
            _ => None,
        })
        .collect();

    let named_secret = words::SECRET_VARIABLES.matches(variable);
    sources.sort_by_key(|(kind, ..)| named_secret && *kind != "Secret");

    let (kind, namespace, name) = sources.first()?;
    Some(External::Substitution {
        kind: (*kind).clone(),
        namespace: (*namespace).clone(),
        name: (*name).clone(),
        variable: Some(variable.into()),
    })
}

/// Reports a default that is substituted into the text of a CRD.
fn check_default_in_crd(linked: &Linked<'_>, at: usize, problem: &Problem, sink: &mut Sink<'_>) {
    let Problem::DefaultInDefinition {
        expression,
        text,
        object,
        span,
    } = problem
    else {
        return;
    };

    let message = message!(
        "`{expression}` in {} is replaced by its default `{text}`, because `{}` does not define \
         the variable",
        phrases::object(object),
        linked.name(at)
    );
    sink.report([at], message)
        .key(legacy::s001_default(
            expression,
            object,
            text,
            &linked.name(at),
        ))
        // Flux's own CRDs are generated, and have such expressions only in descriptions.
        .severity(if object.name.ends_with(".toolkit.fluxcd.io") {
            Severity::Info
        } else {
            Severity::Warning
        })
        .object(object)
        .at(*span)
        .detail("expressions in a CRD are usually upstream documentation, not Flux variables")
        .help("annotate the CRD with `kustomize.toolkit.fluxcd.io/substitute: disabled`")
        .done();
}

/// Returns a note if the empty expansion makes a name or namespace invalid.
fn invalid_when_empty(component: &Component, one: &Use<'_>) -> Option<EcoString> {
    for object in component.objects() {
        if object.identity.kind != one.object.kind || object.identity.group != one.object.group {
            continue;
        }

        for (path, what) in [
            (&["metadata", "name"][..], "name"),
            (&["metadata", "namespace"][..], "namespace"),
        ] {
            let Some(node) = object.node.path(path) else {
                continue;
            };
            if !covers(node, one.span) {
                continue;
            }

            let text = node.text().map_or("", EcoString::as_str);
            if !is_name(text) {
                return Some(eco_format!(
                    "it expands to an empty string, and `{text}` is not a valid {what}"
                ));
            }
        }
    }

    None
}

fn covers(node: &Node, span: Span) -> bool {
    node.span.file == span.file && node.span.start <= span.start && span.end <= node.span.end
}

/// Whether a string is a DNS subdomain, as most object names must be.
fn is_name(text: &str) -> bool {
    let part = |part: &str| {
        let inner = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        !part.is_empty()
            && !part.starts_with('-')
            && !part.ends_with('-')
            && part.chars().all(inner)
    };
    text.len() <= 253 && text.split('.').all(part)
}

/// Returns a note for each missing optional source, which might have defined the variable.
fn missing_sources(linked: &Linked<'_>, at: usize) -> Vec<(EcoString, Span)> {
    linked
        .imports_of(at)
        .map(|(_, import)| import)
        .filter(|import| {
            import.optional
                && import.cause == link::Cause::Substitute
                && matches!(linked.providers_of(import), Providers::Nothing)
        })
        .map(|import| {
            let reason = eco_format!(
                "the optional {} is never created, so it provides no variables",
                import.place.item
            );
            (reason, import.span)
        })
        .collect()
}
