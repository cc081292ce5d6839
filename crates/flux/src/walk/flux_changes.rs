//! Decides what the inputs that releases of Flux handle differently do in an entrypoint.
//!
//! A component follows the newest release that the cluster may run. The others cause a warning.

use std::ops::RangeInclusive;

use ecow::EcoString;
use model::internal::FluxChange;
use model::{Component, ComponentId, IgnoredInput, IgnoredReason, Rendered, State};

use crate::flux_version;
use crate::usage::Usage;
use crate::walk::fixpoint::Walk;

impl Walk<'_> {
    fn possible_releases(&self) -> RangeInclusive<[u32; 3]> {
        flux_version::possible_releases(&self.hints, self.versions().possible_flux())
    }

    /// Whether every release that the cluster may run lacks the change.
    pub(super) fn predates(&self, change: &FluxChange) -> bool {
        *self.possible_releases().end() < change.release()
    }

    /// Fails the components that every possible release rejects, and returns the other inputs that
    /// some possible release mishandles. `usages` are those of `components`.
    pub(super) fn apply_flux_changes(
        &self,
        components: &mut [Component],
        usages: &[Usage],
    ) -> Vec<IgnoredInput> {
        let (oldest, newest) = self.possible_releases().into_inner();
        let mut affected = Vec::new();
        let ids = (0..).map(ComponentId::new);
        for ((id, component), usage) in ids.zip(components).zip(usages) {
            for input in &usage.version_dependent {
                let release = input.change.release();
                let (is_possible, is_certain) = match input.change {
                    FluxChange::RemoteSchema => (release <= newest, false),
                    _ => (oldest < release, newest < release),
                };
                if is_certain && let Some(failure) = &input.earlier_failure {
                    component.problems.push(failure.clone());
                    component.state = State::Failed(Rendered {
                        objects: component.objects().to_vec(),
                    });
                } else if is_possible {
                    affected.push(IgnoredInput {
                        components: vec![id],
                        file: EcoString::new(),
                        span: input.span,
                        name: input.name.clone(),
                        reason: IgnoredReason::VersionDependent {
                            change: input.change.clone(),
                            is_certain,
                        },
                    });
                }
            }
        }
        affected
    }
}
