//! Overlays that patch a `gotk-sync.yaml`, for example to give each cluster its own path.

use std::sync::Arc;

use ecow::EcoString;
use kustomize::Documents;
use kustomize::kustomization::Kustomization;
use model::Object;
use vfs::Kind;

use crate::entrypoint::file_graph::{FileGraph, Link};
use crate::entrypoint::scan::{SyncConfig, gotk_sync};
use crate::entrypoint::{BootstrapOrigin, Entrypoint};
use crate::heuristics::layout;

/// Returns a bootstrap for each overlay that includes `base` and sets its path.
pub(crate) fn find(documents: &Documents, base: &SyncConfig) -> Vec<SyncConfig> {
    directories(documents)
        .iter()
        .filter(|dir| includes(documents, dir, &base.file))
        .filter_map(|dir| overlay(documents, dir, base))
        .collect()
}

/// Applies the patches beside a `gotk-sync.yaml` to a root that does not include that file.
/// `flux bootstrap` builds the directory, so they reach the cluster all the same.
pub(super) fn patch_unlisted_root(graph: &FileGraph<'_>, entrypoint: &mut Entrypoint) {
    let bootstrap = &mut entrypoint.bootstrap;
    let is_own = |sync: &&SyncConfig| {
        sync.origin == BootstrapOrigin::GotkSync
            && Arc::ptr_eq(&sync.kustomization, &bootstrap.kustomization)
    };
    let Some(sync) = graph.scan.syncs.iter().find(is_own) else {
        return;
    };

    let directory = EcoString::from(layout::parent(&sync.file));
    let has_patches = kustomization(graph.documents, &directory)
        .is_some_and(|file| !file.patches.is_empty() || !file.patches_strategic_merge.is_empty());
    if !has_patches {
        return;
    }

    // A root that includes its manifest gets the patches from its own build.
    let included = graph.reach([entrypoint.path.clone()], Link::Includes);
    if !included.contains(&graph.id(&sync.file))
        && let Some(patched) = overlay(graph.documents, &directory, sync)
        && patched.path == sync.path
    {
        bootstrap.kustomization = patched.kustomization;
    }
}

/// Returns the directories whose `resources` include the directory `base`.
pub(super) fn of_base(documents: &Documents, base: &str) -> Vec<EcoString> {
    let inside = format!("{base}/");
    let mut overlays = directories(documents);
    overlays.retain(|dir| includes(documents, dir, &inside));
    overlays
}

/// Returns all directories with a kustomization file, sorted.
pub(super) fn directories(documents: &Documents) -> Vec<EcoString> {
    let mut found = Vec::new();
    // An unreadable directory is treated as empty.
    let _ = documents.tree().walk("", &mut |path, kind| {
        let (dir, name) = path.rsplit_once('/').unwrap_or(("", path));
        if kind == Kind::File && crate::build::generate::FILE_NAMES.contains(&name) {
            found.push(EcoString::from(dir));
        }
        true
    });
    found.sort();
    found
}

/// Whether a directory is a kustomize Component, which cannot be a cluster.
pub(super) fn is_component(documents: &Documents, dir: &str) -> bool {
    kustomization(documents, dir).is_some_and(|file| file.component)
}

/// Loads a directory's kustomization file.
pub(super) fn kustomization(documents: &Documents, dir: &str) -> Option<Arc<Kustomization>> {
    let mut files = crate::build::generate::FILE_NAMES
        .iter()
        .filter_map(|name| {
            let path = vfs::join(dir, name).ok()?;
            documents.kustomization(&path).ok()
        });
    files.next()
}

/// Whether a directory's `resources` include the file `base` or its directory.
fn includes(documents: &Documents, dir: &str, base: &str) -> bool {
    let (base_dir, _) = base.rsplit_once('/').unwrap_or(("", base));
    if dir == base_dir {
        return false;
    }
    kustomization(documents, dir).is_some_and(|kustomization| {
        kustomization
            .resources
            .iter()
            .filter_map(|item| vfs::join(dir, &item.text).ok())
            .any(|path| path == base_dir || path == base)
    })
}

/// Builds an overlay and returns its bootstrap, if it sets a path.
fn overlay(documents: &Documents, dir: &EcoString, base: &SyncConfig) -> Option<SyncConfig> {
    let built = kustomize::build(documents, dir, &kustomize::Options::default()).ok()?;
    let objects: Vec<Arc<Object>> = built
        .resources
        .into_iter()
        .filter_map(|resource| Object::new(resource.into_node()))
        .map(Arc::new)
        .collect();
    let sync = gotk_sync(&base.file, &objects)?;
    (sync.key() == base.key() && !sync.path.is_empty()).then_some(sync)
}
