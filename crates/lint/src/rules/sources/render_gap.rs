//! FL-X003: unsupported features and values that cannot be read from Git.

use std::sync::Arc;

use ecow::{EcoString, eco_format};
use link::Linked;
use model::{IgnoredReason, Object, Problem};
use rayon::prelude::*;
use rustc_hash::FxHashMap;
use yaml::{Node, Span, Value};

use crate::compat::legacy;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-X003",
    name: "render-gap",
    severity: Severity::Info,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "fluxlint does not model part of a spec, or cannot read a value from Git",
    check,
};

/// The maximum number of components listed in notes.
const MAX_LISTED: usize = 8;

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    // Components with the same gap share one finding.
    let mut gaps: Vec<(&EcoString, Vec<(usize, Span)>)> = Vec::new();
    let mut positions = FxHashMap::default();
    for (at, component) in linked.world.components.iter().enumerate() {
        for problem in &component.problems {
            if let Problem::RenderGap { what, span } = problem {
                let position = *positions.entry(what).or_insert(gaps.len());
                match gaps.get_mut(position) {
                    Some((_, locations)) => locations.push((at, *span)),
                    None => gaps.push((what, vec![(at, *span)])),
                }
            }
        }
    }

    for (what, mut locations) in gaps {
        locations.sort_by_key(|(at, _)| linked.name(*at));
        gap(linked, what, &locations, sink);
    }

    too_deep(linked, sink);
    unknown_values(linked, sink);
    crate::checks::validation_pass::report(linked, sink);
}

fn gap(linked: &Linked<'_>, what: &str, locations: &[(usize, Span)], sink: &mut Sink<'_>) {
    let mut components: Vec<usize> = locations.iter().map(|(at, _)| *at).collect();
    components.dedup();

    let names = phrases::components(linked, &components);
    let message = message!("incomplete analysis of {names}: {what}");
    let mut report = sink
        .report(components.iter().copied(), message)
        .key(legacy::x003_gap(linked, &components, what));
    if let Some((_, span)) = locations.first() {
        report = report.at(*span);
    }

    for (at, span) in locations.iter().skip(1) {
        report = report.detail_of(eco_format!("also `{}`", linked.name(*at)), *span, *at);
    }

    report
        .detail("anything that depends on this was not checked")
        .done();
}

/// Warns of components that Flux applies, but that are beyond the nesting limit.
fn too_deep(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for input in &linked.world.ignored_inputs {
        if let IgnoredReason::TooDeep(limit) = input.reason {
            let message = message!(
                "`{}` is not rendered, because it is nested more than {limit} levels deep",
                input.name
            );
            sink.report(input.components.iter().map(|id| id.index()), message)
                .key(&input.name)
                .severity(Severity::Warning)
                .at(input.span)
                .detail("its objects and the components below it were not checked")
                .help("apply it from a component closer to the root, and order it with `dependsOn`")
                .done();
        }
    }
}

/// Reports all unknown values as one finding, since they need no fix.
fn unknown_values(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let summaries = link::internal::summaries(linked).par_iter().enumerate();
    let found: Vec<(usize, usize, Span)> = summaries
        .filter_map(|(at, summary)| {
            let Unknown { number, first } = *summary.part(unknown);
            (number > 0).then_some((at, number, first))
        })
        .collect();
    let total: usize = found.iter().map(|(_, number, _)| number).sum();
    if total == 0 {
        return;
    }

    let message = message!(
        "{} in {} {} not readable from Git",
        phrases::count(total, "value"),
        phrases::count(found.len(), "component"),
        if total == 1 { "is" } else { "are" }
    );
    let mut report = sink
        .report(found.iter().map(|(at, ..)| *at), message)
        .key(legacy::x003_values(total, found.len()));
    for (at, number, span) in found.iter().take(MAX_LISTED) {
        let clause: EcoString = eco_format!(
            "{} in `{}`",
            phrases::count(*number, "value"),
            linked.name(*at)
        );
        report = report.detail_of(clause, *span, *at);
    }

    report
        .detail("types, paths and names that depend on these values were not checked")
        .done();
}

/// The number of unknown values in a build, and the location of the first.
struct Unknown {
    number: usize,
    first: Span,
}

fn unknown(objects: &[Arc<Object>]) -> Unknown {
    let mut number = 0;
    let mut first = Span::NONE;

    // The location must not depend on the order of the objects.
    let mut sorted = Vec::from_iter(objects);
    sorted.sort_by(|a, b| b.identity.cmp(&a.identity));
    let mut stack: Vec<&Node> = sorted.iter().map(|object| object.node.as_ref()).collect();

    while let Some(node) = stack.pop() {
        match &node.value {
            Value::Scalar(_) if node.unknown => {
                number += 1;
                if first.is_none() {
                    first = node.span;
                }
            }
            Value::Scalar(_) => {}
            Value::Mapping(entries) => stack.extend(entries.iter().map(|entry| &entry.value)),
            Value::Sequence(items) => stack.extend(items),
        }
    }

    Unknown { number, first }
}
