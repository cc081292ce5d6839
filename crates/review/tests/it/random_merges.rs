//! Compares the review of a branch that is behind with its review after `git merge`.
//!
//! `FLUXLINT_MERGE_PAIRS` sets the number of pairs of branches that merge, and `FLUXLINT_MERGE_SEED`
//! the seed of the first. Pairs that conflict come on top, and must conflict in the review too.

use std::process::Command;

use engine::{OpenOptions, Project};
use serde_json::Value;
use testkit::{Random, TempRepo};

use crate::fixture::*;
use crate::merges::{against_main, behind, replace};

const APPS: [&str; 2] = ["blog", "shop"];
const FROM_TARGET: &str = "this line comes from a newer commit of the target branch";

/// Edits of one line. Some are faults, and some are faults only together with another edit.
const EDITS: [(&str, &str); 10] = [
    ("image: web:1", "image: web:2"),
    ("Always", "Sometimes"),
    ("  strategy:", "  replicas: 0\n  strategy:"),
    (
        "      containers:",
        "      serviceAccountName: blog\n      containers:",
    ),
    (
        "      containers:",
        "      serviceAccountName: shop\n      containers:",
    ),
    (
        "Always\n",
        "Always\n          envFrom: [{configMapRef: {name: shop}}]\n",
    ),
    ("'80'", "81"),
    ("'80'", "'82'"),
    ("ReadWriteOnce", "ReadWriteMany"),
    ("1Gi", "2Gi"),
];

fn workload(name: &str) -> String {
    deployment(name, &["image: web:1", "imagePullPolicy: Always"])
}

fn fleet() -> String {
    let mut files = repository(&config_map("common", "key: value"));
    for name in APPS {
        let (workload, claim, map) = (workload(name), claim(name), config_map(name, "port: '80'"));
        files += &format!(
            "=== clusters/main/{name}.yaml\n\
             apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\n\
             metadata: {{name: {name}, namespace: flux-system}}\n\
             spec: {{interval: 5m, prune: true, path: ./teams/{name}, {SOURCE}}}\n\
             === teams/{name}/workload.yaml\n{workload}{map}=== teams/{name}/claim.yaml\n{claim}\
             === teams/{name}/account.yaml\n---\napiVersion: v1\nkind: ServiceAccount\n\
             metadata: {{name: {name}, namespace: default}}\n"
        );
    }
    files
}

/// Makes and stages a few random edits.
fn edit(repo: &TempRepo, random: &mut Random) {
    for _ in 0..=random.below(4) {
        let listed = repo.git(&["ls-files", "teams"]);
        let files = Vec::from_iter(listed.lines());
        let file = random.pick(&files);
        let (directory, _) = file.rsplit_once('/').unwrap();
        let name = format!("n{}", random.below(1_000_000));
        let new_file = format!("{directory}/{name}.yaml");

        match random.below(16) {
            0 => drop(repo.git(&["rm", "-qf", file])),
            1 => drop(repo.git(&["mv", file, &new_file])),
            2 => {
                repo.git(&["mv", file, &new_file]);
                replace(repo, &new_file, "", "# Moved\n");
            }
            3 => move_directory(repo, directory, &format!("teams/{name}")),
            4 => {
                let file = format!("clusters/main/{}.yaml", random.pick(&APPS));
                repo.git(&["rm", "-qf", "--ignore-unmatch", &file]);
            }
            5 => repo.write(new_file, claim(&name)),
            6 => repo.write(new_file, workload(&name)),
            7 => repo.write(".fluxlint.yaml", "rules: {FL-D039: error}\n"),
            8 => replace(repo, file, "", &format!("# {name}\n#\n")),
            9 => repo.write(file, repo.read(file) + &config_map(&name, "port: '80'")),
            _ => {
                let (old, new) = random.pick(&EDITS);
                let mut candidates = [file].into_iter().chain(files.iter().copied());
                if let Some(file) = candidates.find(|file| repo.read(file).contains(old)) {
                    replace(repo, file, old, new);
                }
            }
        }
        repo.git(&["add", "-A"]);
    }
}

