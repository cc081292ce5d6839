//! Builds waiting Kustomizations as soon as their substitution sources exist.
//!
//! A round plans every component, so a chain of sources would cost quadratic time. The next round
//! checks these builds like any others.

use ecow::EcoString;
use model::Spec;
use rustc_hash::FxHashMap;

use crate::Progress;
use crate::objects::values::{Values, ValuesSource};
use crate::walk::fixpoint::Walk;
use crate::walk::plan::{ComponentInputs, Plan};

impl Walk<'_> {
    /// Runs the waiting plans whose sources the `built` components provide, and so on.
    pub(super) fn run_waiting(
        &mut self,
        mut built: Vec<usize>,
        waiting: Vec<(usize, Plan)>,
        progress: &(dyn Fn(Progress<'_>) + Sync),
    ) {
        let mut readers: FxHashMap<EcoString, Vec<usize>> = FxHashMap::default();
        for (index, _) in waiting.iter().filter(|it| self.slots[it.0].had_source) {
            if let Spec::Kustomization(spec) = &self.slots[*index].spec {
                for input in &spec.substitute_from {
                    readers
                        .entry(input.reference.name.clone())
                        .or_default()
                        .push(*index);
                }
            }
        }

        if readers.is_empty() {
            return;
        }

        let (mut waiting, mut values) = (FxHashMap::from_iter(waiting), self.values());
        // Only a round restores the values of stored Secrets.
        while !built.iter().any(|it| self.slots[*it].release.has_digests) {
            let mut woken = Vec::new();
            for slot in built.iter().map(|index| &self.slots[*index]) {
                for provider in &slot.definitions.values {
                    values.add(
                        &slot.target_cluster,
                        &super::tenant::readable(self.workspace, provider),
                    );
                    woken.extend(readers.remove(&provider.target.name).unwrap_or_default());
                }
            }

            let mut ready = Vec::new();
            for index in woken {
                let plan = waiting.get_mut(&index);
                if plan.is_some_and(|plan| self.complete(index, plan, &values)) {
                    ready.extend(waiting.remove_entry(&index));
                }
            }

            built = ready.iter().map(|(index, _)| *index).collect();
            if built.is_empty() || self.run_round(ready, progress) > 0 {
                return;
            }
        }
    }

    /// Looks up the sources of a plan again, and returns whether all exist.
    fn complete(&self, index: usize, plan: &mut Plan, values: &Values<'_>) -> bool {
        let slot = &self.slots[index];
        let (Spec::Kustomization(spec), Ok(ComponentInputs::Kustomization(inputs))) =
            (&slot.spec, &mut plan.inputs)
        else {
            return false;
        };
        inputs.values = slot.substitution_sources(spec, values);
        !inputs.values.contains(&ValuesSource::Missing)
    }
}
