//! Compares the deletions that `check --base` and `diff` announce with those that Flux performs.
//!
//! All histories share one repository and one cluster. An object counts as deleted if its UID
//! disappears.

mod cluster;
mod faults;
mod history;
mod releases;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use harness::args::Args;
use serde_json::Value;

use self::cluster::Cluster;
use self::history::History;
use crate::{Result, items, text};

const COMMITS: usize = 3;
const MISSED: &str = "deleted without an announcement";

/// Runs `cargo xtask diff-deletions`. Fails if a deletion was not announced.
pub fn deletions(mut args: Args) -> Result<()> {
    if args.flag("--releases") {
        return releases::run(args);
    }
    if args.flag("--faults") {
        return faults::run(args);
    }

    let count = args.number("--histories")?.unwrap_or(30);
    let seed = args.number("--seed")?.unwrap_or(1);
    let is_replay = args.flag("--replay");
    args.done()?;
    let directory = harness::paths::target().join(format!("diff-deletions/{seed}"));
    if !is_replay {
        record(&directory, count, seed)?;
    }
    compare(&directory, &program()?)
}

/// Returns the fluxlint binary under test.
fn program() -> Result<PathBuf> {
    Ok(harness::cargo::fluxlint()?)
}

fn write_files(directory: &Path, files: impl IntoIterator<Item = (String, String)>) -> Result<()> {
    for (path, content) in files {
        let path = directory.join(path);
        fs::create_dir_all(path.parent().unwrap_or(directory))?;
        fs::write(path, content)?;
    }
    Ok(())
}

/// Runs a fluxlint command on the tag `c<commit>`, with the previous tag as the base.
fn report(repository: &Path, program: &Path, commit: usize, command: &[&str]) -> Result<Value> {
    let output = Command::new(program)
        .args(command)
        .args(["--offline", "--no-cache", "--format", "json", "--repo"])
        .arg(repository)
        .args(["--rev", &format!("c{commit}")])
        .args(["--base", &format!("c{}", commit - 1)])
        .output()?;
    serde_json::from_slice(&output.stdout)
        .map_err(|_| String::from_utf8_lossy(&output.stderr).into_owned().into())
}

/// Writes the commits to `repository`, and the cluster's objects after each to `N.json`.
fn record(directory: &Path, count: u64, seed: u64) -> Result<()> {
    if directory.exists() {
        fs::remove_dir_all(directory)?;
    }

    let repository = directory.join("repository");
    fs::create_dir_all(&repository)?;
    let git = |args: &[&str]| testkit::git(&repository, args);
    git(&["init", "-q", "-b", "main"]);

    let mut random = testkit::Random::new(seed);
    let mut histories = Vec::from_iter((0..count).map(|index| History::new(index, random.bits())));
    let cluster = Cluster::start()?;
    for commit in 0..COMMITS {
        if commit > 0 {
            git(&["rm", "-rq", "."]);
            for history in &mut histories {
                history.advance(commit + 1 == COMMITS);
            }
        }

        write_files(&repository, histories.iter().flat_map(History::files))?;
        write_files(&repository, history::common_files())?;
        git(&["add", "-A"]);
        git(&["commit", "-qm", "Change"]);
        git(&["tag", &format!("c{commit}")]);
        fs::write(
            directory.join(format!("{commit}.json")),
            cluster.apply(&repository)?.to_string(),
        )?;
    }

    Ok(())
}

/// The deletions that the reports of one commit announce.
#[derive(Default)]
struct Announcement {
    /// The names of the objects that are or may be deleted.
    possible: BTreeSet<String>,
    /// The names of the objects that `diff` lists as removed without a reservation.
    certain: BTreeSet<String>,
    /// The names of the objects that an orphaned Kustomization can prune in a later commit.
    exposed: BTreeSet<String>,
}

