//! Suggests the `dependsOn` entry that orders two components, and builds the source edit.

use ecow::{EcoString, eco_format};
use link::{Event, Linked, Phase};
use model::Component;
use rustc_hash::FxHashSet;
use schedule::Closure;
use yaml::{Node, Span};

/// A dependency that makes one component come after another.
pub(crate) struct Edge {
    /// The component that gets the `dependsOn` entry.
    pub dependant: usize,
    /// The component that the entry names.
    pub dependency: usize,
    /// Whether the dependency also needs `wait: true`, because the producer is its descendant.
    pub must_wait: bool,
}

/// Finds the nearest edge that orders `producer` before `consumer`: between the two if they
/// have the same kind, otherwise between their ancestors. Returns `None` if it would create a
/// cycle.
pub(crate) fn between(linked: &Linked<'_>, consumer: usize, producer: usize) -> Option<Edge> {
    let (mut consumer_lineage, mut producer_lineage) =
        (linked.lineage(consumer), linked.lineage(producer));
    let [of_consumer, of_producer] = [&consumer_lineage, &producer_lineage]
        .map(|lineage| FxHashSet::from_iter(lineage.iter().copied()));
    consumer_lineage.retain(|at| !of_producer.contains(at));
    producer_lineage.retain(|at| !of_consumer.contains(at));
    for dependant in &consumer_lineage {
        for dependency in &producer_lineage {
            let (one, other) = (
                linked.component(*dependant)?,
                linked.component(*dependency)?,
            );
            if one.key.kind != other.key.kind || one.home != other.home {
                continue;
            }
            if creates_cycle(linked, *dependant, *dependency) {
                return None;
            }
            let waits = other.waits_by_default() || other.waits_for_all();
            return Some(Edge {
                dependant: *dependant,
                dependency: *dependency,
                must_wait: *dependency != producer && !waits,
            });
        }
    }
    None
}

/// Whether the dependency already waits for the dependant.
pub(crate) fn creates_cycle(linked: &Linked<'_>, dependant: usize, dependency: usize) -> bool {
    let event = |at, phase| linked.graph.find(&Event::Component(at, phase));
    let (Some(start), Some(ready)) = (
        event(dependant, Phase::Start),
        event(dependency, Phase::Ready),
    ) else {
        return false;
    };
    linked.precedence().may_precede(start, ready)
}

/// Indexes the descendants of each component.
pub(crate) fn tree(linked: &Linked<'_>) -> Closure {
    let components = 0..linked.world.components.len();
    Closure::new(&Vec::from_iter(
        components.map(|at| linked.children(at).collect()),
    ))
}

/// Whether the `dependsOn` entry already exists.
pub(crate) fn is_declared(linked: &Linked<'_>, edge: &Edge) -> bool {
    !linked
        .dependencies(edge.dependant, edge.dependency)
        .is_empty()
}

/// Describes the edits that put an edge into effect.
pub(crate) fn help(linked: &Linked<'_>, edge: &Edge) -> EcoString {
    let wait = eco_format!("set `wait: true` on `{}`", linked.name(edge.dependency));
    let dependant = linked.name(edge.dependant);
    if is_declared(linked, edge) {
        return eco_format!("{wait}, on which `{dependant}` already depends");
    }
    let entry = entry(linked, edge.dependant, edge.dependency);
    let add = eco_format!("add `- {{ {entry} }}` to `spec.dependsOn` of `{dependant}`");
    match edge.must_wait {
        true => eco_format!("{add} and {wait}"),
        false => add,
    }
}

/// Formats the fields of a `dependsOn` entry.
fn entry(linked: &Linked<'_>, dependant: usize, dependency: usize) -> EcoString {
    let (Some(one), Some(other)) = (linked.component(dependant), linked.component(dependency))
    else {
        return EcoString::new();
    };
    let name = &other.key.name;
    if one.resource_set().is_some() {
        let (kind, namespace) = (other.key.kind, &other.key.namespace);
        return eco_format!(
            "apiVersion: {}/v1, kind: {kind}, name: {name}, namespace: {namespace}, ready: true",
            kind.group()
        );
    }
    match one.key.namespace == other.key.namespace {
        true => eco_format!("name: {name}"),
        false => eco_format!("name: {name}, namespace: {}", other.key.namespace),
    }
}

/// Builds the edit that adds a dependency, if the Flux object is in block style in one file.
pub(crate) fn add(
    linked: &Linked<'_>,
    dependant: usize,
    dependency: usize,
) -> Option<(Span, EcoString)> {
    let (one, other) = (linked.component(dependant)?, linked.component(dependency)?);
    if one.resource_set().is_some() || is_generated(linked, one) {
        return None;
    }
    let mut lines = vec![eco_format!("name: {}", other.key.name)];
    if one.key.namespace != other.key.namespace {
        lines.push(eco_format!("namespace: {}", other.key.namespace));
    }
    let spec = one.object.as_ref()?.node.path(&["spec"])?;
    let Some(present) = spec.entry("dependsOn") else {
        let first = spec.entries().first()?.key.text()?.clone();
        let mut text = EcoString::from("dependsOn:\n");
        let indent = indent(one.object.as_deref().map(|o| &*o.node)?, spec)?;
        let pad = " ".repeat(indent);
        for (at, line) in lines.iter().enumerate() {
            let mark = if at == 0 { "- " } else { "  " };
            text.push_str(&eco_format!("{pad}  {mark}{line}\n"));
        }
        let text = text.trim_end_matches('\n');
        return insert_before(one, &first, text);
    };
    let first = present.value.items().first()?;
    let pad = gap(present.key.span, first.span)?.checked_sub(2)?;
    let pad = " ".repeat(pad);
    let mut text = EcoString::new();
    for (at, line) in lines.iter().enumerate() {
        let next = if at + 1 == lines.len() { "- " } else { "  " };
        text.push_str(&eco_format!("{line}\n{pad}{next}"));
    }
    Some((point(first.span), text))
}

/// Whether a ResourceSet generates a component. All inputs share the template, so it cannot be
/// edited for one component.
pub(crate) fn is_generated(linked: &Linked<'_>, component: &Component) -> bool {
    let mut parents = component
        .parents
        .iter()
        .filter_map(|parent| linked.component(*parent));
    parents.any(|parent| parent.resource_set().is_some())
}

/// Builds an edit that inserts lines before a key of `spec`.
pub(crate) fn insert_before(
    component: &Component,
    key: &str,
    text: &str,
) -> Option<(Span, EcoString)> {
    let node = &component.object.as_ref()?.node;
    let spec = node.path(&["spec"])?;
    let location = spec.entry(key)?.key.span;
    let pad = " ".repeat(indent(node, spec)?);
    Some((point(location), eco_format!("{text}\n{pad}")))
}

/// Returns the indentation of the keys of `spec`. Assumes that `spec:` starts its line and that
/// the first key is on the next.
fn indent(object: &Node, spec: &Node) -> Option<usize> {
    let key = object.entry("spec")?.key.span;
    let indent = gap(key, spec.entries().first()?.key.span)?;
    (1..=8).contains(&indent).then_some(indent)
}

/// Returns the indentation of `next`, assuming that it is on the line after `key`.
fn gap(key: Span, next: Span) -> Option<usize> {
    if key.is_none() || next.is_none() || key.file != next.file {
        return None;
    }
    // A colon and a line break.
    let gap = next.start.checked_sub(key.end)?.checked_sub(2)?;
    usize::try_from(gap).ok().filter(|gap| *gap <= 16)
}

fn point(span: Span) -> Span {
    Span {
        end: span.start,
        ..span
    }
}
