//! Finds the manifest of a root that someone applies with `kubectl`, and that no build includes.

use std::cell::OnceCell;
use std::sync::Arc;

use ecow::EcoString;
use model::Object;
use yaml::Node;

use crate::entrypoint::file_graph::{FileGraph, Link};
use crate::entrypoint::scan::{DEFAULT_NAMESPACE, Manifest, sources_among};
use crate::entrypoint::{
    Bootstrap, BootstrapOrigin, Entrypoint, OtherRoot, add_ons, namespace, pair, roots, source_of,
};
use crate::heuristics::layout;
use crate::objects::source::definition::SourceDefinition;
use crate::objects::spec::{component_key, items};
use crate::repository::build_inputs::is_yaml;

/// The search for such manifests in one repository.
pub(super) struct ManualRoots<'g, 'a> {
    graph: &'g FileGraph<'a>,
    /// The Kustomizations that none applies, not even they themselves.
    unapplied: OnceCell<Vec<&'a Manifest>>,
}

impl<'g, 'a> ManualRoots<'g, 'a> {
    pub fn new(graph: &'g FileGraph<'a>) -> Self {
        ManualRoots {
            graph,
            unapplied: OnceCell::new(),
        }
    }

    /// Replaces an implied root with the only manifest that applies its directory.
    pub fn adopt(&self, entrypoint: &mut Entrypoint) {
        if !entrypoint.is_implied() {
            return;
        }

        match self.candidates(&entrypoint.path).as_slice() {
            [] => {}
            [root] => {
                set_root(self.graph, entrypoint, root, &[]);
                for companion in self.companions(root) {
                    add_root(self.graph, &mut entrypoint.bootstrap, companion, &[]);
                }
            }
            several => {
                let files = several.iter().map(|manifest| manifest.file.clone());
                entrypoint.bootstrap.ambiguous_files = files.collect();
            }
        }
    }

    fn unapplied(&self) -> impl Iterator<Item = &'a Manifest> {
        let unapplied = self.unapplied.get_or_init(|| {
            roots::find(self.graph, &self.graph.scan.kustomizations)
                .into_iter()
                .filter(|root| !root.applies_itself && may_be_root(root.manifest))
                .map(|root| root.manifest)
                .collect()
        });
        unapplied.iter().copied()
    }

    /// Returns the manifests that may be the root of a directory.
    fn candidates(&self, path: &EcoString) -> Vec<&'a Manifest> {
        let graph = self.graph;
        let (mut inside, mut outside): (Vec<_>, Vec<_>) = self
            .unapplied()
            .filter(|manifest| graph.target(manifest).as_ref() == Some(path))
            .partition(|manifest| layout::contains(path, &manifest.file));

        // A directory that lists the Kustomizations of applications is their root.
        inside.retain(|manifest| !add_ons::is_listed_above(graph, path, &manifest.file));
        if !inside.is_empty() {
            return inside;
        }

        // The children of another implied root have no parent either, but they use its source.
        outside.retain(|manifest| {
            !layout::ancestors(&manifest.file).any(layout::is_cluster_directory)
                && dependencies(manifest).next().is_none()
                && read(graph, manifest, &[]).source.definition.is_some()
        });
        outside
    }

    /// Returns the Kustomizations that are applied together with a root: those in its file, and
    /// those in its directory that `dependsOn` links to it.
    fn companions(&self, root: &Manifest) -> Vec<&'a Manifest> {
        let depends_on = |from: &Manifest, to: &Manifest| {
            dependencies(from).any(|name| to.object.identity.name == name)
        };
        let built = self.graph.reach(self.graph.target(root), Link::Includes);

        self.unapplied()
            .filter(|other| other.object.identity != root.object.identity)
            .filter(|other| layout::parent(&other.file) == layout::parent(&root.file))
            .filter(|other| !built.contains(&self.graph.id(&other.file)))
            .filter(|other| {
                other.file == root.file || depends_on(root, other) || depends_on(other, root)
            })
            .collect()
    }
}

/// Gives an entrypoint the roots and sources in the files that the configuration names.
pub(super) fn configure(graph: &FileGraph<'_>, entrypoint: &mut Entrypoint, files: &[EcoString]) {
    let (mut manifests, mut sources, mut unusable) = (Vec::new(), Vec::new(), Vec::new());
    for written in files {
        let file = vfs::normalize(written).unwrap_or_default();
        let (own_roots, own_sources) = (
            graph.manifests(&[graph.id(&file)]),
            sources_in(graph, &file),
        );
        if own_roots.is_empty() && own_sources.is_empty() {
            unusable.push(written.clone());
        }
        manifests.extend(own_roots);
        sources.extend(own_sources);
    }

    // A script may fill in the path.
    let main = manifests.iter().position(|manifest| {
        let written = manifest.object.node.str_at(&["spec", "path"]);
        graph.target(manifest).as_ref() == Some(&entrypoint.path)
            || written.is_some_and(layout::has_variable)
    });
    if let Some(main) = main.filter(|_| !entrypoint.has_manifest()) {
        set_root(graph, entrypoint, manifests.remove(main), &sources);
    }

    for manifest in manifests {
        add_root(graph, &mut entrypoint.bootstrap, manifest, &sources);
    }
    entrypoint.bootstrap.unusable_files = unusable;
}

