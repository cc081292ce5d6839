//! Collects the input files of all components in a walk.

use model::Spec;

use crate::repository::build_inputs::BuildInputs;
use crate::walk::fixpoint::{Walk, reachable};

impl Walk<'_> {
    /// Returns the files that the Kustomizations read, per artifact.
    pub(super) fn build_inputs(&self) -> Vec<BuildInputs> {
        let mut all: Vec<BuildInputs> = Vec::new();
        let repository = self.workspace.repository().ok();
        for slot in reachable(&self.slots) {
            if !matches!(slot.spec, Spec::Kustomization(_)) {
                continue;
            }

            // A suspended Kustomization has no artifact, but its files still count as reached.
            let Some(documents) = slot.documents().or(repository.as_ref()) else {
                continue;
            };

            let index = all.iter().position(|inputs| inputs.belongs_to(documents));
            let index = index.unwrap_or_else(|| {
                all.push(BuildInputs::new(documents.clone()));
                all.len() - 1
            });
            if let Some(inputs) = all.get_mut(index) {
                match slot.documents() {
                    Some(_) => inputs.add_kustomization(&slot.node),
                    None => inputs.add_unresolved(&slot.node),
                }
            }
        }

        for inputs in &mut all {
            inputs.add_nested();
            inputs.add_to(&self.workspace.log);
        }

        all
    }
}
