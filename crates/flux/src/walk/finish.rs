//! Converts a finished walk to the model.

use std::sync::Arc;

use ecow::{EcoString, eco_format};
use model::{
    Artifact, Assumption, Component, Identity, Problem, Reference, RenderedEntrypoint, SourceKey,
    Spec, State,
};
use rustc_hash::{FxHashMap, FxHashSet};
use yaml::Span;

use crate::content::SourceTable;
use crate::entrypoint::{BootstrapOrigin, OtherRoot};
use crate::objects::flux_version;
use crate::objects::values::ValuesSource;
use crate::repository::files::ComponentFiles;
use crate::support::in_cluster::InCluster;
use crate::walk::component::Slot;
use crate::walk::fixpoint::{ROOT, Walk, reachable, sources};
use crate::walk::{local_copies, scope, source_facts, tenant, unfetched};

impl Walk<'_> {
    /// Returns the rendered entrypoint. The root component is first, and the others are sorted
    /// by cluster and key.
    pub(crate) fn finish(mut self) -> RenderedEntrypoint {
        let mut composites = std::mem::take(&mut self.composites);
        let root = &self.entrypoint.bootstrap.source;
        let mut sources = sources(
            self.workspace,
            &self.entrypoint.path,
            root,
            &self.slots,
            &mut composites,
        );

        // Chart repositories and chart artifacts are not opened as trees.
        for slot in reachable(&self.slots) {
            if let Some(reference) = slot.spec.source()
                && (!slot.key.kind.installs_chart()
                    || (reference.kind == "GitRepository" && !slot.suspended))
            {
                sources.content(&slot.flux_cluster, &reference.into());
            }
        }

        let mut order: Vec<usize> = (0..self.slots.len())
            .filter(|index| self.is_reachable(*index))
            .collect();
        order.sort_by_key(|index| {
            let slot = self.slots.get(*index);
            (
                *index != ROOT,
                slot.map(|slot| (&slot.flux_cluster, &slot.key)),
            )
        });

        let mut new_index = vec![None; self.slots.len()];
        for (new, old) in order.iter().enumerate() {
            if let Some(new_index) = new_index.get_mut(*old) {
                *new_index = Some(new);
            }
        }

        let mut components: Vec<Component> = order
            .iter()
            .filter_map(|index| self.slots.get(*index))
            .map(|slot| component(slot, &new_index, &mut sources))
            .collect();
        scope::clear_namespaces(&mut components, &self.workspace.summaries);
        crate::objects::controllers::effects::apply(&self.flags, &mut components);

        let usages: Vec<_> = order
            .iter()
            .filter_map(|index| Some(self.slots.get(*index)?.usage.clone()))
            .collect();
        let version_dependent = self.apply_flux_changes(&mut components, &usages);
        let json_patches = source_facts::json_patches(self.workspace, &usages);
        self.workspace
            .usage_log()
            .insert(self.entrypoint.path.clone(), usages);

        if let Some(root) = components.first_mut() {
            self.report_stale_path(root);
            self.report_unusable_files(root);
        }
        self.report_omitted_fields(&mut components);

        let slots = (0..)
            .map(model::ComponentId::new)
            .zip(order.iter().filter_map(|index| self.slots.get(*index)));
        let releases = slots.clone().filter_map(|(id, slot)| {
            let inputs = slot.release.inputs.clone()?;
            Some(((self.entrypoint.path.clone(), id), inputs))
        });
        self.workspace.release_log().extend(releases);

        let files = slots.clone().map(|(id, slot)| {
            let declared = slot.spec.source().map(SourceKey::from);
            let key = declared.or_else(|| (id.index() == ROOT).then(|| sources.root.key.clone()));
            let ingredients = key
                .as_ref()
                .map(|key| sources.ingredients(&slot.flux_cluster, key))
                .unwrap_or_default();
            ComponentFiles {
                remotes: unfetched::remotes(slot, &ingredients.sources, &sources),
                copies: local_copies::of(slot, &ingredients.sources, &sources),
                tenant: tenant::uses(slot, &ingredients, &sources),
                namesakes: tenant::namesakes(slot, &ingredients, &sources),
                base_files: tenant::base_files(slot, self.workspace),
                ingredients,
                source: key.and_then(|key| sources.address(&slot.flux_cluster, &key)),
                node: slot.node.clone(),
                reads: slot.reads.clone(),
                has_digests: slot.release.has_digests,
            }
        });
        let files = files.collect();
        let path = self.entrypoint.path.clone();
        self.workspace.file_log().components.insert(path, files);

        let lacking = unfetched::collect(slots.clone(), &components, &mut sources);
        let go_modules = source_facts::go_modules(&components, &mut sources);
        let mut artifacts = all_sources(&sources, &self.charts());
        for each in &lacking {
            unfetched::settle(each, &mut components, &mut artifacts);
        }

        let mut bootstrap_facts = self.unbuilt_facts(slots.clone(), &components);
        bootstrap_facts.extend(self.prerequisites(&components));
        bootstrap_facts.extend(self.root_facts());
        bootstrap_facts.extend(self.manual_sources(&components));
        bootstrap_facts.extend(lacking.into_iter().map(unfetched::fact));

        RenderedEntrypoint {
            entrypoint: self.entrypoint.path.clone(),
            bootstrap_facts,
            ignored_inputs: [super::limits::too_deep(slots.clone()), version_dependent].concat(),
            json_patches,
            go_modules,
            contracts: slots
                .clone()
                .flat_map(|(id, slot)| {
                    slot.usage
                        .contracts
                        .iter()
                        .map(move |contract| (id, contract.clone()))
                })
                .collect(),
            variables: slots
                .filter_map(|(id, slot)| Some((id, slot.usage.variables.clone()?)))
                .collect(),
            guessed: self.is_guessed(),
            given: self.preexisting(&components),
            sources: artifacts,
            assumptions: self.assumptions(),
            flux_version: flux_version::display_version(&self.assumed_flux()),
            strict_substitution: flux_version::is_strict(&self.assumed_flux()),
            flags: self.flags.clone(),
            components,
            versions: self.versions(),
            ..RenderedEntrypoint::default()
        }
    }

    /// Classifies the sources of HelmReleases by whether any of their releases could be built.
    fn charts(&self) -> FxHashMap<InCluster<SourceKey>, Artifact> {
        let mut found: FxHashMap<InCluster<SourceKey>, Artifact> = FxHashMap::default();
        for slot in reachable(&self.slots) {
            let Spec::HelmRelease(spec) = &slot.spec else {
                continue;
            };
            let Some(reference) = &spec.source else {
                continue;
            };

            let artifact = match &slot.state {
                State::Opaque(reason) => Artifact::Unavailable(reason.clone()),
                _ => Artifact::Mirror,
            };
            let key = InCluster::new(slot.flux_cluster.clone(), SourceKey::from(reference));
            let existing = found.entry(key).or_insert_with(|| artifact.clone());
            if artifact == Artifact::Mirror {
                *existing = artifact;
            }
        }

        found
    }

    /// Returns the additional roots that no component applies.
    fn other_roots(&self) -> impl Iterator<Item = &OtherRoot> {
        self.entrypoint.bootstrap.other_roots.iter().filter(|root| {
            reachable(&self.slots).any(|slot| Arc::ptr_eq(&slot.node, &root.kustomization.node))
        })
    }

    fn is_reachable(&self, index: usize) -> bool {
        self.slots.get(index).is_some_and(|slot| slot.reachable)
    }

    /// Returns the objects that the bootstrap creates and no component renders.
    fn preexisting(&self, components: &[Component]) -> Vec<Identity> {
        let bootstrap = &self.entrypoint.bootstrap;
        let root = bootstrap.kustomization.identity.clone();
        let source = &bootstrap.source;
        let namespace = |name: &EcoString| Identity {
            group: EcoString::new(),
            version: "v1".into(),
            kind: "Namespace".into(),
            namespace: EcoString::new(),
            name: name.clone(),
        };

        let mut preexisting = vec![namespace(&root.namespace)];
        preexisting.push(Identity {
            group: crate::objects::spec::SOURCE_GROUP.into(),
            version: "v1".into(),
            kind: source.key.kind.clone(),
            namespace: source.key.namespace.clone(),
            name: source.key.name.clone(),
        });

        let secret = source.definition.as_ref().and_then(|definition| {
            crate::objects::spec::text(definition.object.node.path(&["spec", "secretRef", "name"]))
        });
        preexisting.extend(secret.map(|name| Identity {
            group: EcoString::new(),
            version: "v1".into(),
            kind: "Secret".into(),
            namespace: source.key.namespace.clone(),
            name,
        }));

        if source.key.namespace != root.namespace && !source.key.namespace.is_empty() {
            preexisting.push(namespace(&source.key.namespace));
        }

        preexisting.push(root);
        preexisting.extend(
            self.other_roots()
                .map(|root| root.kustomization.identity.clone()),
        );
        preexisting.retain(|identity| !is_rendered(components, identity));

        // helm-controller creates an inline source on demand, so its release never lacks it.
        let inline = components
            .iter()
            .filter_map(|c| crate::objects::spec::inline_source(c.object.as_ref()?));
        preexisting.extend(inline.map(|source| source.identity));

        // The Flux Operator creates the source of a FluxInstance before its Kustomization.
        let objects = components.iter().flat_map(Component::objects);
        let sources = objects
            .map(|object| &object.identity)
            .filter(|one| one.group == crate::objects::spec::SOURCE_GROUP);
        let rendered: FxHashSet<_> = sources.collect();
        let local = reachable(&self.slots).filter(|slot| slot.target_cluster.is_empty());
        let defined = local.flat_map(|slot| &slot.definitions.sources);
        for source in defined.chain(&source.others) {
            let identity = &source.object.identity;
            if !rendered.contains(identity) && !preexisting.contains(identity) {
                preexisting.push(identity.clone());
            }
        }

        preexisting
    }

    fn assumptions(&self) -> Vec<Assumption> {
        let bootstrap = &self.entrypoint.bootstrap;
        let path = match self.entrypoint.path.as_str() {
            "" => ".",
            path => path,
        };

        let root = &bootstrap.kustomization.identity;
        let source = &bootstrap.source.key;
        let origin = match bootstrap.origin {
            BootstrapOrigin::GotkSync => None,
            BootstrapOrigin::Instance => Some(eco_format!(
                "a FluxInstance creates Kustomization {}/{} and {source} to sync {path}",
                root.namespace,
                root.name
            )),
            BootstrapOrigin::SelfApplied if bootstrap.is_add_on => Some(eco_format!(
                "Kustomization {}/{} adds {path} to a cluster that is bootstrapped elsewhere, and {source} points to this repository",
                root.namespace,
                root.name
            )),
            BootstrapOrigin::SelfApplied => Some(eco_format!(
                "Kustomization {}/{} bootstraps {path}, and {source} points to this repository",
                root.namespace,
                root.name
            )),
            BootstrapOrigin::Provisioned | BootstrapOrigin::ByHand => Some(eco_format!(
                "{} creates Kustomization {}/{} for {path}, and {source} points to this repository",
                bootstrap.defined_at,
                root.namespace,
                root.name
            )),
            BootstrapOrigin::Implied => Some(eco_format!(
                "Kustomization {}/{} bootstraps {path} (no bootstrap manifest found), and {source} points to this repository",
                root.namespace,
                root.name
            )),
        };

        let span = bootstrap.kustomization.node.span;
        let directory = &bootstrap.source.directory;
        let pushed = (!directory.is_empty()).then(|| Assumption {
            message: eco_format!(
                "{source} contains the directory {directory} of this repository, because its paths resolve from there"
            ),
            span,
        });

        let patched = bootstrap.unapplied_patches.map(|span| Assumption {
            message: "FluxInstance patches that may change its source or Kustomization are ignored"
                .into(),
            span,
        });

        let template = self.placeholder().map(|span| Assumption {
            message: "the bootstrap has a placeholder, so this is a template that is not filled in"
                .into(),
            span,
        });
        origin
            .map(|message| Assumption { message, span })
            .into_iter()
            .chain(template)
            .chain(pushed)
            .chain(patched)
            .chain(self.root_assumptions())
            .chain(self.other_roots().map(|root| Assumption {
                message: eco_format!(
                    "{} also creates {} for {} in this cluster",
                    root.defined_at,
                    root.kustomization.identity,
                    root.path
                ),
                span: root.kustomization.node.span,
            }))
            .chain(self.version_reasons().map(|message| Assumption {
                message,
                span: Span::NONE,
            }))
            .collect()
    }
}