fn announcement(repository: &Path, program: &Path, commit: usize) -> Result<Announcement> {
    let run = |command| report(repository, program, commit, &[command]);
    let (check, diff) = (run("check")?, run("diff")?);
    let mut result = Announcement::default();
    let findings = items(&check["entrypoints"][0]["findings"])
        .filter(|finding| ["FL-D001", "FL-D002", "FL-D003"].contains(&text(&finding["rule"])));
    for finding in findings {
        let statement = format!("{} {}", finding["message"], finding["detail"]);
        // An immutable field alone causes no deletion.
        if finding["rule"] != "FL-D002" || statement.contains("delet") {
            result.possible.extend(object_names(&statement));
        }
    }

    for finding in items(&check["entrypoints"][0]["findings"]) {
        let statement = format!("{} {}", finding["message"], finding["detail"]);
        if finding["rule"] == "FL-D004" && statement.contains("still prunes") {
            result.exposed.extend(object_names(&statement));
        }
    }

    for notice in items(&diff["notices"]) {
        result.possible.extend(object_names(text(notice)));
    }

    let entrypoint = &diff["entrypoints"][0];
    for risk in items(&entrypoint["impact"]["dataAtRisk"]) {
        result
            .possible
            .extend(text(&risk["object"]).rsplit('/').next().map(String::from));
    }

    for object in
        items(&entrypoint["components"]).flat_map(|component| items(&component["objects"]))
    {
        if object["action"] == "removed" && object["note"].is_null() {
            result
                .certain
                .extend(text(&object["object"]).rsplit('/').next().map(String::from));
        }
    }

    Ok(result)
}

/// Returns the names of the objects in a statement. They are quoted as ``Kind `namespace/name` ``
/// or `` `Kind/namespace/name` ``, while a Kustomization that only acts has no kind.
fn object_names(statement: &str) -> Vec<String> {
    let parts = Vec::from_iter(statement.split('`'));
    let has_kind = |before: &str, quoted: &str| {
        let word = before
            .strip_suffix(' ')
            .and_then(|rest| rest.rsplit([' ', '"']).next());
        word.is_some_and(|word| word.starts_with(char::is_uppercase))
            || quoted.starts_with(char::is_uppercase)
                && (before.ends_with("extends to ") || statement.contains("when it is resumed"))
    };
    parts
        .chunks_exact(2)
        .filter(|pair| has_kind(pair[0], pair[1]))
        .filter_map(|pair| pair[1].rsplit('/').next().map(String::from))
        .collect()
}

impl Announcement {
    fn names(&self, name: &str) -> bool {
        self.certain.contains(name) || self.possible.contains(name)
    }
}

fn compare(directory: &Path, program: &Path) -> Result<()> {
    let observed = |commit: usize| -> Result<BTreeMap<String, Value>> {
        Ok(serde_json::from_slice(&fs::read(
            directory.join(format!("{commit}.json")),
        )?)?)
    };

    let mut outcomes: BTreeMap<_, Vec<_>> = BTreeMap::new();
    let mut earlier: Vec<Announcement> = Vec::new();
    for commit in 1..COMMITS {
        let announced = announcement(&directory.join("repository"), program, commit)?;
        let after = observed(commit)?;
        for (name, state) in observed(commit - 1)? {
            let survivor = after.get(&name).filter(|now| now["uid"] == state["uid"]);
            let namespace = text(&state["namespace"]);
            let outcome = match (survivor, announced.certain.contains(&name)) {
                (None, true) => "deleted, announced as certain",
                (None, _) if announced.names(&name) => "deleted, announced as possible or forced",
                (None, _) if earlier.iter().any(|one| one.names(&name)) => {
                    "deleted late, announced for an earlier commit"
                }
                (None, _) if earlier.iter().any(|one| one.exposed.contains(&name)) => {
                    "pruned by an orphaned Kustomization, announced when it was orphaned"
                }
                (None, _) if announced.names(namespace) => "deleted, only its namespace announced",
                (None, _) => MISSED,
                (Some(now), true) if now["ownerFails"] == true => {
                    "not deleted although certain, its owner fails"
                }
                (Some(_), true) => "not deleted although certain",
                (Some(_), _) if announced.names(&name) => "not deleted, announced as possible",
                (Some(_), _) => "not deleted, not announced",
            };

            outcomes
                .entry(outcome)
                .or_default()
                .push(format!("c{commit}:{name}"));
        }
        earlier.push(announced);
    }

    for (outcome, names) in &outcomes {
        let listed = if names.len() <= 20 || *outcome == MISSED {
            names.join(" ")
        } else {
            String::new()
        };
        println!("{:5}  {outcome}  {listed}", names.len());
    }

    println!(
        "The commits c0 to c{} and the observations are in {}",
        COMMITS - 1,
        directory.display()
    );

    if !outcomes
        .keys()
        .any(|outcome| outcome.starts_with("deleted"))
    {
        return Err("Flux deleted nothing".into());
    }

    match outcomes.get(MISSED) {
        Some(missed) => Err(format!("{} objects were {MISSED}", missed.len()).into()),
        None => Ok(()),
    }
}
