//! Discovers the components that are reachable from the root.

use std::collections::VecDeque;
use std::sync::Arc;

use ecow::EcoString;
use model::{ComponentKey, Object};

use crate::objects::flux_version::FluxHints;
use crate::support::in_cluster::InCluster;
use crate::walk::component::Slot;
use crate::walk::fixpoint::{ROOT, Walk};

impl Walk<'_> {
    /// Traverses the latest build results from the root and updates each component's spec and
    /// parents.
    pub(super) fn find_components(&mut self) {
        for slot in &mut self.slots {
            slot.reachable = false;
            slot.parents.clear();
        }

        let settings = self.workspace.settings_of(&self.entrypoint.path);
        self.hints = FluxHints {
            version: settings.flux_version.clone(),
            strict: self.workspace.settings.strict_substitution,
        };

        let mut queue = VecDeque::from([ROOT]);
        self.mark_reachable(ROOT);
        let mut other_roots = Vec::new();
        while let Some(index) = queue
            .pop_front()
            .or_else(|| self.next_root().inspect(|root| other_roots.push(*root)))
        {
            let Some(slot) = self.slots.get(index) else {
                continue;
            };
            self.hints.or(&slot.definitions.flux);

            let cluster = slot.target_cluster.clone();
            let depth = slot.depth + 1;
            let definitions = slot.definitions.clone();
            if index == ROOT && !self.inferred && !definitions.components.is_empty() {
                self.infer(&definitions.components);
            }

            for (key, object) in &definitions.components {
                if let Some(new) = self.visit(index, &cluster, depth, key, object) {
                    queue.push_back(new);
                }
            }
        }

        self.hints.or(&FluxHints {
            version: self
                .entrypoint
                .bootstrap
                .version
                .clone()
                .or_else(|| Some(self.flux_pin.as_ref()?.version.clone())),
            strict: None,
        });
        self.read_controller_flags();

        for root in other_roots {
            if let Some(slot) = self.slots.get_mut(root) {
                slot.parents.clear();
            }
        }
        self.record_root_source();
    }

    /// Visits the next additional root that no component applies.
    fn next_root(&mut self) -> Option<usize> {
        let (key, object) = self
            .entrypoint
            .bootstrap
            .other_roots
            .iter()
            .find_map(|root| {
                let key = crate::objects::spec::component_key(&root.kustomization)?;
                let slot = self
                    .index
                    .get(&InCluster::local(key.clone()))
                    .and_then(|index| self.slots.get(*index));
                slot.is_none_or(|slot| !slot.reachable)
                    .then(|| (key, root.kustomization.clone()))
            })?;
        self.visit(ROOT, &EcoString::new(), 0, &key, &object)
    }

    /// Records that `parent` applies a Flux object. Returns its slot on the first visit in this
    /// round.
    fn visit(
        &mut self,
        parent: usize,
        cluster: &EcoString,
        depth: usize,
        key: &ComponentKey,
        object: &Arc<Object>,
    ) -> Option<usize> {
        let object = self.delayed(cluster, object).unwrap_or(object);
        let existing = self
            .index
            .get(&InCluster::new(cluster.clone(), key.clone()))
            .copied();
        if existing == Some(ROOT) {
            // The root may apply itself, changed by patches.
            if parent == ROOT {
                self.define_root(object);
            }
            return None;
        }

        let index = match existing {
            Some(index) => index,
            None if !self.admit_child_of(parent) => return None,
            None => self.add(cluster.clone(), key.clone(), depth),
        };
        let slot = self.slots.get_mut(index)?;
        let first = !slot.reachable;
        if first {
            slot.reachable = true;
            slot.define(object);
        }
        if parent != index && !slot.parents.contains(&parent) {
            slot.parents.push(parent);
        }

        first.then_some(index)
    }

    pub(super) fn add(
        &mut self,
        flux_cluster: EcoString,
        key: ComponentKey,
        depth: usize,
    ) -> usize {
        let index = self.slots.len();
        self.index
            .insert(InCluster::new(flux_cluster.clone(), key.clone()), index);
        let mut slot = Slot::new(flux_cluster, key, depth);
        slot.builds_inactive = self.workspace.builds_inactive;
        self.slots.push(slot);
        index
    }

    fn mark_reachable(&mut self, index: usize) {
        if let Some(slot) = self.slots.get_mut(index) {
            slot.reachable = true;
        }
    }
}
