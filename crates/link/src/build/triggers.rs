//! Determines which components a new source artifact triggers.

use model::Component;

use crate::build::linked::Linked;
use crate::build::resolve::Target;
use crate::types::Cause;

impl Linked<'_> {
    /// Whether a Kustomization is reconciled as soon as its source has an artifact.
    ///
    /// kustomize-controller first sorts all consumers of the source by `dependsOn`. If they
    /// form a cycle it triggers none of them, and each waits for its own interval.
    pub(crate) fn is_triggered_by_source(&self, component: usize) -> bool {
        let untriggered = self.untriggered.get_or_init(|| self.untriggered());
        untriggered.get(component) != Some(&true)
    }

    /// Returns, per component, whether the consumers of its source contain a dependency cycle.
    fn untriggered(&self) -> Vec<bool> {
        let members: Vec<&Component> = self
            .cycle_members()
            .into_iter()
            .filter_map(|member| self.component(member))
            .collect();
        self.world
            .components
            .iter()
            .map(|component| {
                members.iter().any(|member| {
                    member.home == component.home && member.source == component.source
                })
            })
            .collect()
    }

    /// Returns one member of each dependency cycle among the consumers of a source.
    fn cycle_members(&self) -> Vec<usize> {
        let mut next: Vec<Vec<usize>> = vec![Vec::new(); self.world.components.len()];
        for import in &self.imports {
            if matches!(import.cause, Cause::DependsOn { .. })
                && let Target::Component(on) = self.target(import)
                && self.share_source(import.component, on)
                && let Some(depends_on) = next.get_mut(import.component)
            {
                depends_on.push(on);
            }
        }
        let is_cycle = |members: &[usize]| match members {
            [one] => next.get(*one).is_some_and(|on| on.contains(one)),
            _ => members.len() > 1,
        };
        schedule::components(next.len(), &next)
            .iter()
            .filter(|members| is_cycle(members))
            .filter_map(|members| members.first().copied())
            .collect()
    }
}
