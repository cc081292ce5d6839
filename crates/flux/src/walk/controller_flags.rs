//! Collects the flags of the Flux controllers that the components install.

use std::cell::LazyCell;

use model::{HelmReleaseSpec, Spec, State};
use yaml::Node;

use crate::objects::controllers;
use crate::objects::installers::Installers;
use crate::objects::values::Values;
use crate::walk::component::Slot;
use crate::walk::fixpoint::{Walk, reachable};

impl Walk<'_> {
    /// Updates the flags and the Flux version from the rendered objects, and from the values of
    /// unrendered charts.
    pub(super) fn read_controller_flags(&mut self) {
        let mut installers = Installers::default();
        let unrendered: Vec<_> = {
            let values = LazyCell::new(|| self.values());
            reachable(&self.slots)
                .filter_map(|slot| {
                    let spec = unrendered_flux_release(slot)?;
                    let merged = merged_values(slot, spec, &values)?;
                    if slot.target_cluster.is_empty() {
                        installers.add_values(&merged);
                    }
                    Some((&slot.target_cluster, controllers::from_values(&merged)))
                })
                .collect()
        };

        // Merged values come first, so that they take precedence over the inline ones alone.
        let processes = unrendered
            .iter()
            .map(|(cluster, processes)| (*cluster, processes.as_slice()))
            .chain(reachable(&self.slots).map(|slot| {
                (
                    &slot.target_cluster,
                    slot.definitions.controllers.as_slice(),
                )
            }));
        self.flags = controllers::combine(processes, &self.workspace.controller_args);

        let flags = self.flags.for_object("", controllers::KUSTOMIZE, None);
        self.hints.strict = self
            .hints
            .strict
            .or(flags.gate("StrictPostBuildSubstitutions"));

        self.resolve_flux_version(installers);
    }
}

/// Returns the spec of an unrendered release that is named after Flux.
fn unrendered_flux_release(slot: &Slot) -> Option<&HelmReleaseSpec> {
    let (Spec::HelmRelease(spec), State::Opaque(_)) = (&slot.spec, &slot.state) else {
        return None;
    };
    let names = [
        Some(slot.key.name.as_str()),
        slot.node.str_at(&["spec", "chart", "spec", "chart"]),
        slot.node.str_at(&["spec", "chartRef", "name"]),
    ];
    let is_flux = names
        .into_iter()
        .flatten()
        .any(|name| name.contains("flux"));
    is_flux.then_some(&**spec)
}

fn merged_values(slot: &Slot, spec: &HelmReleaseSpec, values: &Values<'_>) -> Option<Node> {
    model::internal::effective_values(&slot.node, |kind, name| {
        let mut sources = spec.values_from.iter().map(|it| &it.reference);
        let reference = sources.find(|it| it.kind == kind && it.name == name)?;
        let source = values.look_up_values(&slot.flux_cluster, reference);
        Some(Node::clone(&source.object()?.node))
    })
}