/// Whether a directory has a Kustomization that applies it, beside the source of that. A disabled
/// application uses the source of its cluster instead.
pub(super) fn is_self_contained(graph: &FileGraph<'_>, directory: &EcoString) -> bool {
    !directory.split('/').any(layout::is_unused)
        && graph.scan.kustomizations.iter().any(|manifest| {
            layout::parent(&manifest.file) == directory.as_str()
                && may_be_root(manifest)
                && graph.target(manifest).as_ref() == Some(directory)
                && read(graph, manifest, &[]).source.definition.is_some()
        })
}

/// Whether a manifest is no patch, and applies to the cluster that it is in.
fn may_be_root(manifest: &Manifest) -> bool {
    let has = |field| manifest.object.node.path(&["spec", field]).is_some();
    has("sourceRef") && !has("kubeConfig")
}

fn dependencies(manifest: &Manifest) -> impl Iterator<Item = &str> {
    items(manifest.object.node.path(&["spec", "dependsOn"]))
        .filter_map(|entry| entry.get("name").and_then(Node::as_str))
}

fn set_root(
    graph: &FileGraph<'_>,
    entrypoint: &mut Entrypoint,
    manifest: &Manifest,
    sources: &[Arc<Object>],
) {
    let assumed = &mut entrypoint.bootstrap;
    entrypoint.bootstrap = Bootstrap {
        former_root: component_key(&assumed.kustomization),
        other_roots: std::mem::take(&mut assumed.other_roots),
        ..read(graph, manifest, sources)
    };
}

fn add_root(
    graph: &FileGraph<'_>,
    bootstrap: &mut Bootstrap,
    manifest: &Manifest,
    sources: &[Arc<Object>],
) {
    let other = read(graph, manifest, sources);
    if other.kustomization.identity == bootstrap.kustomization.identity {
        return;
    }

    if other.source.key != bootstrap.source.key {
        bootstrap.source.others.extend(other.source.definition);
    }
    let written = manifest.object.node.str_at(&["spec", "path"]);
    let path = graph.target(manifest).or(written.map(EcoString::from));
    bootstrap.other_roots.push(OtherRoot {
        kustomization: other.kustomization,
        path: path.unwrap_or_default(),
        defined_at: manifest.file.clone(),
    });
}

/// Pairs a root with its source, which is among `configured`, in its file or in one beside it.
fn read(graph: &FileGraph<'_>, manifest: &Manifest, configured: &[Arc<Object>]) -> Bootstrap {
    let directory = layout::parent(&manifest.file);
    let mut sources = [configured, &manifest.sources].concat();
    for entry in graph.documents.tree().list(directory).unwrap_or_default() {
        if is_yaml(&entry.name)
            && let Ok(file) = vfs::join(directory, &entry.name)
        {
            sources.extend(sources_in(graph, &file));
        }
    }

    // `kubectl --namespace` may supply the namespace, which is then usually that of the source.
    let source_name = source_of(&manifest.object).name;
    let mut namesakes = sources.iter().filter_map(SourceDefinition::read);
    let of_source = namesakes.find(|source| source.key.name == source_name);
    let namespace = namespace::of_root(graph, &manifest.object, &manifest.file, directory)
        .or(of_source.map(|source| source.key.namespace))
        .filter(|namespace| namespace::is_settled(namespace))
        .unwrap_or_else(|| DEFAULT_NAMESPACE.into());

    let root = namespace::with_default(&manifest.object, &namespace);
    for source in &mut sources {
        *source = namespace::with_default(source, &namespace);
    }

    let mut bootstrap = pair(BootstrapOrigin::ByHand, &root, &sources);
    bootstrap.defined_at = manifest.file.clone();
    bootstrap.source.directory = graph.scan.subtree_of(&manifest.file);
    bootstrap
}

fn sources_in(graph: &FileGraph<'_>, file: &str) -> Vec<Arc<Object>> {
    let Ok(nodes) = graph.documents.objects(file) else {
        return Vec::new();
    };
    let objects = nodes.iter().cloned().filter_map(Object::new).map(Arc::new);
    sources_among(&objects.collect::<Vec<_>>())
}
