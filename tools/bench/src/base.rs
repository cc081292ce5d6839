//! `cargo xtask bench base`: alternates `check` with `check --base HEAD` after an image update.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use corpus::list::{self, RemoteSources, Repository};
use harness::args::Args;
use harness::process::{self, Run, median};
use harness::{cargo, paths};

const REPOSITORIES: [&str; 3] = [
    "onedr0p/home-ops",
    "bjw-s-labs/home-ops",
    "buroa/k8s-gitops",
];

/// Prints the median times of both commands and their ratio.
pub fn command(mut args: Args) -> Result<(), String> {
    let rounds = args.number("--rounds")?.unwrap_or(9).max(1);
    let program = args.value("--program")?;
    args.done()?;
    let program = program.map_or_else(cargo::build_fluxlint, |path| Ok(path.into()))?;
    for repository in list::repositories()? {
        if !REPOSITORIES.contains(&repository.name.as_str()) {
            continue;
        }
        let root = changed_copy(&repository)?;
        let check = |extra: &[&str]| {
            let mut command = repository.check_in(&root, &program, RemoteSources::Mirror)?;
            let run = process::run(command.args(extra))?;
            match run.code {
                Some(0 | 1) => Ok(run),
                code => Err(format!(
                    "{}: fluxlint exited with {code:?}",
                    repository.name
                )),
            }
        };
        let mut runs = Vec::new();
        for _ in 0..rounds {
            runs.push([check(&[])?, check(&["--base", "HEAD"])?]);
        }
        println!(
            "{:<22} elapsed {}   CPU {}",
            repository.name,
            compare(&runs, |run| run.wall),
            compare(&runs, |run| run.cpu)
        );
    }
    Ok(())
}

fn compare(runs: &[[Run; 2]], time: fn(&Run) -> Duration) -> String {
    let [plain, base] = [0, 1]
        .map(|side| median(runs.iter().map(|pair| time(&pair[side])).collect()).as_secs_f64());
    format!(
        "{plain:.2} s, with --base {base:.2} s ({:.2}x)",
        base / plain
    )
}

/// Commits a copy of the repository, then changes the image tag of one HelmRelease.
fn changed_copy(repository: &Repository) -> Result<PathBuf, String> {
    let root = paths::target().join("bench-base");
    let failed = |error: std::io::Error| format!("{}: {error}", root.display());
    if root.exists() {
        fs::remove_dir_all(&root).map_err(failed)?;
    }
    process::output(
        Command::new("cp")
            .arg("-R")
            .arg(repository.unpack()?.join("."))
            .arg(&root),
    )?;
    git(&root, "init -q")?;
    git(&root, "add -A")?;
    git(
        &root,
        "-c user.name=bench -c user.email=bench@example.com commit -q --no-gpg-sign --allow-empty -m base",
    )?;
    // A clone has packed objects.
    git(&root, "repack -adq")?;
    let releases = git(
        &root,
        "grep -l tag:.[v0-9] -- kubernetes/*/helmrelease.yaml",
    )?;
    let file = root.join(
        releases
            .lines()
            .next()
            .ok_or("no HelmRelease has an image tag")?,
    );
    let text = fs::read_to_string(&file).map_err(failed)?;
    fs::write(&file, text.replacen("tag: ", "tag: next-", 1)).map_err(failed)?;
    Ok(root)
}

fn git(root: &Path, args: &str) -> Result<String, String> {
    let output = process::output(Command::new("git").current_dir(root).args(args.split(' ')))?;
    Ok(String::from_utf8_lossy(&output).into_owned())
}
