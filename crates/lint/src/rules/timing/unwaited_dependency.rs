//! FL-T009: a dependency reports ready before the required resources exist.

use std::cell::LazyCell;

use ecow::{EcoString, eco_format};
use link::{Cause, Import, Linked, Phase, ProducedBy, Providers, Target};
use schedule::Closure;

use crate::message::message;
use crate::query::usage;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-T009",
    name: "unwaited-dependency",
    severity: Severity::Info,
    evidence: Evidence::Advice,
    question: FindingSource::Timing,
    summary: "a dependency has no `wait` or `healthChecks`, so it is ready before the required \
         resources exist",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let tree = LazyCell::new(|| usage::tree(linked));
    for import in &linked.imports {
        let (Cause::DependsOn { ready_expr: false }, Target::Component(on)) =
            (import.cause, linked.target(import))
        else {
            continue;
        };
        if waits(linked, on) || !linked.reaches(on, Phase::Ready) {
            continue;
        }

        let needs = late_needs(linked, &tree, import.component, on);
        let Some((first, _)) = needs.first() else {
            continue;
        };

        let (name, other) = (linked.name(import.component), linked.name(on));
        let message = message!(
            "`{name}` depends on `{other}`, which reports ready before the required resources \
             exist"
        );
        let mut report = sink
            .report([import.component, on], message)
            .key(&name)
            .key(&other)
            .at(import.span)
            .detail_at(linked.describe_import(first), first.span);

        for producer in distinct(needs.iter().map(|(_, how)| how.clone()))
            .into_iter()
            .take(3)
        {
            report = report.detail(producer);
        }

        report
            .help(eco_format!("add `wait: true` to `{other}`"))
            .done();
    }
}

fn waits(linked: &Linked<'_>, at: usize) -> bool {
    linked
        .component(at)
        .is_none_or(|c| c.waits_by_default() || c.checks_health())
}

/// Returns the imports that block the consumer's apply and that the dependency provides only
/// some time after its own, each with a note on the producer.
fn late_needs<'a>(
    linked: &'a Linked<'_>,
    tree: &Closure,
    consumer: usize,
    on: usize,
) -> Vec<(&'a Import, EcoString)> {
    let is_below = |at: usize| at != on && tree.reaches(on, at);
    let imports = linked.imports_of(consumer).map(|(_, import)| import);
    let imports = imports.filter(|import| {
        let declared = matches!(import.cause, Cause::DependsOn { .. } | Cause::HealthCheck);
        !import.optional && !declared && import.phase != Phase::Ready
    });

    let mut needs = Vec::new();
    for import in imports {
        let how = match linked.providers_of(import) {
            Providers::Made(exports) => {
                let late = exports.iter().all(|export| {
                    let derived =
                        matches!(export.how, ProducedBy::Derived(_) | ProducedBy::Contract(_));
                    derived && (export.component == on || is_below(export.component))
                });
                let first = exports.first().filter(|_| late);
                first.map(|export| match &export.how {
                    ProducedBy::Derived(kind) => eco_format!(
                        "a controller creates it from the {kind} of `{}`",
                        linked.name(export.component)
                    ),
                    _ => eco_format!("`{}` creates it", linked.name(export.component)),
                })
            }
            Providers::Runtime(makers) => {
                let late = makers.iter().all(|at| *at == on || is_below(*at));
                let first = makers.first().filter(|_| late);
                first.map(|at| eco_format!("`{}` creates it at run time", linked.name(*at)))
            }
            Providers::Nothing if import.cause == Cause::CustomResource => {
                let likely = linked.likely_installers(import);
                let late = !likely.is_empty() && likely.iter().all(|at| is_below(*at));
                late.then(|| {
                    let names: Vec<_> = likely.iter().map(|at| linked.name(*at)).collect();
                    let (by, installs) = match names.len() {
                        1 => ("judging by its name", "installs it, but was not rendered"),
                        _ => (
                            "judging by their names",
                            "install it, but were not rendered",
                        ),
                    };
                    eco_format!("{by}, {} {installs}", phrases::list(&names))
                })
            }
            _ => None,
        };
        needs.extend(how.map(|how| (import, how)));
    }

    needs
}

fn distinct(list: impl Iterator<Item = EcoString>) -> Vec<EcoString> {
    let mut found: Vec<EcoString> = Vec::new();
    for item in list {
        if !found.contains(&item) {
            found.push(item);
        }
    }
    found
}
