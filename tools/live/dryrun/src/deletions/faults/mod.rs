//! Compares reviews with what Flux does in histories whose commits do not all apply.
//!
//! Each history is a Git repository of its own, because a review looks back through its commits.
//! One cluster applies the commits of all histories side by side.

mod compare;
mod history;
mod manifests;
mod observe;

use std::fs;
use std::path::{Path, PathBuf};

use harness::args::Args;
use serde_json::json;

use self::history::History;
use super::cluster::Cluster;
use super::{program, write_files};
use crate::Result;

/// The number of commits after the first, which is healthy.
const COMMITS: usize = 6;

/// Runs `cargo xtask diff-deletions --faults`.
pub(super) fn run(mut args: Args) -> Result<()> {
    let count = args.number("--histories")?.unwrap_or(30);
    let seed = args.number("--seed")?.unwrap_or(1);
    let is_replay = args.flag("--replay");
    let is_record_only = args.flag("--record-only");
    args.done()?;

    let directory = harness::paths::target().join(format!("diff-deletions/faults-{seed}"));
    if !is_replay {
        record(&directory, count, seed)?;
    }
    println!("The histories are in {}", directory.display());
    if is_record_only {
        return Ok(());
    }
    compare::compare(&directory, &program()?)
}

/// Returns the file with the versions that a commit has, and the state of the cluster after it.
fn recording(directory: &Path, commit: usize) -> PathBuf {
    directory.join(format!("{commit}.json"))
}

fn record(directory: &Path, count: u64, seed: u64) -> Result<()> {
    if directory.exists() {
        fs::remove_dir_all(directory)?;
    }

    let mut random = testkit::Random::new(seed);
    let mut histories = Vec::from_iter((0..count).map(|index| History::new(index, random.bits())));
    let cluster = Cluster::start()?;
    let served = directory.join("served");

    for number in 0..=COMMITS {
        let mut committed = json!({});
        for history in &mut histories {
            let subject = match number {
                0 => "install".into(),
                _ => history.advance(number == COMMITS),
            };

            let files = manifests::files(history.components());
            commit(&directory.join(&history.name), &files, number, &subject)?;
            write_files(&served, files)?;
            committed[&history.name] = json!({"subject": subject, "versions": history.versions()});
        }

        let mut state = observe::apply(&cluster, &served)?;
        fs::remove_dir_all(&served)?;
        if number == 0 {
            observe::require_ready(&state)?;
        }

        state["histories"] = committed;
        fs::write(recording(directory, number), format!("{state:#}"))?;
        println!("Recorded c{number}");
    }
    Ok(())
}

/// Commits exactly these files, with the tag `c<number>`.
fn commit(
    repository: &Path,
    files: &[(String, String)],
    number: usize,
    subject: &str,
) -> Result<()> {
    let git = |args: &[&str]| testkit::git(repository, args);
    if number == 0 {
        fs::create_dir_all(repository)?;
        git(&["init", "-q", "-b", "main"]);
    } else {
        git(&["rm", "-rq", "."]);
    }

    write_files(repository, files.to_vec())?;
    git(&["add", "-A"]);
    git(&["commit", "--allow-empty", "-qm", subject]);
    git(&["tag", &format!("c{number}")]);
    Ok(())
}
