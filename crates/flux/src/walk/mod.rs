//! Walks from each entrypoint to every object that Flux would apply.

mod build;
mod build_inputs;
mod component;
mod discover;
mod finish;
mod fixpoint;
mod helm_release;
mod plan;
mod root;

use std::sync::Arc;

use model::{RenderedEntrypoint, Repository};
use rayon::prelude::*;
use vfs::Tree;
use yaml::SourceMap;

use crate::build_inputs::BuildInputs;
use crate::entrypoint::entrypoints;
use crate::walk::fixpoint::Walk;
use crate::workspace::Workspace;
use crate::{Progress, Settings};
use crate::{evidence, helmfile, unreached};

/// Renders all components of all entrypoints in a repository.
///
/// `tree` is the working tree, and spans in the result point into `source_map`. `progress` is
/// called from multiple threads. The result is deterministic, except for the file IDs in
/// `source_map`.
pub fn render(
    tree: Tree,
    source_map: Arc<SourceMap>,
    settings: &Settings,
    progress: &(dyn Fn(Progress<'_>) + Sync),
) -> Repository {
    let args = config::ControllerArgs::default();
    render_with_args(tree, source_map, settings, args, progress)
}

/// Like [`render`], with controller arguments that are set outside the repository.
pub fn render_with_args(
    tree: Tree,
    source_map: Arc<SourceMap>,
    settings: &Settings,
    controller_args: config::ControllerArgs,
    progress: &(dyn Fn(Progress<'_>) + Sync),
) -> Repository {
    let mut workspace = Workspace::new(tree.clone(), source_map.clone(), settings);
    workspace.controller_args = controller_args;
    let (mut worlds, build_inputs): (Vec<RenderedEntrypoint>, Vec<Vec<BuildInputs>>) =
        match workspace.repository() {
            Ok(documents) => entrypoints(&documents, &settings.entrypoints)
                .into_par_iter()
                .map(|entrypoint| {
                    progress(Progress::Entrypoint(&entrypoint.path));
                    Walk::new(&workspace, entrypoint).run(progress)
                })
                .unzip(),
            // An unreadable tree has no entrypoints.
            Err(_) => Default::default(),
        };
    let reached = build_inputs
        .iter()
        .flatten()
        .flat_map(BuildInputs::origins)
        .collect();
    evidence::record(&tree, &source_map, &reached, settings.partial, &mut worlds);
    if let (Ok(documents), false) = (workspace.repository(), settings.partial) {
        let build_inputs: Vec<BuildInputs> = build_inputs.into_iter().flatten().collect();
        unreached::record(&documents, &build_inputs, &mut worlds);
    }
    if let Ok(documents) = workspace.repository() {
        let releases = helmfile::releases(&documents);
        for entrypoint in &mut worlds {
            entrypoint.helmfiles.clone_from(&releases);
        }
    }
    crate::ignored_input::record(&workspace, &mut worlds);
    workspace.drop_in_background();
    Repository {
        texts: source_map,
        worlds,
    }
}
