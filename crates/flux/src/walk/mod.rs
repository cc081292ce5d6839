//! Walks from each entrypoint to every object that Flux would apply.

mod build;
mod build_inputs;
mod capabilities;
mod component;
mod contracts;
mod controller_flags;
mod difference;
mod discover;
mod finish;
mod fixpoint;
mod flux_changes;
mod footprints;
mod guesses;
mod helm_release;
mod job_order;
mod limits;
mod local_copies;
mod manual_roots;
mod new_address;
mod plan;
mod possible_versions;
mod prerequisites;
mod resource_set;
mod root;
mod scope;
mod secret_values;
mod source_facts;
mod stand_ins;
mod tenant;
mod unbuilt;
mod undefined_source;
mod unfetched;
mod versions;
mod waiting;

use std::collections::BTreeSet;
use std::sync::Arc;

use ecow::EcoString;
use model::{ComponentKey, RenderedEntrypoint, Repository};
use rayon::prelude::*;
use rustc_hash::FxHashSet;
use vfs::Tree;
use yaml::SourceMap;

pub use new_address::with_new_addresses;

use crate::cache::Unstored;
use crate::entrypoint::discovery::Evidence;
use crate::entrypoint::owners::Scanned;
use crate::entrypoint::recorded;
use crate::footprint::{InputLog, Share, Skipped};
use crate::inputs::records::Records;
use crate::release::compose::effects::{Charts, LiveReleases};
use crate::repository::build_inputs::BuildInputs;
use crate::repository::files::FileLog;
use crate::repository::tenant_names::Tenant;
use crate::repository::{evidence, helmfile, unreached};
use crate::walk::fixpoint::Walk;
use crate::walk::footprints::{Searches, Walked};
use crate::workspace::Workspace;
use crate::{BuildCache, Progress, SecretValues, Settings};
pub use stand_ins::{EarlierBuild, StandIns};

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
    render_with(tree, source_map, settings, WalkOptions::new(progress)).0
}

/// Like [`render`], with controller arguments that are set outside the repository.
///
/// Also renders the entrypoints in `directories`, which are normalised paths.
/// A directory that is an entrypoint, or contains none, is rendered as an entrypoint.
pub fn render_with_args(
    tree: Tree,
    source_map: Arc<SourceMap>,
    settings: &Settings,
    controller_args: config::ControllerArgs,
    directories: &[EcoString],
    progress: &(dyn Fn(Progress<'_>) + Sync),
) -> Repository {
    let options = WalkOptions {
        controller_args,
        directories,
        ..WalkOptions::new(progress)
    };
    render_with(tree, source_map, settings, options).0
}

/// Like [`render_with_args`], and reuses the builds in `cache` whose inputs are unchanged.
///
/// The result has a new source map, which starts with the unpooled files of `source_map`.
pub fn render_cached(
    tree: Tree,
    source_map: Arc<SourceMap>,
    settings: &Settings,
    controller_args: config::ControllerArgs,
    directories: &[EcoString],
    (cache, secret_values): (&BuildCache, SecretValues),
    progress: &(dyn Fn(Progress<'_>) + Sync),
) -> Repository {
    let options = WalkOptions {
        controller_args,
        directories,
        cache: Some((cache, secret_values)),
        ..WalkOptions::new(progress)
    };
    render_with(tree, source_map, settings, options).0
}

/// The options of [`render_with`].
pub struct WalkOptions<'a> {
    /// The arguments of the controllers that are set outside the repository.
    pub controller_args: config::ControllerArgs,
    /// The normalised paths of the directories whose entrypoints are rendered too.
    pub directories: &'a [EcoString],
    /// Receives the progress, from multiple threads.
    pub progress: &'a (dyn Fn(Progress<'_>) + Sync),
    /// The builds to reuse.
    pub cache: Option<(&'a BuildCache, SecretValues)>,
    /// Receives the builds that the cache's store lacks. By default, the cache keeps them.
    pub unstored: Option<&'a Unstored>,
    /// Whether the result is no longer needed. It is incomplete once this returns `true`.
    pub is_cancelled: &'a (dyn Fn() -> bool + Sync),
    /// An earlier search for entrypoints. It is ignored if it is of another tree.
    pub scanned: Option<&'a Scanned>,
    /// Whether to build the components that are suspended or not applied.
    pub builds_inactive: bool,
    /// The objects of components that cannot be built.
    pub stand_ins: Option<&'a StandIns>,
    /// The results that replace the installations of releases.
    pub live_releases: Option<&'a LiveReleases>,
    /// The releases that need the values of their Secrets, even if these are optional.
    pub compared_secrets: Option<&'a BTreeSet<ComponentKey>>,
    /// Whether a root's manifest declares it even if it looks like a template or an add-on.
    pub is_comparison: bool,
    /// The entrypoints whose versions, externals and `repo_source` differ from the shared settings.
    pub entrypoints: &'a [(EcoString, Settings)],
    /// The files that the configuration names as the roots of each entrypoint.
    pub roots: &'a [(EcoString, Vec<EcoString>)],
    /// The settings of the head, if this is the base of a comparison. Charts are rendered with its
    /// Kubernetes version unless this revision specifies one.
    pub head_settings: Option<&'a Settings>,
    /// What each cluster has outside Git. They must have been created for `cache`.
    pub records: Option<&'a Records>,
    /// The other repository whose files the tree has, if any.
    pub tenant: Option<&'a Tenant>,
    /// The entrypoints not to walk. If it is set, the render records footprints.
    pub skipped: Option<&'a Skipped>,
}

impl<'a> WalkOptions<'a> {
    /// Returns the options of a plain render.
    pub fn new(progress: &'a (dyn Fn(Progress<'_>) + Sync)) -> Self {
        WalkOptions {
            controller_args: config::ControllerArgs::default(),
            directories: &[],
            progress,
            cache: None,
            unstored: None,
            is_cancelled: &|| false,
            scanned: None,
            builds_inactive: false,
            stand_ins: None,
            live_releases: None,
            compared_secrets: None,
            is_comparison: false,
            entrypoints: &[],
            roots: &[],
            head_settings: None,
            records: None,
            tenant: None,
            skipped: None,
        }
    }
}

