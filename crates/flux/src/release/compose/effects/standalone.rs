//! Finds the unread values of a release that no HelmRelease describes.

use std::cell::RefCell;
use std::sync::Arc;

use model::internal::ValueProblem;
use model::{ComponentKey, ComponentKind, HelmReleaseSpec};
use yaml::{Node, SourceMap};

use super::Experiment;
use super::layers::Layers;
use crate::Settings;
use crate::release::chart::{LoadedChart, data};
use crate::release::compose::Request;

/// Returns the keys that FL-V011 would report if a HelmRelease had these `values`.
pub fn unread_values(
    chart: &Arc<helm::Package>,
    release: &helm::Release,
    capabilities: &helm::Capabilities,
    values: &Node,
    source_map: &Arc<SourceMap>,
) -> Vec<ValueProblem> {
    if values.entries().is_empty() {
        return Vec::new();
    }

    let object = &Node::map([("spec", Node::map([("values", values.clone())]))]);
    let request = Request {
        key: &ComponentKey {
            kind: ComponentKind::HelmRelease,
            namespace: release.namespace.as_str().into(),
            name: release.name.as_str().into(),
        },
        object,
        spec: &HelmReleaseSpec::default(),
        loaded: &LoadedChart::new(chart.clone(), None),
        chart: None,
        provided: &[],
        capabilities,
        helm3: false,
        action: None,
        settings: &Settings::default(),
        source_map,
        usage: &RefCell::default(),
        reads: RefCell::default(),
    };

    let experiment = Experiment::new(&request, release, &data::from_node(values), None);
    let mut problems = experiment.map(|it| it.unread()).unwrap_or_default();
    let layers = Layers::new(object, &[], None, source_map);
    problems.retain(|problem| !layers.is_anchor_holder(problem));
    problems
}
