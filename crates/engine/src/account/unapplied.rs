//! Accounts for the files of Kustomizations that no root applies, but that probably run.
//!
//! Most unapplied Kustomizations are disabled applications, so one counts only if there is a sign
//! that it is applied by hand, and none that it is left out on purpose.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use ecow::EcoString;
use flux::internal::Listings;
use model::internal::{KUSTOMIZATION_FILES, example_files, is_unused};
use model::{Artifact, RenderedEntrypoint};
use transition::internal::{Gap, Weight};
use vfs::{Kind, Tree};
use yaml::{FileId, Node};

use super::{Account, Reviewed};
use crate::review::disabled_entries;

/// Adds a gap for each such manifest that covers a changed file which nothing else accounts for.
pub(super) fn record(reviewed: &Reviewed<'_>, account: &mut Account) {
    let unread = unaccounted_files(account);
    if unread.is_empty() {
        return;
    }

    let comparison = reviewed.complete();
    let (base, head) = (reviewed.base.tree(), reviewed.head.tree());
    let listings = [base, head].map(Listings::new);
    let lists = LazyCell::new(|| kustomization_files(head));

    for rendered in comparison.head().entrypoints() {
        for manifest in unreached_manifests(rendered) {
            let inputs = inputs_if_live(head, rendered, manifest);
            // A new manifest is not applied yet, and one that the change unlists is a removal.
            if inputs.is_empty()
                || base.probe(manifest).is_none()
                || comparison.base().reads(manifest)
            {
                continue;
            }

            let covered =
                BTreeSet::from_iter(listings.iter().flat_map(|it| it.of_entries(&inputs)));
            let files = Vec::from_iter(unread.intersection(&covered).map(ToString::to_string));
            if files.is_empty() || lists.iter().any(|list| controls(head, list, manifest)) {
                continue;
            }

            let reason = "no root applies its Kustomization, which may be applied by hand, so the effect of the change is unknown";
            let help = "if it runs, add this manifest to `entrypoints[].roots` in the configuration; otherwise delete it";
            account.others.push(Gap {
                files,
                unless_read: true,
                ..Gap::new(Weight::NotVerified, manifest, reason).with_help(help)
            });
        }
    }
}

fn unaccounted_files(account: &Account) -> BTreeSet<EcoString> {
    let mut files = BTreeSet::from_iter(account.changed.iter().cloned());
    for file in account.clusters.values().flat_map(|it| &it.compared) {
        files.remove(file);
    }

    let gaps = account.clusters.values().flat_map(|it| &it.gaps);
    for file in gaps.chain(&account.others).flat_map(|gap| &gap.files) {
        files.remove(file.as_str());
    }
    files
}

/// Iterates over the unreached files with a Kustomization, except for examples and archives.
fn unreached_manifests(rendered: &RenderedEntrypoint) -> impl Iterator<Item = &str> {
    let examples = example_files(rendered);
    let files = rendered.unreached.iter().flat_map(|group| &group.files);
    files
        .filter(|file| file.kinds.iter().any(|kind| kind == "Kustomization"))
        .map(|file| file.path.as_str())
        .filter(move |path| !examples.contains(path) && !path.split('/').any(is_unused))
}

/// Returns a manifest and the directories that it applies, or nothing without a sign that it runs.
fn inputs_if_live(tree: &Tree, rendered: &RenderedEntrypoint, manifest: &str) -> Vec<EcoString> {
    let objects = documents(tree, manifest);
    let mut inputs = Vec::from_iter(objects.iter().filter_map(|it| target(rendered, it)));

    let is_in_own_directory = inputs.iter().any(|it| it == parent(manifest));
    let is_automated = objects
        .iter()
        .any(|it| it.str_at(&["kind"]) == Some("ImageUpdateAutomation"));
    if inputs.is_empty() || !(is_in_own_directory || is_automated) {
        return Vec::new();
    }

    inputs.push(manifest.into());
    inputs
}

/// Returns the directory of this repository that an object would apply in a cluster.
fn target(rendered: &RenderedEntrypoint, object: &Node) -> Option<EcoString> {
    let is_suspended = object.path(&["spec", "suspend"]).and_then(Node::as_bool) == Some(true);
    if object.str_at(&["kind"]) != Some("Kustomization") || is_suspended {
        return None;
    }

    let source = object.path(&["spec", "sourceRef"])?;
    let is_local = rendered.sources.iter().any(|(key, artifact, ..)| {
        *artifact == Artifact::Repository
            && source.str_at(&["kind"]) == Some(key.kind.as_str())
            && source.str_at(&["name"]) == Some(key.name.as_str())
    });

    // If the cluster has a Kustomization of this name, the manifest is a leftover or an alternative.
    let name = object.str_at(&["metadata", "name"])?;
    let mut applied = rendered
        .components
        .iter()
        .filter_map(|it| it.object.as_deref());
    let is_replaced =
        applied.any(|it| it.identity.kind == "Kustomization" && it.identity.name == name);
    if !is_local || is_replaced {
        return None;
    }

    vfs::normalize(object.str_at(&["spec", "path"])?).ok()
}

/// Whether a kustomization file decides if a manifest is applied: it is above the manifest's
/// directory, has it commented out, or lists it or its counterpart in a sibling directory.
fn controls(tree: &Tree, list: &str, manifest: &str) -> bool {
    let contains_manifest = |path: &str| vfs::internal::below(manifest, path).is_some();
    let directory = parent(list);
    let is_above = directory != parent(manifest) && contains_manifest(directory);
    if is_above
        || disabled_entries(tree, list)
            .iter()
            .any(|it| contains_manifest(it))
    {
        return true;
    }

    let parsed = documents(tree, list);
    let resources = parsed.iter().filter_map(|it| it.get("resources"));
    resources
        .flat_map(Node::items)
        .filter_map(|entry| vfs::join(directory, entry.as_str()?).ok())
        .any(|path| {
            file_name(&path) == file_name(manifest)
                && parent(parent(&path)) == parent(parent(manifest))
        })
}

fn kustomization_files(tree: &Tree) -> Vec<EcoString> {
    let mut files = Vec::new();
    // An unreadable directory is treated as empty.
    let _ = tree.walk("", &mut |path, kind| {
        if kind == Kind::File && KUSTOMIZATION_FILES.contains(&file_name(path)) {
            files.push(path.into());
        }
        !file_name(path).starts_with('.')
    });
    files
}

fn documents(tree: &Tree, path: &str) -> Vec<Node> {
    let bytes = tree.read(path).unwrap_or_default();
    let text = String::from_utf8_lossy(&bytes);
    yaml::parse(&text, FileId::NONE, &yaml::Limits::MANIFEST).unwrap_or_default()
}

fn parent(path: &str) -> &str {
    path.rsplit_once('/').unwrap_or_default().0
}

fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}
