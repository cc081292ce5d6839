//! Finds manifests that are not reachable from any entrypoint.

use std::collections::BTreeMap;
use std::sync::Arc;

use ecow::EcoString;
use kustomize::Documents;
use memchr::memmem;
use model::{RenderedEntrypoint, Unreached, UnreachedFile};
use rayon::prelude::*;
use rustc_hash::FxHashSet;
use vfs::Kind;
use yaml::{Node, Span};

use crate::build::generate::FILE_NAMES;
use crate::heuristics::layout;
use crate::heuristics::words::{EXAMPLE_DIRECTORIES, TOOL_CONFIG_GROUPS, UNAPPLIED_DIRECTORIES};
use crate::repository::build_inputs::{BuildInputs, is_yaml};

/// Size in bytes above which a file is not scanned for manifests.
const MAX_FILE_SIZE: usize = 1 << 20;

/// Finds the manifests that no build reads and records them in the nearest entrypoint.
pub(crate) fn record(
    documents: &Arc<Documents>,

    build_inputs: &[BuildInputs],
    entrypoints: &mut [RenderedEntrypoint],
) {
    let reached: FxHashSet<EcoString> =
        build_inputs.iter().flat_map(BuildInputs::origins).collect();
    let visible = |path: &str| {
        build_inputs
            .iter()
            .any(|build_inputs| build_inputs.artifact_contains(path))
    };
    record_except(documents, &reached, visible, entrypoints);
}

/// Like [`record`], given the files that builds read, and a test for those in their artifacts.
/// Returns all other files that it has considered.
pub(crate) fn record_except(
    documents: &Arc<Documents>,
    reached: &FxHashSet<EcoString>,
    is_visible: impl Fn(&str) -> bool,
    entrypoints: &mut [RenderedEntrypoint],
) -> Vec<EcoString> {
    let mut unlisted = candidates(documents);
    unlisted.retain(|path| !reached.contains(path));

    let visible = Vec::from_iter(unlisted.iter().filter(|path| is_visible(path)));
    let mut found: Vec<UnreachedFile> = visible
        .par_iter()
        .with_max_len(1)
        .filter_map(|path| inspect(documents, path))
        .collect();
    found.sort_by(|a, b| a.path.cmp(&b.path));

    let reached_dirs: FxHashSet<&str> = reached.iter().flat_map(|path| ancestors(path)).collect();
    let mut groups: BTreeMap<EcoString, Vec<UnreachedFile>> = BTreeMap::new();
    for file in found {
        let group = outermost_unreached(&file.path, &reached_dirs);
        groups.entry(group).or_default().push(file);
    }

    for (directory, files) in groups {
        let whole = !directory.is_empty() && !reached_dirs.contains(directory.as_str());
        let directory = if whole && !layout::is_cluster_directory(&directory) {
            common_ancestor(&files)
        } else {
            directory
        };

        let nearest = entrypoints
            .iter_mut()
            .rev()
            .max_by_key(|rendered| common_prefix_len(&rendered.entrypoint, &directory));
        if let Some(rendered) = nearest {
            rendered.unreached.push(Unreached {
                directory,
                whole,
                files,
            });
        }
    }
    unlisted
}

/// Returns the YAML files outside hidden, excluded and chart directories.
fn candidates(documents: &Documents) -> Vec<EcoString> {
    let tree = documents.tree();
    let mut files = Vec::new();
    // An unreadable directory is treated as empty.
    let _ = tree.walk("", &mut |path, kind| {
        let name = path.rsplit('/').next().unwrap_or(path);
        match kind {
            Kind::File if is_yaml(name) && !name.starts_with('.') => files.push(path.into()),
            Kind::File => {}
            Kind::Directory => {
                let chart = vfs::join(path, "Chart.yaml").ok();
                return !is_excluded(path)
                    && chart.is_none_or(|chart| tree.probe(&chart).is_none());
            }
        }
        false
    });

    files
}

/// Whether the name of a directory shows that Flux is not meant to apply it.
pub(crate) fn is_excluded(directory: &str) -> bool {
    let name = directory.rsplit('/').next().unwrap_or(directory);
    let is_listed = layout::is_never_deployed(name)
        || UNAPPLIED_DIRECTORIES.matches(name)
        || EXAMPLE_DIRECTORIES.matches(name);
    name.starts_with('.') || is_listed && !layout::is_cluster_directory(directory)
}