pub(super) fn is_rendered(components: &[Component], identity: &Identity) -> bool {
    components
        .iter()
        .flat_map(Component::objects)
        .any(|object| {
            let other = &object.identity;
            other.group == identity.group
                && other.kind == identity.kind
                && other.namespace == identity.namespace
                && other.name == identity.name
        })
}

fn component(slot: &Slot, new_index: &[Option<usize>], sources: &mut SourceTable<'_>) -> Component {
    let mut parents: Vec<usize> = slot
        .parents
        .iter()
        .filter_map(|parent| new_index.get(*parent).copied().flatten())
        .collect();
    parents.sort_unstable();

    let mut problems = slot.problems.clone();
    problems.extend(slot.definitions.unsupported.iter().cloned());

    let source = slot.spec.source().map(SourceKey::from);
    for problem in &mut problems {
        if let (Problem::PathMissing { path, ignored, .. }, Some(key)) = (problem, &source) {
            *ignored = sources.ignores(&slot.flux_cluster, key, path);
        }
    }

    let mut spec = slot.spec.clone();
    if let Spec::HelmRelease(spec) = &mut spec {
        spec.hook_events.clone_from(&slot.release.hook_events);
    }

    Component {
        key: slot.key.clone(),
        home: slot.flux_cluster.clone(),
        cluster: slot.target_cluster.clone(),
        parents,
        object: slot.object.clone(),
        spec,
        source: source.filter(|key| sources.is_known(&slot.flux_cluster, key)),
        suspended: slot.suspended,
        state: slot.state.clone(),
        problems,
        substitutes_from: substituted_from(slot),
    }
}

