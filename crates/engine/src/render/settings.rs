//! Resolves the entrypoints, overrides and mirrors of a project for the renderer.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use ecow::EcoString;
use flux::{AddressMirror, Mirror, SourceOverride};
use model::SourceKey;
use vfs::{Disk, Kind, Subtree, Tree};
use yaml::Span;

use crate::render::network::is_url;
use crate::{Error, Project, RenderCache};

/// The part of a repository to render.
#[derive(Default)]
pub(crate) struct Selection {
    /// Directories that are entrypoints.
    pub entrypoints: Vec<EcoString>,
    /// Directories in which to discover entrypoints.
    pub directories: Vec<EcoString>,
    /// Whether the repository may have other entrypoints.
    pub is_partial: bool,
}

/// Selects the configured entrypoints in each requested directory, or else the directory.
pub(crate) fn select(project: &Project, requested: &[String]) -> Result<Selection, Error> {
    let requested: Vec<EcoString> = requested
        .iter()
        .map(|path| requested_entrypoint(project, path))
        .collect::<Result<_, _>>()?;
    if requested.iter().all(EcoString::is_empty) {
        let entrypoints = configured_entrypoints(project)?;
        let directories = if entrypoints.is_empty() {
            requested
        } else {
            Vec::new()
        };
        return Ok(Selection {
            entrypoints,
            directories,
            is_partial: false,
        });
    }

    let configured = project.config().entrypoints.iter();
    let configured: Vec<EcoString> = configured
        .filter_map(|entrypoint| directory(project.tree(), &entrypoint.path))
        .collect();

    let mut selection = Selection {
        is_partial: true,
        ..Selection::default()
    };
    for path in requested {
        let is_inside =
            |entrypoint: &&EcoString| Path::new(entrypoint.as_str()).starts_with(path.as_str());
        let inside: Vec<EcoString> = configured.iter().filter(is_inside).cloned().collect();
        if inside.is_empty() {
            selection.directories.push(path);
        } else if inside.contains(&path) {
            selection.entrypoints.push(path);
        } else {
            selection.entrypoints.extend(inside);
        }
    }

    Ok(selection)
}

fn configured_entrypoints(project: &Project) -> Result<Vec<EcoString>, Error> {
    let configured = project.config().entrypoints.iter();
    configured
        .map(|entrypoint| {
            directory(project.tree(), &entrypoint.path).ok_or_else(|| {
                let error = missing_directory(project, &entrypoint.path);
                project.configured_at(error, entrypoint.span)
            })
        })
        .collect()
}

/// Resolves a path relative to the repository's root or, as shells complete it, to the current
/// directory. Inside the repository, `.` is the current directory.
pub(crate) fn requested_entrypoint(project: &Project, path: &str) -> Result<EcoString, Error> {
    let from_root = directory(project.tree(), path);
    from_root
        .clone()
        .filter(|path| !path.is_empty())
        .or_else(|| {
            let root = project.root()?.canonicalize().ok()?;
            let absolute = Path::new(path).canonicalize().ok()?;
            directory(project.tree(), absolute.strip_prefix(root).ok()?.to_str()?)
        })
        .or(from_root)
        .ok_or_else(|| missing_directory(project, path))
}

pub(crate) fn directory(tree: &Tree, path: &str) -> Option<EcoString> {
    let path = vfs::normalize(path).ok()?;
    (tree.probe(&path) == Some(Kind::Directory)).then_some(path)
}

fn missing_directory(project: &Project, path: &str) -> Error {
    if (path.ends_with(".yaml") || path.ends_with(".yml")) && project.cluster_file(path).is_none() {
        return crate::packages::missing_file(project, path);
    }
    let repository = project.display_name();
    Error::new(format!(
        "no directory `{path}` in the repository {repository}"
    ))
    .help("an entrypoint is the directory that you passed to `flux bootstrap --path`")
}

/// Opens the directories of `sources.overrides`.
pub(crate) fn overrides(project: &Project) -> Result<Vec<SourceOverride>, Error> {
    let entries = project.config().sources.overrides.iter();
    entries
        .map(|entry| {
            Ok(SourceOverride {
                source: SourceKey {
                    kind: entry.kind.as_str().into(),
                    namespace: entry.namespace.as_str().into(),
                    name: entry.name.as_str().into(),
                },
                tree: override_tree(project, &entry.path, entry.span)?,
            })
        })
        .collect()
}

/// Opens the directory of an override. One in the repository is part of the revision, which need
/// not be checked out.
fn override_tree(project: &Project, path: &str, span: Span) -> Result<Tree, Error> {
    if project.revision().is_some()
        && let Some(directory) = tracked_directory(project, path)
        && let Ok(tree) = Subtree::new(project.tree().clone(), &directory)
    {
        return Ok(Tree::new(tree));
    }
    configured_tree(project, path, span)
}

/// Opens the directories of `sources.mirrors`.
pub(crate) fn mirrors(
    project: &Project,
    cache: &RenderCache,
) -> Result<Vec<Arc<dyn Mirror>>, Error> {
    let entries = project.config().sources.mirrors.iter();
    entries
        .filter(|entry| entry.url.is_none() || !is_url(&entry.path))
        .map(|entry| -> Result<Arc<dyn Mirror>, Error> {
            let mut tree = configured_tree(project, &entry.path, entry.span)?;
            if let Some(directory) = on_disk(project, &entry.path) {
                tree = cache.results.mirror_files.wrap(tree, directory);
            }

            if let Some(url) = &entry.url {
                let mirror = AddressMirror::new(url, tree).with_configured_path(&entry.path);
                return Ok(Arc::new(mirror));
            }

            let summaries = cache.results.summaries.clone();
            let mirror = flux::internal::open_index(tree, summaries).map_err(|error| {
                let error = Error::new(format!("no mirror in `{}`", entry.path)).because(error);
                project.configured_at(error, entry.span).help(
                    "a mirror without `url` needs the index.json that `fluxlint vendor` writes",
                )
            })?;
            Ok(Arc::new(mirror))
        })
        .collect()
}

/// Resolves a directory that the configuration names, unless it is read from the project's tree.
fn on_disk(project: &Project, path: &str) -> Option<PathBuf> {
    // A vendored directory on disk has the sources of the head.
    if project.is_base && tracked_directory(project, path).is_some() {
        return None;
    }

    // It also lacks those that the target has added since.
    if let Some(merged) = project.merged()
        && tracked_directory(project, path).is_some_and(|it| merged.touches_directory(&it))
    {
        return None;
    }
    Some(project.root()?.join(path))
}

/// Normalises the path of a directory that the configuration names, if the revision has files in it.
pub(crate) fn tracked_directory(project: &Project, path: &str) -> Option<EcoString> {
    let normal = vfs::normalize(path).ok()?;
    let has_files = project.tree().list(&normal).is_ok_and(|it| !it.is_empty());
    (has_files && Path::new(path).is_relative()).then_some(normal)
}

/// Opens a directory that the configuration names, relative to the project's root.
pub(crate) fn configured_tree(project: &Project, path: &str, span: Span) -> Result<Tree, Error> {
    let tree = match on_disk(project, path) {
        Some(directory) => Disk::new(&directory)
            .map(Tree::new)
            .map_err(|error| error.to_string()),
        None => Subtree::new(project.tree().clone(), path)
            .map(Tree::new)
            .map_err(|error| error.to_string()),
    };
    tree.map_err(|cause| {
        let error = Error::new(format!("cannot read the directory `{path}`")).because(cause);
        project.configured_at(error, span)
    })
}
