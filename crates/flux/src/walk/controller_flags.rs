//! Collects the flags of the Flux controllers that the components install.

use std::cell::LazyCell;

use model::{HelmReleaseSpec, Spec, State};
use yaml::{FileId, Node};

use crate::controllers;
use crate::spec::items;
use crate::values::{Values, ValuesSource};
use crate::walk::component::Slot;
use crate::walk::fixpoint::{Walk, reachable};

impl Walk<'_> {
    /// Updates the flags from the rendered objects, and from the values of unrendered charts.
    pub(super) fn read_controller_flags(&mut self) {
        let unrendered: Vec<_> = {
            let values = LazyCell::new(|| self.values());
            reachable(&self.slots)
                .filter_map(|slot| {
                    let spec = unrendered_flux_release(slot)?;
                    let merged = merged_values(slot, spec, &values);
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
    }
}

/// Returns the spec of an unrendered release that has `valuesFrom` and is named after Flux.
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
    (is_flux && !spec.values_from.is_empty()).then_some(&**spec)
}

/// Merges the values files in ConfigMaps, then the inline values. Other entries are skipped.
fn merged_values(slot: &Slot, spec: &HelmReleaseSpec, values: &Values<'_>) -> Node {
    let files = items(slot.node.path(&["spec", "valuesFrom"]))
        .zip(&spec.values_from)
        .filter(|(node, entry)| {
            entry.reference.kind == "ConfigMap" && node.get("targetPath").is_none()
        })
        .filter_map(|(node, entry)| {
            let ValuesSource::Object(source) =
                values.look_up_values(&slot.flux_cluster, &entry.reference)
            else {
                return None;
            };
            let key = node.str_at(&["valuesKey"]).unwrap_or("values.yaml");
            yaml::manifest_to_json(source.node.str_at(&["data", key])?, FileId::NONE, false).ok()
        });
    let mut merged = Node::map::<&str>([]);
    for layer in files.chain(slot.node.path(&["spec", "values"]).cloned()) {
        merge(&mut merged, &layer);
    }
    merged
}

fn merge(base: &mut Node, layer: &Node) {
    for entry in layer.entries() {
        let Some(key) = entry.key.as_str() else {
            continue;
        };
        match base.get_mut(key) {
            Some(old) if old.is_map() && entry.value.is_map() => merge(old, &entry.value),
            _ => {
                base.insert(key, entry.value.clone());
            }
        }
    }
}
