//! `fluxlint init`: creates a configuration.

use std::path::Path;

use engine::{ConfigSource, Error, OpenOptions, Project};

use crate::Outcome;
use crate::cli::InitArgs;
use crate::{output, project};

/// Writes or prints a configuration for the repository.
pub fn run(args: &InitArgs, quiet: bool) -> Result<Outcome, Error> {
    let mut open_options = OpenOptions::default();
    open_options.root = args.repo.clone();
    open_options.fetches_objects = project::may_fetch_objects(&args.network);
    open_options.config = args
        .config
        .clone()
        .map(ConfigSource::File)
        .unwrap_or_default();
    let project = match Project::open(&open_options) {
        // An invalid configuration must not prevent its own replacement.
        Err(_) if args.config.is_none() => {
            open_options.config = ConfigSource::Defaults;
            Project::open(&open_options)?
        }
        opened => opened?,
    };
    let existing = config::FILE_NAMES
        .into_iter()
        .find(|name| project.resolve(name).exists());
    let path = project.resolve(existing.unwrap_or(config::FILE_NAME));
    if !args.stdout && !args.force && path.exists() {
        return Err(exists(&path));
    }
    if !args.stdout {
        engine::internal::confine(&project, &path)?;
    }
    let options = project::render_options(&args.network, &args.entrypoints);
    let proposal = project::with_progress(options, quiet, |options| {
        init::propose_for(&project, options)
    })?;
    if args.stdout {
        return output::write(&proposal.text, None).map(|()| Outcome::Clean);
    }
    write(&path, &proposal.text, args.force)?;
    if !quiet {
        output::write(&summary(&path, &proposal), None)?;
    }
    Ok(Outcome::Clean)
}

/// Summarises the written file and names the next step.
fn summary(path: &Path, proposal: &init::Proposal) -> String {
    let entrypoints = output::count(proposal.entrypoints.len(), "entrypoint", "entrypoints");
    let externals = output::count(
        proposal.externals,
        "external resource",
        "external resources",
    );
    let next = match proposal.externals {
        0 => "next: fluxlint check",
        _ => "next: review `externals`, which fluxlint assumes to exist, then run fluxlint check",
    };
    format!(
        "wrote {}: {entrypoints}, {externals}\n{next}\n",
        path.display()
    )
}

/// Writes the file. An existing one is overwritten only with `force`.
fn write(path: &Path, text: &str, force: bool) -> Result<(), Error> {
    // It may have appeared while the repository was rendered.
    if !force && path.symlink_metadata().is_ok() {
        return Err(exists(path));
    }
    output::replace(path, text.as_bytes())
}

fn exists(path: &Path) -> Error {
    Error::new(format!("{} already exists", path.display())).help(
        "preview the result with `fluxlint init --stdout`, or overwrite the file with --force",
    )
}
