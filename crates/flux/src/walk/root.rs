//! Infers and updates the root component from the objects it renders.

use std::sync::Arc;

use ecow::eco_format;
use model::internal::{has_placeholder, is_template_url};
use model::{Component, ComponentKey, ComponentKind, Object, Problem, State};
use yaml::{Node, Span};

use crate::entrypoint::artifact_root::indicates_subtree;
use crate::entrypoint::{Entrypoint, root_kustomization};
use crate::heuristics::layout;
use crate::objects::spec;
use crate::support::in_cluster::InCluster;
use crate::walk::component::Slot;
use crate::walk::fixpoint::{ROOT, Walk, reachable};
use crate::walk::plan::{ComponentInputs, Plan};

impl Walk<'_> {
    /// Whether the entrypoint may be no cluster, or only a part of one.
    pub(super) fn is_guessed(&self) -> bool {
        if self.is_root_recorded() {
            return false;
        }

        let looks_partial = || self.entrypoint.bootstrap.is_add_on || self.placeholder().is_some();
        // A wrong guess must not lower the errors of a change.
        !self.entrypoint.has_manifest() || !self.workspace.is_comparison && looks_partial()
    }

    /// Returns the location of a placeholder in the root's URL or path, which shows that the
    /// repository is a template.
    pub(super) fn placeholder(&self) -> Option<Span> {
        let bootstrap = &self.entrypoint.bootstrap;
        let in_path = bootstrap.kustomization.node.path(&["spec", "path"]);
        let in_path = in_path.filter(|path| {
            let path = vfs::normalize(path.as_str().unwrap_or_default()).unwrap_or_default();
            has_placeholder(&path) && path != self.entrypoint.path_in_source()
        });

        let in_url = || {
            let source = &bootstrap.source.definition.as_ref()?.object;
            let url = source.node.path(&["spec", "url"])?;
            let text = url.as_str()?;
            // A script may substitute the variables of a manifest that Flux does not apply.
            let is_applied = || {
                let mut applied = reachable(&self.slots).flat_map(|it| &it.definitions.sources);
                applied.any(|it| it.key == bootstrap.source.key)
            };
            (is_template_url(text) || (text.contains('$') && is_applied())).then_some(url)
        };
        in_path.or_else(in_url).map(|node| node.span)
    }

    /// Whether a guessed root applies this Kustomization and may define the variables in its path.
    /// A Kustomization that defines one itself mistakenly expects it to apply to its own spec.
    pub(super) fn root_may_substitute_path(&self, slot: &Slot) -> bool {
        let path = slot.node.str_at(&["spec", "path"]).unwrap_or_default();
        let mut own = slot
            .node
            .path(&["spec", "postBuild", "substitute"])
            .into_iter()
            .flat_map(Node::entries)
            .filter_map(|entry| entry.key.text());
        !self.entrypoint.has_known_root()
            && slot.depth == 1
            && path.contains("${")
            && !own.any(|name| path.contains(&format!("${{{name}}}")))
    }

    /// Sets the root's Flux object, overriding its path with the entrypoint.
    pub(super) fn define_root(&mut self, object: &Arc<Object>) {
        let is_known = self.entrypoint.has_known_root();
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
            slot.object = is_known.then(|| object.clone());
        }
    }

    /// Fails a root whose directory was moved, unless a patch changes its path.
    pub(super) fn report_stale_path(&self, root: &mut Component) {
        let written = root
            .object
            .as_ref()
            .and_then(|object| object.node.path(&["spec", "path"]));
        if let (Some(stale), Some(written)) = (&self.entrypoint.bootstrap.stale_path, written)
            && written.as_str() == Some(stale.as_str())
        {
            let problem = Problem::PathMissing {
                path: stale.clone(),
                candidates: vec![self.entrypoint.path_in_source().into()],
                ignored: None,
                span: written.span,
            };
            root.problems.insert(0, problem);
            if let State::Rendered(rendered) = &mut root.state {
                root.state = State::Failed(std::mem::take(rendered));
            }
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
        if let Some((_, object)) = self_applied {
            let assumed =
                std::mem::replace(bootstrap, crate::entrypoint::self_applied(object, &[]));
            bootstrap.unusable_files = assumed.unusable_files;
            return self.replace_root(object);
        }
        let Ok(documents) = self.workspace.repository() else {
            return;
        };

        // If no path resolves from the repository's root, a subdirectory is published on its own.
        let resolves = |base: &str, object: &Object| {
            path_of(object).is_some_and(|path| {
                let joined = vfs::join(base, &path).ok().filter(|_| !path.is_empty());
                self.workspace
                    .log
                    .record(|inputs| inputs.directories.extend(joined.map(String::from)));
                !path.is_empty()
                    && layout::is_directory(documents.tree(), base, &path)
                    && (base.is_empty() || indicates_subtree(object, base, &self.entrypoint.path))
            })
        };

        let directory = layout::ancestors(&self.entrypoint.path)
            .find(|base| {
                kustomizations
                    .clone()
                    .any(|(_, object)| resolves(base, object))
            })
            .unwrap_or_default();

        let mut votes: Vec<(model::SourceKey, usize)> = Vec::new();
        for (_, object) in &mut kustomizations {
            if !resolves(directory, object) {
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
            bootstrap.source.key = key;
            bootstrap.source.directory = directory.into();
        }

        let name = self.implied_name(components);
        let Entrypoint { path, bootstrap } = &mut self.entrypoint;
        let root = root_kustomization(name, path, &bootstrap.source.key);
        bootstrap.kustomization = root.clone();
        self.replace_root(&root);
    }

    /// Returns the name of an implied root: that of `flux bootstrap`, unless an ordinary
    /// Kustomization has it.
    fn implied_name(&self, components: &[(ComponentKey, Arc<Object>)]) -> &'static str {
        let Entrypoint { path, bootstrap } = &self.entrypoint;
        let is_ordinary = |object: &Object| {
            let written = object.node.str_at(&["spec", "path"]).unwrap_or_default();
            let Ok(other) = vfs::join(&bootstrap.source.directory, written) else {
                return false;
            };
            // Otherwise it is the root, with a path that is stale or was copied from a neighbour.
            self.workspace.has_directory(&other)
                && !layout::contains(&other, path)
                && !layout::contains(path, &other)
                && !layout::are_peers(&other, path)
                && !layout::is_cluster_directory(&other)
        };

        let is_taken = |name: &&str| {
            components.iter().any(|(key, object)| {
                key.kind == ComponentKind::Kustomization
                    && key.namespace == bootstrap.kustomization.identity.namespace
                    && key.name == *name
                    && is_ordinary(object)
            })
        };
        let mut names = ["flux-system", "root"].into_iter();
        names.find(|name| !is_taken(name)).unwrap_or("entrypoint")
    }

    /// Makes `object` the root, under its own key.
    fn replace_root(&mut self, object: &Arc<Object>) {
        if let (Some(key), Some(slot)) = (spec::component_key(object), self.slots.get_mut(ROOT)) {
            let old = std::mem::replace(&mut slot.key, key.clone());
            self.index.remove(&InCluster::local(old));
            self.index.insert(InCluster::local(key), ROOT);
        }
        self.define_root(object);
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
            && self.entrypoint.bootstrap.source.directory.is_empty()
            && inputs.documents.tree().probe(path).is_none()
            && self.workspace.has_directory(path)
            && let Ok(repository) = self.workspace.repository()
        {
            inputs.documents = repository;
        }
    }
}
