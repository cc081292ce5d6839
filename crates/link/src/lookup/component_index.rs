//! Indexes of the components and bootstrap facts that can explain an unresolved import.

use ecow::{EcoString, eco_format};
use model::{
    BootstrapFact, Component, FactOrigin, Identity, Problem, Provision, RenderedEntrypoint,
};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::types::{NameKey, ResourceRef};

/// A key under which bootstrap facts are indexed.
#[derive(PartialEq, Eq, Hash)]
pub(crate) enum Topic {
    /// The objects of a name. `*` is the key of all names with a variable.
    Name(EcoString),
    /// The objects of a kind in a namespace.
    Siblings(EcoString, EcoString),
    /// The objects of a kind that scripts create.
    Scripted(EcoString),
    /// The charts whose name starts with a word.
    Chart(EcoString),
    /// All charts, bundles, CRDs and webhooks.
    Installations,
    /// The stand-ins of a name.
    StandIn(EcoString),
    /// The objects that are encrypted with their kind and name.
    Encrypted,
}

impl Topic {
    /// Returns the topics of the facts that may provide a resource.
    pub fn of(item: &ResourceRef) -> Vec<Topic> {
        match item.defined_group() {
            Some(_) => vec![Topic::Installations],
            None => [item.namespaced_name().1, "*"]
                .map(|name| Topic::Name(name.into()))
                .into(),
        }
    }
}

/// Lists of component indices, in [`crate::Linked::ranked`] order. Built on first use.
#[derive(Default)]
pub(crate) struct ComponentIndex {
    /// The components that may create objects that are not rendered, by cluster.
    incomplete: FxHashMap<EcoString, Vec<usize>>,
    /// The same by their name, chart and source, and by each prefix of those that ends at a `-`.
    incomplete_by_prefix: FxHashMap<NameKey, Vec<usize>>,
    /// The objects that failed builds lose, with their components, by name.
    pub lost: FxHashMap<EcoString, Vec<(usize, Identity)>>,
    /// The components by display name, if any run-time CRDs are declared.
    by_display_name: FxHashMap<EcoString, Vec<usize>>,
    /// The suspended or failing Kustomizations whose files have been read.
    pub unbuilt: FxHashSet<usize>,
    /// The positions of the bootstrap facts.
    pub facts: FxHashMap<Topic, Vec<usize>>,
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
                        let namesakes = index.lost.entry(identity.name.clone()).or_default();
                        namesakes.push((at, identity.clone()));
                    }
                }
            }
            if !config.externals.runtime_crds.is_empty() {
                let name = eco_format!("{}", component.key);
                index.by_display_name.entry(name).or_default().push(at);

                if let Some(former) = model::internal::former_root(world, &component.key)
                    && former != component.key
                {
                    let former = eco_format!("{former}");
                    index.by_display_name.entry(former).or_default().push(at);
                }
            }
        }
        for (position, fact) in world.bootstrap_facts.iter().enumerate() {
            index.add_fact(position, fact);
        }
        index
    }

    fn add_fact(&mut self, position: usize, fact: &BootstrapFact) {
        if let Provision::Unbuilt(component, _) = fact.provides {
            self.unbuilt.insert(component.index());
        }

        let mut add = |topic| self.facts.entry(topic).or_default().push(position);
        match content(fact) {
            Provision::Object {
                kind,
                namespace,
                name,
            } => {
                add(match kind.as_str() {
                    "CustomResourceDefinition" => Topic::Installations,
                    _ if name.starts_with('*') => Topic::Name("*".into()),
                    _ => Topic::Name(name.clone()),
                });
                add(Topic::Siblings(kind.clone(), namespace.clone()));
                if fact.origin == FactOrigin::Script {
                    add(Topic::Scripted(kind.clone()));
                }
            }
            Provision::Chart(name) => {
                add(Topic::Installations);
                add(Topic::Chart(words(name).next().unwrap_or_default().into()));
            }
            Provision::Bundle(_) | Provision::KustomizationWebhook => add(Topic::Installations),
            Provision::Encrypted(_) => add(Topic::Encrypted),
            Provision::StandIn(object) => {
                if let Provision::Object { name, .. } = &**object {
                    add(Topic::StandIn(name.clone()));
                }
            }
            _ => {}
        }
    }

    fn add_incomplete(&mut self, at: usize, component: &Component) {
        let cluster = &component.cluster;
        self.incomplete.entry(cluster.clone()).or_default().push(at);
        let source = component.spec.source().map(|source| &source.name);
        let names = [Some(&component.key.name), component.chart(), source];
        for prefix in names.into_iter().flatten().flat_map(|name| prefixes(name)) {
            let key = NameKey::new(cluster, prefix);
            let named = self.incomplete_by_prefix.entry(key).or_default();
            if named.last() != Some(&at) {
                named.push(at);
            }
        }
    }

    /// Returns the components that may create unrendered objects in a cluster.
    pub fn incomplete(&self, cluster: &str) -> &[usize] {
        self.incomplete.get(cluster).map_or(&[], Vec::as_slice)
    }

    /// Returns those of [`Self::incomplete`] whose name, chart or source is `prefix`, possibly
    /// followed by `-` and further words.
    pub fn incomplete_named_after(&self, cluster: &str, prefix: &str) -> &[usize] {
        self.incomplete_by_prefix
            .get(&NameKey::new(cluster, prefix))
            .map_or(&[], Vec::as_slice)
    }

    /// Returns the components that an entry of `externals.runtimeCrds` names.
    pub fn with_display_name(&self, name: &str) -> &[usize] {
        self.by_display_name.get(name).map_or(&[], Vec::as_slice)
    }
}

/// Returns what a fact provides, also if it is in a Kustomization that is not built.
pub(crate) fn content(fact: &BootstrapFact) -> &Provision {
    match &fact.provides {
        Provision::Unbuilt(_, provision) => provision,
        provision => provision,
    }
}

pub(crate) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric())
}

/// Returns a name and each of its prefixes that ends before a `-`.
pub(crate) fn prefixes(name: &str) -> impl Iterator<Item = &str> {
    name.match_indices('-')
        .map(|(at, _)| &name[..at])
        .chain([name])
}
