//! Follows the paths in kustomization files, without building them.

use std::collections::BTreeSet;

use ecow::EcoString;
use model::internal::KUSTOMIZATION_FILES;
use model::{Artifact, Component, Object, RenderedEntrypoint};
use vfs::{Kind, Tree};

pub(super) fn parent(path: &str) -> &str {
    path.rsplit_once('/').map_or("", |(directory, _)| directory)
}

pub(super) fn is_kustomization(path: &str) -> bool {
    KUSTOMIZATION_FILES.contains(&path.rsplit('/').next().unwrap_or(path))
}

/// Returns the path of the kustomization file in a directory.
pub(super) fn kustomization_in(tree: &Tree, directory: &str) -> Option<EcoString> {
    (KUSTOMIZATION_FILES.iter())
        .filter_map(|name| vfs::join(directory, name).ok())
        .find(|path| tree.probe(path) == Some(Kind::File))
}

/// Returns the existing paths that a line of a kustomization file names.
pub(super) fn paths_in(tree: &Tree, file: &str, line: &str) -> Vec<EcoString> {
    let line = line.split('#').next().unwrap_or_default();
    (line.split(|c: char| c.is_whitespace() || "[]{},=\"'".contains(c)))
        .filter(|word| !matches!(*word, "" | "-" | "." | "/") && !word.ends_with(':'))
        .filter_map(|word| vfs::join(parent(file), word).ok())
        .filter(|path| tree.probe(path).is_some())
        .collect()
}

/// Returns the files that a build of some paths may read.
pub(super) fn files_of(tree: &Tree, mut pending: Vec<EcoString>) -> BTreeSet<EcoString> {
    let (mut seen, mut files) = (BTreeSet::new(), BTreeSet::new());
    while let Some(path) = pending.pop() {
        if !seen.insert(path.clone()) {
            continue;
        }
        if tree.probe(&path) == Some(Kind::File) {
            files.insert(path);
        } else if let Some(file) = kustomization_in(tree, &path) {
            let bytes = tree.read(&file).unwrap_or_default();
            let text = config::decode_text(&bytes).unwrap_or_default();
            pending.extend(text.lines().flat_map(|line| paths_in(tree, &file, line)));
            files.insert(file);
        } else {
            let entries = tree.list(&path).unwrap_or_default();
            pending.extend((entries.iter()).filter_map(|it| vfs::join(&path, &it.name).ok()));
        }
    }
    files
}

/// Returns the files of this repository that a Kustomization or the chart of a release may read.
pub(super) fn files_of_component(
    tree: &Tree,
    entrypoint: &RenderedEntrypoint,
    component: &Component,
) -> BTreeSet<EcoString> {
    let is_local = entrypoint.sources.iter().any(|(key, artifact, ..)| {
        component.source.as_ref() == Some(key) && *artifact == Artifact::Repository
    });
    let chart = component.field(&["spec", "chart", "spec", "chart"]);
    let path = (component.path().map(EcoString::as_str)).or_else(|| chart?.as_str());
    let Some(Ok(path)) = path.filter(|_| is_local).map(vfs::normalize) else {
        return BTreeSet::new();
    };
    let components = component.field(&["spec", "components"]).into_iter();
    let mut paths = Vec::from_iter(
        (components.flat_map(|list| list.items()))
            .filter_map(|item| vfs::join(&path, item.as_str()?).ok()),
    );
    paths.push(path);
    files_of(tree, paths)
}

/// Adds the files of the Flux Kustomizations that some files define, at any depth. Returns the
/// objects of all files.
pub(super) fn add_descendants(tree: &Tree, files: &mut BTreeSet<EcoString>) -> Vec<Object> {
    let (mut pending, mut objects) = (Vec::from_iter(files.iter().cloned()), Vec::new());
    while let Some(file) = pending.pop() {
        let is_manifest = file.ends_with(".yaml") || file.ends_with(".yml");
        let Some(Ok(bytes)) = is_manifest.then(|| tree.read(&file)) else {
            continue;
        };
        let text = config::decode_text(&bytes).unwrap_or_default();
        let nodes = yaml::parse(&text, yaml::FileId::NONE, &yaml::Limits::default());
        for object in nodes.into_iter().flatten().filter_map(Object::new) {
            let path = object.node.str_at(&["spec", "path"]).map(vfs::normalize);
            // The root of a repository is more often the path in another source.
            if let (Some(Ok(path)), "Kustomization") = (path, &*object.identity.kind)
                && !path.is_empty()
            {
                let found = files_of(tree, vec![path]).into_iter();
                pending.extend(found.filter(|file| files.insert(file.clone())));
            }
            objects.push(object);
        }
    }
    objects
}
