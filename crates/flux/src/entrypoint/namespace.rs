//! Infers the default namespace of a file's objects without building.

use std::sync::Arc;

use ecow::EcoString;
use kustomize::Documents;
use model::Object;
use yaml::Node;

use crate::entrypoint::file_graph::{FileGraph, Link};
use crate::entrypoint::own_repository::path_of;
use crate::entrypoint::scan::Manifest;
use crate::entrypoint::{Entrypoint, overlays, pair, variables};
use crate::heuristics::layout;
use crate::objects::spec::{component_key, text};

/// Returns the `targetNamespace` of the Kustomization that applies `file`, or else the
/// outermost `namespace` in the kustomization files between the two.
pub(crate) fn infer(
    documents: &Documents,
    file: &str,
    kustomizations: &[Manifest],
) -> Option<EcoString> {
    let (dir, _) = file.rsplit_once('/').unwrap_or(("", file));
    let appliers = kustomizations.iter().filter_map(|manifest| {
        let path = path_of(manifest)?;
        // An empty path may be the root of any source.
        (!path.is_empty() && is_within(dir, &path)).then_some((path, manifest))
    });
    let Some((path, applier)) = appliers.max_by_key(|(path, _)| path.len()) else {
        return declared_namespace(documents, dir);
    };

    let target = text(applier.object.node.path(&["spec", "targetNamespace"]));
    target.or_else(|| {
        let mut ancestors: Vec<&str> = Vec::new();
        let mut current = dir;
        while is_within(current, &path) {
            ancestors.push(current);
            match current.rsplit_once('/') {
                Some((parent, _)) => current = parent,
                None => break,
            }
        }

        ancestors
            .iter()
            .rev()
            .find_map(|dir| declared_namespace(documents, dir))
    })
}

/// Gives a root and its source the namespace that their manifest leaves to an overlay or a variable.
pub(super) fn settle_root(graph: &FileGraph<'_>, entrypoint: &mut Entrypoint) {
    let Entrypoint { path, bootstrap } = entrypoint;
    let root = &bootstrap.kustomization;
    if is_settled(&root.identity.namespace) {
        return;
    }

    let mut manifests = graph.scan.kustomizations.iter();
    let manifest = manifests.find(|manifest| Arc::ptr_eq(&manifest.object, root));
    let file = manifest.map(|it| it.file.clone()).unwrap_or_default();
    let Some(namespace) = of_root(graph, root, &file, path) else {
        return;
    };

    let paired = bootstrap.source.definition.iter().map(|it| &it.object);
    let sources: Vec<_> = paired
        .chain(manifest.into_iter().flat_map(|it| &it.sources))
        .map(|source| with_default(source, &namespace))
        .collect();
    let settled = pair(bootstrap.origin, &with_default(root, &namespace), &sources);

    bootstrap.former_root = component_key(root);
    bootstrap.kustomization = settled.kustomization;
    bootstrap.source.key = settled.source.key;
    bootstrap.source.definition = settled.source.definition;
    for other in bootstrap
        .other_roots
        .iter_mut()
        .filter(|it| it.defined_at == file)
    {
        other.kustomization = with_default(&other.kustomization, &namespace);
    }
}

/// Returns the namespace of a root in `file`, which the build of `directory` may include. The
/// build itself is not needed, so it may have a remote base.
pub(super) fn of_root(
    graph: &FileGraph<'_>,
    root: &Object,
    file: &EcoString,
    directory: &str,
) -> Option<EcoString> {
    let written = &root.identity.namespace;
    if is_settled(written) {
        return Some(written.clone());
    }

    // The search reaches outer directories first, and their namespace overrides the inner ones.
    let file = graph.id(file);
    let built = graph.reach([directory.into()], Link::Includes);
    let of_overlay = built.iter().find_map(|id| {
        let overlay = graph.path(*id);
        let namespace = declared_namespace(graph.documents, &overlay)?;
        let included = graph.reach([overlay], Link::Includes);
        included.contains(&file).then_some(namespace)
    });

    let namespace = match text(root.node.path(&["spec", "targetNamespace"])) {
        Some(target) if built.contains(&file) => target,
        _ => of_overlay.unwrap_or_else(|| written.clone()),
    };
    if is_settled(&namespace) {
        return Some(namespace);
    }

    let mut values = variables::expansions(graph.documents, directory, &namespace);
    values
        .pop_first()
        .filter(|value| is_settled(value) && values.is_empty())
}

/// Whether a namespace is set, and has no variable.
pub(super) fn is_settled(namespace: &str) -> bool {
    !namespace.is_empty() && !layout::has_variable(namespace)
}

/// Returns an object in `namespace`, unless its own is settled.
pub(super) fn with_default(object: &Arc<Object>, namespace: &str) -> Arc<Object> {
    if is_settled(&object.identity.namespace) {
        object.clone()
    } else {
        moved_to(object, namespace)
    }
}

/// Returns a copy of an object in another namespace.
pub(super) fn moved_to(object: &Object, namespace: &str) -> Arc<Object> {
    let mut moved = object.clone();
    let value = Node::string(namespace).at(object.node.span);
    Arc::make_mut(&mut moved.node).set_path(&["metadata", "namespace"], value);
    moved.identity.namespace = namespace.into();
    Arc::new(moved)
}

/// Whether `dir` is `ancestor` or inside it.
pub(super) fn is_within(dir: &str, ancestor: &str) -> bool {
    let rest = dir.strip_prefix(ancestor);
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Returns the `namespace` of a directory's kustomization file.
fn declared_namespace(documents: &Documents, dir: &str) -> Option<EcoString> {
    let file = overlays::kustomization(documents, dir)?;
    let namespace = file.namespace.as_ref()?.text.clone();
    (!namespace.is_empty()).then_some(namespace)
}