fn move_directory(repo: &TempRepo, old: &str, new: &str) {
    repo.git(&["mv", old, new]);
    for file in repo.git(&["ls-files", "clusters"]).lines() {
        replace(repo, file, old, new);
    }
}

/// Asserts that each finding quotes the line that the working tree has at its position.
fn assert_own_lines(repo: &TempRepo, review: &Value, seed: u64) {
    for finding in review["findings"].as_array().unwrap() {
        let is_own =
            finding["removed"] == false && !finding["notes"].to_string().contains(FROM_TARGET);
        if is_own && let Some(source) = finding["source"].as_str() {
            let text = repo.read(finding["file"].as_str().unwrap());
            let line = text
                .lines()
                .nth(finding["line"].as_u64().unwrap() as usize - 1);
            assert_eq!(line, Some(source), "seed {seed}");
        }
    }
}

/// Removes what differs by design: the base, and positions in the files of the branch.
fn without_positions(mut review: Value) -> Value {
    review["base"].take();

    let findings = review["findings"].as_array_mut().unwrap();
    for finding in findings.iter_mut() {
        for key in ["file", "line", "fix"] {
            finding[key].take();
        }

        let notes = finding["notes"].as_array_mut().unwrap();
        notes.retain(|note| note != FROM_TARGET);
        for note in notes {
            *note = note.as_str().unwrap().split(" [teams/").next().into();
        }
    }
    findings.sort_by_key(Value::to_string);
    review
}

/// Runs `git merge main` without the user's settings, and returns whether it succeeds.
fn git_merges(repo: &TempRepo) -> bool {
    let mut git = Command::new("git");
    git.current_dir(repo.path())
        .env_clear()
        .envs(std::env::var_os("PATH").map(|path| ("PATH", path)))
        .env("GIT_CONFIG_NOSYSTEM", "1")
        .args(["-c", "user.name=test", "-c", "user.email=test@example.org"])
        .args(["merge", "--no-edit", "main"]);

    let status = git.output().unwrap().status;
    assert!(matches!(status.code(), Some(0 | 1)), "{status}");
    status.success()
}

/// Compares one pair. Returns whether Git merges it, or else the disagreement.
fn compare(seed: u64) -> Result<bool, String> {
    let mut random = Random::new(seed);
    let repo = behind(&fleet(), |main| edit(main, &mut random));
    edit(&repo, &mut random);
    if random.once_in(2) {
        repo.commit();
    }

    let mut options = OpenOptions::directory(repo.path());
    let before = run(&against_main(&options)).json;
    assert_own_lines(&repo, &before, seed);

    // The files of a commit can still be read after Git has changed the working tree.
    options.revision = Some(repo.commit());
    let in_memory = against_main(&options).head;
    options.revision = None;

    let merges = git_merges(&repo);
    if merges != before["base"]["conflicts"].is_null() {
        return Err(format!("Git merges: {merges}, but {}", before["base"]));
    }
    if !merges {
        return Ok(false);
    }

    let on_disk = Project::open(&options).unwrap();
    let differing = vfs::internal::changed_paths(in_memory.tree(), on_disk.tree()).unwrap();
    if !differing.is_empty() {
        return Err(format!("the merges differ in {differing:?}"));
    }

    let [before, after] = [before, run(&against_main(&options)).json].map(without_positions);
    if before != after {
        return Err(format!("the reviews differ:\n{before}\n{after}"));
    }
    Ok(true)
}

#[test]
fn a_branch_that_is_behind_gets_the_review_of_its_merge() {
    let number = |name, default| std::env::var(name).map_or(default, |it| it.parse().unwrap());
    let pairs = number("FLUXLINT_MERGE_PAIRS", 6);
    let mut seed = number("FLUXLINT_MERGE_SEED", 1);

    let (mut equal, mut conflicting, mut failures) = (0, 0, Vec::new());
    while equal + (failures.len() as u64) < pairs {
        match compare(seed) {
            Ok(true) => equal += 1,
            Ok(false) => conflicting += 1,
            Err(difference) => failures.push(format!("seed {seed}: {difference}")),
        }
        seed += 1;
    }

    println!("{equal} of {pairs} pairs are equal, and {conflicting} more conflict as in Git");
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
