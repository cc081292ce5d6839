//! The stops that follow from `dependsOn` and `sourceRef` alone.

use std::collections::{BTreeMap, BTreeSet};

use model::RenderedEntrypoint;
use yaml::Span;

use super::components::{Components, Name};
use super::stops::{Cause, Reach, Stop, Stops};

/// Returns the components whose reference to a missing dependency or source the change repairs.
///
/// The cluster may have an object that Git lacks, so a reference that nobody repairs is no stop.
pub(super) fn repaired(base: &Components, head: &Components) -> BTreeSet<Name> {
    let broken = base.names().filter(|name| unresolved(base, name).is_some());
    broken
        .filter(|name| head.get(name).is_some() && unresolved(head, name).is_none())
        .cloned()
        .collect()
}

/// Returns a stop in doubt for each of some components that refers to something missing.
pub(super) fn missing(components: &Components, names: &BTreeSet<Name>) -> Stops {
    let mut stops = Stops::new();
    for name in names {
        if let (Some(component), Some(span)) = (components.get(name), unresolved(components, name))
        {
            let mut stop = Stop::new(component, Cause::MissingReference, Reach::Nothing, span);
            stop.is_certain = false;
            stop.dependency = Some(span);
            stops.insert(name.clone(), stop);
        }
    }
    stops
}

fn unresolved(components: &Components, name: &Name) -> Option<Span> {
    let component = components.get(name).filter(|it| !it.parents.is_empty())?;
    if let (Some(reference), None) = (component.spec.source(), &component.source) {
        return Some(reference.span);
    }

    let mut entries = component.spec.depends_on().iter();
    entries
        .find(|it| components.id(&name.dependency(it)).is_none())
        .map(|it| it.span)
}

/// Returns a stop for each Kustomization that waits for a cycle. Its members were ready once, but
/// each needs the next to have applied the new revision of their source.
pub(super) fn cycles(rendered: &RenderedEntrypoint) -> Stops {
    let kustomizations = rendered.components.iter().filter(|it| it.path().is_some());
    let components = BTreeMap::from_iter(kustomizations.map(|it| (Name::new(rendered, it), it)));

    let mut awaited: BTreeMap<&Name, BTreeMap<&Name, Span>> = BTreeMap::new();
    let mut dependents: BTreeMap<&Name, Vec<&Name>> = BTreeMap::new();
    for (name, component) in &components {
        for entry in component
            .spec
            .depends_on()
            .iter()
            .filter(|it| !it.ready_expr)
        {
            if let Some((other, dependency)) = components.get_key_value(&name.dependency(entry))
                && dependency.source == component.source
            {
                awaited.entry(name).or_default().insert(other, entry.span);
                dependents.entry(other).or_default().push(name);
            }
        }
    }

    // What is left once every component that can proceed has done so waits for ever.
    let mut ready = Vec::from_iter(components.keys().filter(|it| !awaited.contains_key(it)));
    while let Some(name) = ready.pop() {
        for dependent in dependents.remove(name).unwrap_or_default() {
            let remaining = awaited.entry(dependent).or_default();
            if remaining.remove(name).is_some() && remaining.is_empty() {
                ready.push(dependent);
            }
        }
    }

    let mut stops = Stops::new();
    for (name, remaining) in awaited {
        if let Some(span) = remaining.into_values().next() {
            let mut stop = Stop::new(components[name], Cause::Cycle, Reach::Nothing, span);
            stop.dependency = Some(span);
            stops.insert(name.clone(), stop);
        }
    }
    stops
}
