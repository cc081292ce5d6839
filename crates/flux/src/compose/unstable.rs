//! Detects objects that a chart renders non-deterministically.

use std::sync::Arc;

use ecow::EcoString;
use helm::{Data, Output};
use model::{Identity, Object, Problem};

use super::{Request, chart_span, objects, render_again};

/// The function with which charts reuse values that already exist in the cluster.
const LOOKUP: &str = "lookup";

/// Returns the non-deterministic calls of a render, or none if the chart calls `lookup`.
pub(super) fn calls(output: &Output) -> Vec<(EcoString, EcoString)> {
    if output.unstable.iter().any(|(name, _)| *name == LOOKUP) {
        return Vec::new();
    }
    let calls = output.unstable.iter();
    let mut calls: Vec<(EcoString, EcoString)> = calls
        .map(|(name, site)| ((*name).into(), EcoString::from(site.text.as_ref())))
        .collect();
    calls.sort();
    calls.dedup();
    calls
}

/// Renders a second time and reports the objects that differ.
pub(super) fn detect(
    request: &Request<'_>,
    release: &helm::Release,
    values: &Data,
    calls: Vec<(EcoString, EcoString)>,
    first: &[Arc<Object>],
) -> Option<Problem> {
    if calls.is_empty() {
        return None;
    }
    let second = render_again(request, release, values).ok()?;
    let second = objects::objects(request, release, second).ok()?;
    let differs = |object: &&Arc<Object>| {
        let mut same = second
            .iter()
            .filter(|other| other.identity == object.identity);
        !same.any(|other| yaml::to_json(&other.node) == yaml::to_json(&object.node))
    };
    let objects: Vec<Identity> = first
        .iter()
        .filter(|object| object.hook().is_none())
        .filter(differs)
        .map(|object| object.identity.clone())
        .collect();
    (!objects.is_empty()).then(|| Problem::UnstableRender {
        objects,
        calls,
        span: chart_span(request.object),
    })
}