/// Renders a repository. Also returns the means to render each release again, and the files that
/// each component reads.
pub fn render_with(
    tree: Tree,
    source_map: Arc<SourceMap>,
    settings: &Settings,
    options: WalkOptions<'_>,
) -> (Repository, Charts, FileLog) {
    // Builds refer to a substitution by its index, so one list has those of all entrypoints.
    let mut combined = settings.clone();
    for (_, own) in options.entrypoints {
        let added = own
            .substitutions
            .iter()
            .filter(|it| !settings.substitutions.contains(it));
        combined.substitutions.extend(added.cloned());
    }

    let checkout = match options.tenant {
        Some(_) => crate::repository::mount::unlisted(tree.clone()),
        None => tree.clone(),
    };
    let mut workspace = Workspace::new(checkout, source_map, &combined);
    workspace.shared_settings = settings;
    workspace.entrypoint_settings = options.entrypoints;
    workspace.head_settings = options.head_settings;
    workspace.controller_args = options.controller_args;
    workspace.builds_inactive = options.builds_inactive;
    workspace.live_releases = options.live_releases;
    workspace.compared_secrets = options.compared_secrets;
    workspace.is_comparison = options.is_comparison;
    workspace.is_cancelled = options.is_cancelled;

    if let Some((cache, secret_values)) = options.cache {
        workspace.use_cache(
            cache,
            options.unstored.unwrap_or(&cache.unstored),
            secret_values,
        );
    }

    workspace.tenant = options.tenant;
    if options.tenant.is_some() {
        crate::repository::tenant::mark_tenant(&workspace.source_map);
    }

    workspace.skipped = options.skipped;
    workspace.records = options.records;
    if let Some(records) = options.records {
        workspace.source_map.include(&records.source_map);
    }

    let scanned = options
        .scanned
        .filter(|scanned| workspace.adopt(&scanned.artifacts));
    let rendered = render_workspace(
        tree,
        workspace,
        (scanned, options.stand_ins),
        options.directories,
        options.roots,
        options.progress,
    );

    if let Some((cache, _)) = options.cache {
        crate::cache::keep_files(cache, &rendered.0.texts);
    }

    rendered
}