/// Whether a file has objects to apply. A file with a syntax error counts if it looks like one.
pub(crate) fn has_objects(documents: &Documents, path: &str) -> bool {
    if !is_yaml(path) && !path.ends_with(".json") {
        return false;
    }
    let bytes = documents.utf8_bytes(path).unwrap_or_default();
    let has = |text: &str| memmem::find(&bytes, text.as_bytes()).is_some();
    has("apiVersion")
        && has("kind")
        && match documents.objects(path) {
            Ok(objects) => objects.iter().any(|node| applied_kind(node).is_some()),
            Err(_) => has("metadata:") && !TOOL_CONFIG_GROUPS.words.iter().any(|group| has(group)),
        }
}

/// Describes a file, if it contains or lists resources to apply.
fn inspect(documents: &Documents, path: &EcoString) -> Option<UnreachedFile> {
    let name = path.rsplit('/').next().unwrap_or(path);
    if FILE_NAMES.contains(&name) {
        let kustomization = documents.kustomization(path).ok()?;
        let lists = kustomization
            .resources
            .iter()
            .chain(&kustomization.components);
        return Some(UnreachedFile {
            path: path.clone(),
            kinds: Vec::new(),
            span: lists.map(|item| item.span).next()?,
        });
    }

    let bytes = documents.utf8_bytes(path).ok()?;
    let has = |text: &str| memmem::find(&bytes, text.as_bytes()).is_some();
    if bytes.len() > MAX_FILE_SIZE || !has("apiVersion") || !has("kind") {
        return None;
    }

    let objects = documents.objects(path).ok()?;
    let kinds: Vec<EcoString> = objects.iter().filter_map(applied_kind).collect();
    let span = objects.first().map_or(Span::NONE, |node| node.span);
    (!kinds.is_empty()).then(|| UnreachedFile {
        path: path.clone(),
        kinds,
        span,
    })
}

/// Returns an object's kind, unless the object is configuration for another tool.
fn applied_kind(node: &Node) -> Option<EcoString> {
    let kind = node.str_at(&["kind"])?;
    let group = match node.str_at(&["apiVersion"])?.rsplit_once('/') {
        Some((group, _)) => group,
        // The core group only has `v1`, and `Config` is a kubeconfig.
        None if node.str_at(&["apiVersion"]) == Some("v1") && kind != "Config" => "",
        None => return None,
    };
    (!TOOL_CONFIG_GROUPS.matches(group)).then(|| kind.into())
}

/// Returns the parent directory, or `None` at the top level.
pub(crate) fn parent(path: &str) -> Option<&str> {
    path.rsplit_once('/').map(|(dir, _)| dir)
}

/// Returns the ancestors of a path, nearest first and excluding the root.
pub(crate) fn ancestors(path: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(parent(path), |dir| parent(dir))
}

/// Returns a file's outermost ancestor without reached files, or else its parent.
fn outermost_unreached(path: &str, reached_dirs: &FxHashSet<&str>) -> EcoString {
    let directory = parent(path).unwrap_or_default();
    let unreached = ancestors(path).take_while(|dir| !reached_dirs.contains(dir));
    unreached.last().unwrap_or(directory).into()
}

/// Returns the deepest common ancestor of the files.
fn common_ancestor(files: &[UnreachedFile]) -> EcoString {
    let mut paths = files.iter().map(|file| file.path.as_str());
    let mut shared = paths.next().and_then(parent).unwrap_or_default();
    for path in paths {
        while !shared.is_empty() && !is_below(path, shared) {
            shared = parent(shared).unwrap_or_default();
        }
    }
    shared.into()
}

fn is_below(path: &str, dir: &str) -> bool {
    path.strip_prefix(dir)
        .is_some_and(|rest| rest.starts_with('/'))
}

/// Counts the leading segments that two paths share.
pub(crate) fn common_prefix_len(a: &str, b: &str) -> usize {
    let pairs = a.split('/').zip(b.split('/'));
    pairs.take_while(|(a, b)| a == b).count()
}
