//! The inputs that all entrypoints of a run share.

use config::contract::Contract;
use flux::internal::{Digest, publications};
use vfs::{Kind, Tree};

use crate::analysis::{kyverno, today};
use crate::project::sides::has_own_config;
use crate::{Project, RenderOptions};

/// Whether the key and the footprints cover all inputs of a run.
pub(super) fn is_ordinary(project: &Project, options: &RenderOptions<'_>) -> bool {
    // The pattern is exhaustive, so that a new option needs a decision.
    let RenderOptions {
        reuses_results,
        lookup_log: None,
        hook: None,
        shard: None,
        // These are in the key.
        entrypoints,
        repository_urls: _,
        is_review: _,
        // Their answers are requested again.
        network: _,
        mirrors: _,
        fetcher: _,
        // These do not affect a result.
        cache: _,
        allow_secret_digests: _,
        progress: _,
        is_repeated: _,
        scanned: _,
        cancellation: _,
        // Only later steps of a run set these.
        reuse: None,
        is_comparison: false,
        builds_inactive: false,
        stand_ins: _,
        deleted_roots: _,
        live_releases: _,
        compared_secrets: _,
        earlier: _,
        head_entrypoints: _,
        unconfirmed: _,
    } = options
    else {
        return false;
    };

    let config = project.config();
    *reuses_results
        && project.parts.is_none()
        && matches!(crate::packages::requested(project, entrypoints), Ok(None))
        && config.sources.overrides.is_empty()
        && config.images.verify.is_empty()
        && config.contracts.images.is_empty()
}

/// Returns the key of a run, unless the revisions differ in something that affects all entrypoints.
pub(super) fn of_run(
    head: &Project,
    base: Option<&Project>,
    options: &RenderOptions<'_>,
    command: &str,
) -> Option<Digest> {
    let files = of_shared_files(head.tree())?;
    let mut published = Vec::new();
    if let Some(base) = base {
        published = publications(head.tree());
        if has_own_config(head) && base.config_text() != head.config_text()
            || of_shared_files(base.tree())? != files
            || publications(base.tree()) != published
        {
            return None;
        }
    }

    Some(Digest::of((
        (command, options.is_review, &options.entrypoints),
        (options.mirrors.len(), options.network.is_some()),
        head.repository_urls(options),
        (of_settings(head), base.map(of_settings), of_kyverno(head)),
        (files, format!("{published:?}")),
    )))
}

/// Hashes the configuration as it is written, and as flags have changed it.
fn of_settings(project: &Project) -> Digest {
    let config = project.configuration();
    let expired = Vec::from_iter(config.ignore.iter().map(|it| it.is_expired(today())));
    Digest::of((
        project.config_file.as_ref().map(|it| (&it.name, &it.text)),
        format!("{config:?}"),
        expired,
        (project.upgrades_flux, project.applies_like_flux),
    ))
}

/// Identifies the `kyverno` program, or the reason why it does not run.
fn of_kyverno(project: &Project) -> Result<Option<Vec<u8>>, String> {
    let path = kyverno::find(project.kyverno().command()?)?;
    Ok(std::fs::File::open(path)
        .ok()
        .and_then(crate::render::build_store::identify))
}

/// Hashes the files that take effect without a build that reads them.
fn of_shared_files(tree: &Tree) -> Option<Digest> {
    let has_contract = Contract::FILE_NAMES
        .iter()
        .any(|it| tree.probe(it).is_some());
    if has_contract || !vfs::internal::submodules(tree).is_empty() {
        return None;
    }

    let mut files = Vec::new();
    let mut visit = |path: &str, kind| {
        let name = path.rsplit('/').next().unwrap_or(path);
        let is_shared = matches!(name, ".sourceignore" | ".gitmodules" | "go.mod")
            || path.starts_with(".fluxlint/catalog")
            || crate::project::records::is_record(path);
        if is_shared && kind == Kind::File {
            files.push((path.to_owned(), tree.read(path).ok()));
        }
        true
    };
    tree.walk("", &mut visit).ok()?;
    Some(Digest::of(files))
}
