//! FL-T005: a dependency that others imply.

use std::collections::VecDeque;

use ecow::eco_format;
use link::{Cause, Import, Linked, Target};
use rustc_hash::{FxHashMap, FxHashSet};
use schedule::Closure;
use yaml::Span;

use crate::message::message;
use crate::{Evidence, FindingKey, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-T005",
    name: "redundant-dependency",
    severity: Severity::Info,
    evidence: Evidence::Advice,
    question: FindingSource::Timing,
    summary: "a `dependsOn` entry is already implied by other dependencies",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let imports: Vec<(&Import, usize)> = linked
        .imports
        .iter()
        .filter_map(|import| Some((import, strict(linked, import)?)))
        .collect();
    let edges: Vec<(usize, usize)> = imports
        .iter()
        .map(|(import, on)| (import.component, *on))
        .collect();
    let redundant = schedule::redundant(linked.world.components.len(), &edges);

    // A patch may add one entry to many components. Report it once, and only if it is redundant
    // in all of them.
    let mut needed: FxHashSet<Span> = FxHashSet::default();
    for (position, (import, _)) in imports.iter().enumerate() {
        if redundant.binary_search(&position).is_err() {
            needed.insert(import.span);
        }
    }

    if redundant.is_empty() {
        return;
    }

    let mut next = vec![Vec::new(); linked.world.components.len()];
    for (from, to) in &edges {
        next[*from].push(*to);
    }

    let closure = Closure::new(&next);
    for position in redundant {
        let (Some((import, on)), Some(edge)) = (imports.get(position), edges.get(position)) else {
            continue;
        };
        if !needed.insert(import.span) {
            continue;
        }

        let path = route(&next, &closure, *edge);
        // Kustomizations on the path must share a source. Otherwise the controller does not
        // wait for them to reach a new revision.
        let together = path
            .iter()
            .all(|at| linked.share_source(*at, import.component) || !is_kustomization(linked, *at));
        if !together {
            continue;
        }

        let (name, other) = (linked.name(import.component), linked.name(*on));
        let message = match path.as_slice() {
            [_, _] => message!("`{name}` lists `{other}` twice in `dependsOn`"),
            _ => message!("`{name}` already depends on `{other}` transitively"),
        };
        let report = sink
            .report([import.component, *on], message)
            .key(&name)
            .key(&other)
            .key(FindingKey::new((path.len() == 2).then_some("dependsOn")))
            .at(import.span);

        let between: Vec<_> = path.iter().map(|at| linked.name(*at)).collect();
        let report = match between.get(1..between.len().saturating_sub(1)) {
            Some(between) if !between.is_empty() => {
                report.detail(eco_format!("through {}", phrases::list(between)))
            }
            _ => report,
        };
        report.help("remove this `dependsOn` entry").done();
    }
}

fn is_kustomization(linked: &Linked<'_>, at: usize) -> bool {
    linked
        .component(at)
        .is_some_and(|c| c.key.kind == model::ComponentKind::Kustomization)
}

/// Returns the target of a `dependsOn` entry, unless it has a `readyExpr` or either component
/// is suspended.
fn strict(linked: &Linked<'_>, import: &Import) -> Option<usize> {
    let Cause::DependsOn { ready_expr: false } = import.cause else {
        return None;
    };
    let Target::Component(on) = linked.target(import) else {
        return None;
    };
    let suspended = |at| linked.component(at).is_some_and(|c| c.suspended);
    (!suspended(on) && !suspended(import.component)).then_some(on)
}

/// Finds a path between the ends of `edge` along other edges. Returns the edge itself if it is
/// only duplicated.
fn route(next: &[Vec<usize>], closure: &Closure, (from, to): (usize, usize)) -> Vec<usize> {
    let mut previous = FxHashMap::default();
    let mut queue = VecDeque::from([from]);
    while !previous.contains_key(&to)
        && let Some(at) = queue.pop_front()
    {
        for step in next[at].iter().copied() {
            if step != from && (at, step) != (from, to) && closure.reaches(step, to) {
                previous.entry(step).or_insert_with(|| {
                    queue.push_back(step);
                    at
                });
            }
        }
    }

    let earlier = |at: &usize| previous.get(at).copied().filter(|at| *at != from);
    let mut route: Vec<usize> = std::iter::successors(Some(to), earlier)
        .chain([from])
        .collect();
    route.reverse();
    route
}
