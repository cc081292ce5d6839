//! Infers and updates the root component from the objects it renders.

use std::sync::Arc;

use ecow::eco_format;
use model::{ComponentKey, ComponentKind, Object};
use yaml::Node;

use crate::entrypoint::BootstrapOrigin;
use crate::in_cluster::InCluster;
use crate::spec;
use crate::walk::fixpoint::{ROOT, Walk};
use crate::walk::plan::{ComponentInputs, Plan};

impl Walk<'_> {
    /// Sets the root's Flux object, overriding its path with the entrypoint.
    pub(super) fn define_root(&mut self, object: &Arc<Object>) {
        let has_manifest = self.entrypoint.bootstrap.origin != BootstrapOrigin::Implied;
        let path = self.entrypoint.path_in_source();
        let spec_path = spec::text(object.node.path(&["spec", "path"])).unwrap_or_default();
        let same = vfs::normalize(&spec_path).is_ok_and(|spec_path| spec_path == path);
        let mut node = object.node.clone();
        if !same && let Some(spec) = Arc::make_mut(&mut node).get_mut("spec") {
            let span = spec.get("path").map_or(spec.span, |path| path.span);
            spec.insert("path", Node::string(eco_format!("./{path}")).at(span));
        }
        if let Some(slot) = self.slots.get_mut(ROOT) {
            slot.set_effective_object(node);
            slot.object = has_manifest.then(|| object.clone());
        }
    }

    /// Refines an implied bootstrap from the components that the root renders.
    ///
    /// A Kustomization that applies the entrypoint becomes the root. Otherwise the root uses
    /// the most common source of its Kustomizations, or keeps the `flux bootstrap` defaults.
    pub(super) fn infer(&mut self, components: &[(ComponentKey, Arc<Object>)]) {
        self.inferred = true;
        let bootstrap = &mut self.entrypoint.bootstrap;
        let path_of = |object: &Object| {
            let path = spec::text(object.node.path(&["spec", "path"]))?;
            vfs::normalize(&path).ok()
        };
        let mut kustomizations = components
            .iter()
            .filter(|(key, _)| key.kind == ComponentKind::Kustomization);
        let self_applied = kustomizations
            .clone()
            .find(|(_, object)| path_of(object).as_ref() == Some(&self.entrypoint.path));
        if let Some((key, object)) = self_applied {
            *bootstrap = crate::entrypoint::self_applied(object, &[]);
            let old = self.slots.get(ROOT).map(|slot| slot.key.clone());
            if let Some(old) = old {
                self.index.remove(&InCluster::local(old));
            }
            self.index.insert(InCluster::local(key.clone()), ROOT);
            if let Some(slot) = self.slots.get_mut(ROOT) {
                slot.key = key.clone();
            }
            self.define_root(&object.clone());
            return;
        }
        let Ok(documents) = self.workspace.repository() else {
            return;
        };
        let mut votes: Vec<(model::SourceKey, usize)> = Vec::new();
        for (_, object) in &mut kustomizations {
            let is_local = path_of(object)
                .is_some_and(|path| !path.is_empty() && documents.tree().probe(&path).is_some());
            if !is_local {
                continue;
            }
            let source = crate::entrypoint::source_of(object);
            match votes.iter_mut().find(|(known, _)| *known == source) {
                Some((_, count)) => *count += 1,
                None => votes.push((source, 1)),
            }
        }
        let default_source = bootstrap.source.key.clone();
        votes.retain(|(key, _)| key.kind != "ExternalArtifact" && !key.name.is_empty());
        // Ties go to the default source, then to the first.
        votes.sort_by_key(|(key, count)| (std::cmp::Reverse(*count), *key != default_source));
        if let Some((key, _)) = votes.into_iter().next() {
            *bootstrap = crate::entrypoint::implied_from(&self.entrypoint.path, key);
            let root = bootstrap.kustomization.clone();
            self.define_root(&root);
        }
    }

    /// Records the last applied definition of the root source. It remains in the cluster even
    /// if its ignore rules exclude its own manifest.
    pub(super) fn record_root_source(&mut self) {
        let root = &mut self.entrypoint.bootstrap.source;
        let applied = self
            .slots
            .iter()
            .filter(|slot| slot.reachable && slot.target_cluster.is_empty())
            .flat_map(|slot| &slot.definitions.sources)
            .find(|definition| definition.key == root.key);
        if let Some(definition) = applied {
            root.definition = Some(definition.clone());
        }
    }

    /// Builds an implied root from the whole repository if its inferred source excludes the
    /// entrypoint. The real root must then use another source that has no manifest.
    pub(super) fn fall_back_to_repository(&self, plan: &mut Plan) {
        let path = &self.entrypoint.path;
        if let Ok(ComponentInputs::Kustomization(inputs)) = &mut plan.inputs
            && inputs.documents.tree().probe(path).is_none()
            && self.workspace.has_directory(path)
            && let Ok(repository) = self.workspace.repository()
        {
            inputs.documents = repository;
        }
    }
}