fn render_workspace(
    tree: Tree,
    workspace: Workspace<'_>,
    (scanned, stand_ins): (Option<&Scanned>, Option<&StandIns>),
    directories: &[EcoString],
    roots: &[(EcoString, Vec<EcoString>)],
    progress: &(dyn Fn(Progress<'_>) + Sync),
) -> (Repository, Charts, FileLog) {
    let (settings, source_map) = (workspace.settings, workspace.source_map.clone());
    // An unreadable tree has no entrypoints.
    let own = scanned
        .is_none()
        .then(|| Evidence::new(&workspace))
        .flatten();
    let Some(evidence) = own.as_ref().or(scanned.map(|scanned| &scanned.evidence)) else {
        let repository = Repository {
            texts: source_map,
            worlds: Vec::new(),
        };
        return (repository, Charts::default(), FileLog::default());
    };

    let (mut entrypoints, requested) = {
        let mut discovery = evidence.discovery();
        discovery.configured_roots = roots;
        discovery.resolve(&settings.entrypoints, directories)
    };
    let defined = entrypoints.iter().filter(|one| one.has_manifest());
    let mut kept = Vec::from_iter(defined.map(|one| one.path.clone()));
    kept.extend_from_slice(&requested);
    let root_files = manual_roots::files(&entrypoints, &source_map);

    for entrypoint in &mut entrypoints {
        if let Some(record) = workspace.record_of(&entrypoint.path) {
            // Shards divide the entrypoints without reading records, so a record removes none.
            kept.extend(recorded::adopt(entrypoint, record));
        }
    }

    let pins = &evidence.provisioning.pins;
    let (mut worlds, walks): (Vec<RenderedEntrypoint>, Vec<Walked>) = entrypoints
        .into_par_iter()
        .map(|entrypoint| {
            let is_named = requested.contains(&entrypoint.path);
            let root = footprints::root_digest(&workspace, &entrypoint, pins, is_named);

            // The searches assign files to the nearest entrypoint, so a skipped one takes part, empty.
            if workspace.share_of(&entrypoint.path).is_some() {
                let empty = RenderedEntrypoint {
                    entrypoint: entrypoint.path,
                    ..RenderedEntrypoint::default()
                };
                return (
                    empty,
                    Walked {
                        root,
                        ..Walked::default()
                    },
                );
            }

            progress(Progress::Entrypoint(&entrypoint.path));
            let log = workspace
                .skipped
                .map(|_| InputLog::enabled())
                .unwrap_or_default();
            let settings = log.watch(settings);
            let workspace = workspace.with_log(&log, &settings);
            let mut walk = Walk::new(&workspace, entrypoint, pins);
            walk.stand_ins = stand_ins;
            let (rendered, build_inputs) = walk.run(progress);
            (
                rendered,
                Walked {
                    root,
                    inputs: Some(log.take()),
                    build_inputs,
                },
            )
        })
        .unzip();
    let may_be_nested = guesses::may_be_nested(&worlds, &kept);
    guesses::drop_nested(&mut worlds, &source_map, &kept);
    unbuilt::record_named(&mut worlds, &requested);

    let skipped = Vec::from_iter(
        worlds
            .iter()
            .filter_map(|it| workspace.share_of(&it.entrypoint)),
    );
    add_parsed_files(&workspace, &skipped);
    let build_inputs = walks.iter().flat_map(|it| &it.build_inputs);
    let mut reached = FxHashSet::from_iter(build_inputs.clone().flat_map(BuildInputs::origins));
    reached.extend(
        skipped
            .iter()
            .flat_map(|it| &it.reached)
            .map(EcoString::from),
    );

    let facts = evidence::record(
        &tree,
        &source_map,
        &reached,
        settings.partial,
        &workspace.summaries,
        workspace.tenant.is_some(),
        &mut worlds,
    );

    let mut unlisted = Vec::new();
    if let (Ok(documents), false) = (workspace.repository(), settings.partial) {
        reached.extend(root_files);
        let is_visible = |path: &str| {
            build_inputs.clone().any(|it| it.artifact_contains(path))
                || skipped.iter().any(|it| it.visible.get(path) == Some(&true))
        };
        unlisted = unreached::record_except(&documents, &reached, is_visible, &mut worlds);
        tenant::record_unreached(&workspace, &tree, &reached, is_visible, &mut worlds);
    }

    if let Ok(documents) = workspace.repository() {
        let releases = helmfile::releases(&documents);
        for entrypoint in &mut worlds {
            entrypoint.helmfiles.clone_from(&releases);
        }
    }

    let charts = Charts::new(
        std::mem::take(&mut workspace.release_log()),
        settings,
        &source_map,
    );
    let usages = std::mem::take(&mut *workspace.usage_log());
    let shares = crate::ignored_input::record(&workspace, &usages, &mut worlds);

    let mut files = std::mem::take(&mut *workspace.file_log());
    if workspace.is_comparison {
        files.usages = usages;
    }
    if let Some(scanned) = scanned {
        source_map.include(&scanned.artifacts.source_map);
    }
    if workspace.skipped.is_some() {
        let searches = Searches {
            facts,
            shares,
            unlisted,
            may_be_nested,
        };
        files.footprints = footprints::collect(&workspace, &worlds, walks, searches);
        worlds.retain(|it| workspace.share_of(&it.entrypoint).is_none());
    }

    workspace.drop_in_background();
    rayon::spawn(move || drop(own));

    let repository = Repository {
        texts: source_map,
        worlds,
    };
    (repository, charts, files)
}

/// Adds the files of skipped entrypoints to the source map, for their secrets and their comments.
fn add_parsed_files(workspace: &Workspace<'_>, skipped: &[&Arc<Share>]) {
    let known = FxHashSet::from_iter(
        workspace
            .source_map
            .files()
            .iter()
            .map(|it| it.name.clone()),
    );
    let paths = FxHashSet::from_iter(skipped.iter().flat_map(|it| &it.parsed));
    let files = workspace.open(workspace.checkout().clone());
    paths
        .par_iter()
        .filter(|path| !known.contains(path.as_str()))
        .for_each(|path| drop(files.text(path)));
}
