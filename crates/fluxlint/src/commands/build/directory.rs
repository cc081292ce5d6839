//! Updates or checks the output directory.

use std::path::Path;

use clap::ValueEnum;
use engine::Error;
use packageout::{DirectoryUpdate, File};

use crate::cli::BuildArgs;
use crate::{Outcome, output};

/// The files of a build, and their origin.
pub struct Build<'a> {
    pub files: &'a [File],
    pub cluster_name: &'a str,
    pub cluster_file: &'a str,
    /// Whether the cluster has no instances.
    pub is_empty: bool,
}

/// Writes a build to `directory`, or only compares them with `--check`.
pub fn update(
    directory: &Path,
    build: &Build<'_>,
    args: &BuildArgs,
    quiet: bool,
) -> Result<Outcome, Error> {
    let name = directory.display();
    let format = args.format.to_possible_value().unwrap_or_default();
    let owner = format!(
        "the {} output of the cluster `{}` ({})",
        format.get_name(),
        build.cluster_name,
        build.cluster_file.escape_debug()
    );
    let failure = || Error::new(format!("cannot update {name}"));
    let update = DirectoryUpdate::plan(directory, build.files, &owner).map_err(|error| {
        failure()
            .because(error)
            .help("pass a new directory, or that of an earlier build, with --output")
    })?;
    if args.check {
        return Ok(check(directory, &update, quiet));
    }
    if !args.force
        && let Some((cause, remedy)) = refusal(&update, &owner, build.is_empty)
    {
        return Err(failure()
            .because(cause)
            .help(format!("{remedy}, or pass --force to replace the output")));
    }
    update.apply().map_err(|error| failure().because(error))?;
    if !quiet {
        for path in update.edited() {
            print_file("discarded the edits of", directory, path);
        }
        for path in update.removed() {
            print_file("removed", directory, path);
        }
        output::eprint(&format!(
            "wrote {} to {name}",
            output::count(build.files.len(), "file", "files")
        ));
    }
    Ok(Outcome::Clean)
}

/// Returns the reason why an update is probably a mistake, and the remedy.
fn refusal(
    update: &DirectoryUpdate<'_>,
    owner: &str,
    is_empty: bool,
) -> Option<(String, &'static str)> {
    let removes = !update.removed().is_empty();
    Some(match update.previous_owner() {
        Some(previous) if previous != owner => (
            format!("it contains {previous}, but this is {owner}"),
            "correct --format or --output",
        ),
        _ if removes && is_empty => (
            "the cluster has no instances, so all objects would be removed".into(),
            "restore `spec.instances`",
        ),
        None if removes => (
            "files of an unknown format and cluster would be removed".into(),
            "correct --format or --output",
        ),
        _ if update.edited().is_empty() => return None,
        _ => (
            format!(
                "manual edits would be lost in `{}`",
                update.edited().join("`, `")
            ),
            "move the edits to the packages",
        ),
    })
}

fn check(directory: &Path, update: &DirectoryUpdate<'_>, quiet: bool) -> Outcome {
    let name = directory.display();
    if update.outdated().next().is_none() {
        if !quiet {
            output::eprint(&format!("{name} is up to date"));
        }
        return Outcome::Clean;
    }
    output::eprint(&format!("error: {name} is not up to date"));
    for path in update.outdated() {
        print_file("  would write", directory, path);
    }
    for path in update.removed() {
        print_file("  would remove", directory, path);
    }
    output::eprint("  = help: run the command without --check, and commit the result");
    Outcome::Findings
}

fn print_file(action: &str, directory: &Path, path: &str) {
    output::eprint(&format!("{action} {}", directory.join(path).display()));
}