/// Returns the `substituteFrom` references that were resolved.
fn substituted_from(slot: &Slot) -> Vec<Reference> {
    let Spec::Kustomization(spec) = &slot.spec else {
        return Vec::new();
    };
    let entries = spec.substitute_from.iter().zip(slot.provided());
    entries
        .filter(|(_, provided)| **provided != ValuesSource::Missing)
        .map(|(entry, _)| entry.reference.clone())
        .collect()
}

/// Returns all sources of the entrypoint, sorted by cluster and key.
fn all_sources(
    sources: &SourceTable<'_>,
    charts: &FxHashMap<InCluster<SourceKey>, Artifact>,
) -> Vec<(SourceKey, Artifact, Option<Identity>, Span)> {
    let defined = sources.definitions.iter().map(|(id, definition)| {
        let object = &definition.object;
        (id.clone(), Some(object.identity.clone()), object.node.span)
    });
    let generated = sources
        .outputs
        .iter()
        .map(|(id, output)| (id.clone(), None, output.span));

    let definition = sources.root.definition.as_ref();
    let span = definition.map_or(Span::NONE, |definition| definition.object.node.span);
    let root = (InCluster::local(sources.root.key.clone()), None, span);
    let mut all: Vec<_> = defined.chain(generated).chain([root]).collect();
    // A source object takes precedence over a generated one with the same key.
    all.sort_by(|a, b| (&a.0, a.1.is_none()).cmp(&(&b.0, b.1.is_none())));
    all.dedup_by(|a, b| a.0 == b.0);

    let entries = all.into_iter().map(|(id, identity, span)| {
        let artifact = sources.artifact(&id.cluster, &id.key);
        let artifact = match (artifact, charts.get(&id)) {
            (Artifact::Unavailable(_), Some(chart)) => chart.clone(),
            (artifact, _) => artifact,
        };
        (id.key, artifact, identity, span)
    });
    entries.collect()
}
