//! Adds the roots and sources in the record of a cluster. What Git says about one takes precedence,
//! so that a change to its manifest stays visible.

use std::sync::Arc;

use config::internal::Record;
use config::internal::record::{Root, path_of};
use ecow::EcoString;
use model::Object;
use yaml::Node;

use crate::entrypoint::{Bootstrap, BootstrapOrigin, Entrypoint, OtherRoot, pair, source_of};
use crate::objects::source::definition::SourceDefinition;
use crate::objects::spec::{KUSTOMIZE_GROUP, component_key};

/// Completes the bootstrap of an entrypoint. Returns the directories of the additional roots.
pub(crate) fn adopt(entrypoint: &mut Entrypoint, record: &Record) -> Vec<EcoString> {
    let file = EcoString::from(path_of(&record.entrypoint));
    let objects = record.roots.iter().filter_map(object);
    let (mut roots, sources): (Vec<_>, Vec<_>) =
        objects.partition(|object| object.identity.group == KUSTOMIZE_GROUP);

    if let Some((index, directory)) = main_root(entrypoint, &roots) {
        let root = roots.remove(index);
        if entrypoint.is_implied() {
            let assumed = &mut entrypoint.bootstrap;
            entrypoint.bootstrap = Bootstrap {
                former_root: component_key(&assumed.kustomization),
                other_roots: std::mem::take(&mut assumed.other_roots),
                unusable_files: std::mem::take(&mut assumed.unusable_files),
                defined_at: file.clone(),
                ..pair(BootstrapOrigin::ByHand, &root, &sources)
            };
            entrypoint.bootstrap.source.directory = directory;
        }
    }

    let bootstrap = &mut entrypoint.bootstrap;
    for source in sources.iter().filter_map(SourceDefinition::read) {
        let known = &mut bootstrap.source;
        if source.key == known.key {
            known.definition.get_or_insert(source);
        } else if known.others.iter().all(|other| other.key != source.key) {
            known.others.push(source);
        }
    }

    let mut directories = Vec::new();
    for root in roots {
        let others = bootstrap.other_roots.iter().map(|it| &it.kustomization);
        let mut known = others.chain(Some(&bootstrap.kustomization));
        if known.any(|other| component_key(other) == component_key(&root)) {
            continue;
        }

        // It is no longer a guess that this root shares the cluster.
        let path = path_in_source(&root);
        bootstrap.siblings.retain(|sibling| sibling.path != path);
        directories.push(path.clone());
        bootstrap.other_roots.push(OtherRoot {
            kustomization: root,
            path,
            defined_at: file.clone(),
        });
    }
    directories
}

/// Finds the root that applies the entrypoint, and the directory at the top of its artifact.
fn main_root(entrypoint: &Entrypoint, roots: &[Arc<Object>]) -> Option<(usize, EcoString)> {
    let own = &entrypoint.bootstrap;
    let candidates = roots.iter().enumerate().filter_map(|(index, root)| {
        let (path, source) = (path_in_source(root), source_of(root));
        let prefix = entrypoint.path.strip_suffix(path.as_str())?;

        // Only an artifact that is pushed can start below the root of the repository.
        let is_pushed =
            source.kind != "GitRepository" && (path.is_empty() || prefix.ends_with('/'));
        let is_foreign = entrypoint.has_known_root() && source != own.source.key;
        ((prefix.is_empty() || is_pushed) && !is_foreign).then_some((index, prefix))
    });

    let (index, prefix) = candidates.min_by_key(|(index, prefix)| {
        (prefix.len(), source_of(&roots[*index]) != own.source.key)
    })?;
    Some((index, prefix.trim_end_matches('/').into()))
}

fn path_in_source(root: &Object) -> EcoString {
    let written = root.node.str_at(&["spec", "path"]).unwrap_or_default();
    vfs::normalize(written).unwrap_or_else(|_| written.into())
}

/// Returns the manifest, with an unknown value for each variable whose value is not recorded.
fn object(root: &Root) -> Option<Arc<Object>> {
    let mut manifest = root.manifest.clone();
    let span = manifest.span;

    for name in &root.variables {
        let mut variables = &mut manifest;
        for key in ["spec", "postBuild", "substitute"] {
            if !variables.get(key).is_some_and(Node::is_map) {
                variables.insert(key, Node::map::<&str>([]).at(span));
            }
            variables = variables.get_mut(key)?;
        }
        variables.insert(name, Node::string(yaml::unknown::marker(name)).at(span));
    }

    yaml::unknown::mark(&mut manifest);
    Object::new(manifest).map(Arc::new)
}
