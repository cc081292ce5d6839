//! `cargo xtask compat`: checks that code written against a release still compiles.

mod program;
mod sources;
mod syntax;
#[cfg(test)]
mod tests;

use std::collections::HashSet;
use std::path::{Path, PathBuf};

use harness::args::Args;
use harness::{cargo, paths, process};
use serde_json::Value;

use crate::tables::{text, write};

/// The commit of the first release.
const FIRST_RELEASE: &str = "4300c08";

/// Hidden items include the aliases that earlier releases need.
const RUSTDOC_FLAGS: &str = "-Zunstable-options --output-format=json --document-hidden-items";

pub fn run(mut args: Args) -> Result<(), String> {
    match args.word(&["semver", "sources", "record"]).as_deref() {
        Some("record") => {
            let directory = args.value("--json")?.map(PathBuf::from);
            args.done()?;
            record(directory)
        }
        Some("sources") => {
            let revision = args.value("--rev")?.unwrap_or(FIRST_RELEASE.to_owned());
            args.done()?;
            sources::check(&revision)?;
            println!("the CLI and examples of {revision} compile against the current crates");
            Ok(())
        }
        _ => {
            args.done()?;
            check()
        }
    }
}

/// Compiles the recorded program. With `--workspace`, features are those of `cargo test`, whose
/// artifacts Cargo then reuses.
fn check() -> Result<(), String> {
    let arguments = ["build", "--workspace", "--test", "released_api"];
    process::output(cargo::command().current_dir(paths::root()).args(arguments))
        .map_err(|e| format!("{e}; an error in released_api means that a released item changed"))?;
    println!("every public item of every release is still usable");
    Ok(())
}

/// Records the API of the working tree, or the one in a directory of rustdoc's JSON files.
fn record(directory: Option<PathBuf>) -> Result<(), String> {
    let root = paths::root();
    let mut libraries: Vec<String> = std::fs::read_dir(root.join("crates"))
        .map_err(|e| format!("cannot list the crates: {e}"))?
        .flatten()
        .filter(|entry| entry.path().join("src/lib.rs").exists())
        .map(|entry| entry.file_name().to_string_lossy().into_owned())
        .collect();
    // Only `lint` can use these macros, so they are not part of the API.
    libraries.retain(|name| name != "macros");
    libraries.sort();

    let directory = directory.map_or_else(|| document(&libraries), Ok)?;
    let documents = libraries
        .iter()
        .map(|name| read_document(&directory.join(format!("{name}.json"))))
        .collect::<Result<Vec<_>, _>>()?;
    let program = program::generate(&documents)?;
    let [latest, earlier] =
        ["api.rs", "earlier.rs"].map(|name| root.join("tools/xtask/tests/released_api").join(name));
    write(
        &earlier,
        &(text(&earlier)? + &dropped_lines(&text(&latest)?, &program)),
    )?;

    write(&latest, &program)
}

/// Returns the checks of the previous record that a new one lacks. An item that moves to another
/// crate is recorded only by its name, although its signature is still a promise.
fn dropped_lines(previous: &str, program: &str) -> String {
    let kept: HashSet<&str> = program.lines().collect();
    let dropped = previous.lines().filter(|line| !kept.contains(line));
    dropped.flat_map(|line| [line, "\n"]).collect()
}

/// Runs rustdoc and returns its output directory. The target directory is separate, because
/// `RUSTC_BOOTSTRAP` makes Cargo rebuild some dependencies.
fn document(libraries: &[String]) -> Result<PathBuf, String> {
    let target = paths::target().join("api");
    process::output(
        cargo::command()
            .current_dir(paths::root())
            .env("RUSTC_BOOTSTRAP", "1")
            .env("RUSTDOCFLAGS", RUSTDOC_FLAGS)
            .args([
                "doc",
                "--lib",
                "--no-deps",
                "--all-features",
                "--target-dir",
            ])
            .arg(&target)
            .args(libraries.iter().map(|name| format!("-pfluxlint-{name}"))),
    )?;

    Ok(target.join("doc"))
}

fn read_document(path: &Path) -> Result<Value, String> {
    serde_json::from_str(&text(path)?).map_err(|e| format!("{}: {e}", path.display()))
}
