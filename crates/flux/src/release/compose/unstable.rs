//! Detects objects that a chart renders non-deterministically.

use std::sync::Arc;

use ecow::{EcoString, eco_format};
use helm::{Data, Output};
use model::{Identity, Object, Problem};
use rustc_hash::FxHashMap;
use yaml::Node;

use super::{Request, chart_span, objects, render_again};

/// The function with which charts reuse values that already exist in the cluster.
const LOOKUP: &str = "lookup";

/// Returns the non-deterministic calls of a render.
pub(super) fn calls(output: &Output) -> Vec<(EcoString, EcoString)> {
    let calls = output.unstable.iter();
    let mut calls: Vec<(EcoString, EcoString)> = calls
        .map(|(name, site)| ((*name).into(), EcoString::from(site.text.as_ref())))
        .collect();
    calls.sort();
    calls.dedup();
    calls
}

/// Renders a second time and records the values that differ as placeholders. Reports their
/// objects unless the chart calls `lookup`.
pub(super) fn detect(
    request: &Request<'_>,
    release: &helm::Release,
    values: &Data,
    calls: Vec<(EcoString, EcoString)>,
    first: &mut [Arc<Object>],
) -> Option<Problem> {
    if calls.iter().all(|(name, _)| name == LOOKUP) {
        return None;
    }

    let second = render_again(request, release, values).ok()?;
    let second = objects::objects(request, release, second).ok()?;
    record_placeholders(first, &second);
    if calls.iter().any(|(name, _)| name == LOOKUP) {
        return None;
    }

    let objects: Vec<Identity> = first
        .iter()
        .filter(|object| object.hook().is_none())
        .filter(|object| !object.placeholders().is_empty())
        .map(|object| object.identity.clone())
        .collect();
    (!objects.is_empty()).then(|| Problem::UnstableRender {
        objects,
        calls,
        span: chart_span(request.object),
    })
}

fn record_placeholders(first: &mut [Arc<Object>], second: &[Arc<Object>]) {
    // A hook or a file in `crds/` can have the same identity as a manifest.
    let mut counterparts: FxHashMap<Identity, Vec<&Node>> = FxHashMap::default();
    for object in second.iter().rev() {
        let nodes = counterparts.entry(object.identity.clone()).or_default();
        nodes.push(&object.node);
    }

    for object in first {
        let other = counterparts.get_mut(&object.identity).and_then(Vec::pop);
        let pointers = differences(&object.node, other);
        if !pointers.is_empty()
            && let Some(template) = &mut Arc::make_mut(object).template
        {
            Arc::make_mut(template).placeholders = pointers;
        }
    }
}

/// Returns the JSON pointers of the smallest subtrees that differ.
pub(super) fn differences(node: &Node, other: Option<&Node>) -> Vec<EcoString> {
    let other = match other {
        Some(other) if node == other => return Vec::new(),
        Some(other) if has_same_keys(node, other) => other,
        _ => return vec![EcoString::new()],
    };
    let mut pointers = Vec::new();
    for (index, (a, b)) in node.items().iter().zip(other.items()).enumerate() {
        let below = differences(a, Some(b));
        pointers.extend(below.iter().map(|rest| eco_format!("/{index}{rest}")));
    }

    for (a, b) in node.entries().iter().zip(other.entries()) {
        let key = a.key.text().map_or("", EcoString::as_str);
        let key = key.replace('~', "~0").replace('/', "~1");
        let below = differences(&a.value, Some(&b.value));
        pointers.extend(below.iter().map(|rest| eco_format!("/{key}{rest}")));
    }

    pointers
}

/// Whether both nodes are lists of the same length, or mappings with the same keys.
fn has_same_keys(a: &Node, b: &Node) -> bool {
    let [a_keys, b_keys] = [a, b].map(|node| node.entries().iter().map(|entry| &entry.key));
    !a.is_scalar() && a.tag == b.tag && a.items().len() == b.items().len() && a_keys.eq(b_keys)
}
