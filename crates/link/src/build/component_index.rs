//! Indexes of the components and bootstrap facts that can explain an unresolved import.

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use model::{BootstrapFact, Component, Problem, Provision, RenderedEntrypoint};
use rustc_hash::FxHashMap;

use crate::types::{NameKey, ResourceRef};

/// Lists of component indices, in [`crate::Linked::ranked`] order. Built on first use.
#[derive(Default)]
pub(crate) struct ComponentIndex {
    /// The components that may create objects that are not rendered, by cluster.
    incomplete: FxHashMap<EcoString, Vec<usize>>,
    /// The same by their name, chart and source, and by each prefix of those that ends at a `-`.
    incomplete_by_prefix: FxHashMap<NameKey, Vec<usize>>,
    /// The components with a failed build, by the names of the objects that it loses.
    by_lost_name: FxHashMap<EcoString, Vec<usize>>,
    /// The components by display name, if any run-time CRDs are declared.
    by_display_name: FxHashMap<EcoString, Vec<usize>>,
    /// What the files of each suspended or failing Kustomization define.
    pub unbuilt: BTreeMap<usize, Vec<Provision>>,
    /// The positions of the facts about one object, by its name.
    facts_by_name: FxHashMap<EcoString, Vec<usize>>,
    /// The positions of the facts whose object has a variable in its name.
    wildcard_facts: Vec<usize>,
}

impl ComponentIndex {
    pub fn new(
        world: &RenderedEntrypoint,
        config: &config::Config,
        ranked: &[usize],
        is_incomplete: &[bool],
    ) -> Self {
        let mut index = ComponentIndex::default();
        for at in ranked.iter().copied() {
            let component = &world.components[at];
            if is_incomplete[at] {
                index.add_incomplete(at, component);
            }
            for problem in &component.problems {
                if let Problem::Build { lost, .. } = problem {
                    for identity in lost {
                        push(
                            index.by_lost_name.entry(identity.name.clone()).or_default(),
                            at,
                        );
                    }
                }
            }
            if !config.externals.runtime_crds.is_empty() {
                let name = eco_format!("{}", component.key);
                index.by_display_name.entry(name).or_default().push(at);
            }
        }
        for (position, fact) in world.bootstrap_facts.iter().enumerate() {
            match &fact.provides {
                Provision::Object { name, .. } if name.starts_with('*') => {
                    index.wildcard_facts.push(position);
                }
                Provision::Object { name, .. } => {
                    index
                        .facts_by_name
                        .entry(name.clone())
                        .or_default()
                        .push(position);
                }
                Provision::Unbuilt(component, provision) => {
                    let provisions = index.unbuilt.entry(component.index()).or_default();
                    provisions.push((**provision).clone());
                }
                _ => {}
            }
        }
        index
    }

    fn add_incomplete(&mut self, at: usize, component: &Component) {
        let cluster = &component.cluster;
        self.incomplete.entry(cluster.clone()).or_default().push(at);
        let source = component.spec.source().map(|source| &source.name);
        let names = [Some(&component.key.name), component.chart(), source];
        for prefix in names.into_iter().flatten().flat_map(|name| prefixes(name)) {
            let key = NameKey::new(cluster, prefix);
            push(self.incomplete_by_prefix.entry(key).or_default(), at);
        }
    }

    /// Returns the components that may create unrendered objects in a cluster.
    pub fn incomplete(&self, cluster: &str) -> &[usize] {
        self.incomplete.get(cluster).map_or(&[], Vec::as_slice)
    }

    /// Returns those of [`Self::incomplete`] whose name, chart or source is `prefix`, possibly
    /// followed by `-` and further words.
    pub fn incomplete_named_after(&self, cluster: &str, prefix: &str) -> &[usize] {
        (self
            .incomplete_by_prefix
            .get(&NameKey::new(cluster, prefix)))
        .map_or(&[], Vec::as_slice)
    }

    /// Returns the components whose failed build loses an object of this name.
    pub fn losing(&self, name: &str) -> &[usize] {
        self.by_lost_name.get(name).map_or(&[], Vec::as_slice)
    }

    /// Returns the components that an entry of `externals.runtimeCrds` names.
    pub fn with_display_name(&self, name: &str) -> &[usize] {
        self.by_display_name.get(name).map_or(&[], Vec::as_slice)
    }

    /// Returns a superset of the facts that provide a resource, in their original order.
    pub fn facts_about<'w>(
        &self,
        world: &'w RenderedEntrypoint,
        item: &ResourceRef,
    ) -> Vec<&'w BootstrapFact> {
        if item.defined_group().is_some() {
            return world.bootstrap_facts.iter().collect();
        }
        let named = self.facts_by_name.get(item.namespaced_name().1);
        let mut positions: Vec<&usize> =
            (named.into_iter().flatten().chain(&self.wildcard_facts)).collect();
        positions.sort_unstable();
        (positions.into_iter().map(|at| &world.bootstrap_facts[*at])).collect()
    }
}

/// Returns a name and each of its prefixes that ends before a `-`.
pub(crate) fn prefixes(name: &str) -> impl Iterator<Item = &str> {
    (name.match_indices('-').map(|(at, _)| &name[..at])).chain([name])
}

fn push(list: &mut Vec<usize>, at: usize) {
    if list.last() != Some(&at) {
        list.push(at);
    }
}
