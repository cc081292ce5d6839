//! `cargo xtask COMMAND`: generates tables, checks compatibility and starts the other tools.

mod compat;
mod flux_flags;
mod helm_data;
mod kubeapi;
mod operators;
mod schemas;
mod tables;
mod unicode;

use std::path::PathBuf;
use std::process::ExitCode;

use harness::args::Args;
use harness::{Subcommand, cargo, paths};

const USAGE: &str = include_str!("usage.txt");

const SUBCOMMANDS: &[Subcommand] = &[
    ("compat", compat::run),
    ("flux-flags", flux_flags::run),
    ("helm-data", helm_data::run),
    ("kubeapi", write_kubeapi),
    ("schemas", schemas::run),
    ("tables", tables::run),
    ("unicode", unicode::run),
];

fn main() -> ExitCode {
    let command = std::env::args().nth(1).unwrap_or_else(|| "help".to_owned());
    if command == "help"
        || std::env::args()
            .take(3)
            .any(|arg| arg == "--help" || arg == "-h")
    {
        print!("{USAGE}");
        return ExitCode::SUCCESS;
    }
    match package_for(&command) {
        Some(package) => run_tool(package),
        None => harness::dispatch(SUBCOMMANDS),
    }
}

/// Returns the package that implements a command, unless it is this one.
fn package_for(command: &str) -> Option<&'static str> {
    Some(match command {
        "bench" => "fluxlint-bench",
        "conformance" | "envsubst-wild" | "render-oracle" => "fluxlint-conformance",
        "corpus" | "defects" | "faults" | "sources" => "fluxlint-corpus",
        "diff-flux" | "diff-helm" | "diff-kustomize" | "diff-release" | "diff-template"
        | "diff-yaml" | "fuzz-seeds" | "oracle" => "fluxlint-differential",
        "diff-apiserver" | "diff-deletions" | "diff-pods" => "fluxlint-dryrun",
        "simulate" => "fluxlint-simulator",
        _ => return None,
    })
}

/// Builds a tool and runs it with the arguments and working directory of this process.
fn run_tool(package: &str) -> ExitCode {
    // Some benchmarks measure the libraries in their own process.
    let default = match package {
        "fluxlint-bench" => cargo::PUBLISHED_PROFILE,
        _ => "release",
    };
    let profile = std::env::var("XTASK_PROFILE").unwrap_or_else(|_| default.to_owned());

    let status = cargo::command()
        .args([
            "run",
            "--profile",
            &profile,
            "--package",
            package,
            "--manifest-path",
        ])
        .arg(paths::root().join("Cargo.toml"))
        .arg("--")
        .args(std::env::args_os().skip(1))
        .status();
    match status {
        Ok(status) if status.success() => ExitCode::SUCCESS,
        Ok(_) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("error: cannot run cargo: {error}");
            ExitCode::FAILURE
        }
    }
}

fn write_kubeapi(args: Args) -> Result<(), String> {
    let modules: Vec<PathBuf> = args.rest()?.iter().map(PathBuf::from).collect();
    let table = kubeapi::table(&modules)?;
    let path = paths::root().join("crates/kubeapi/data/kinds.tsv");
    std::fs::write(&path, table).map_err(|e| format!("{}: {e}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_documented_command_is_dispatched() {
        let commands: Vec<&str> = USAGE
            .lines()
            .filter_map(|line| line.strip_prefix("  ")?.split(' ').next())
            .filter(|word| word.starts_with(char::is_lowercase))
            .collect();
        assert!(SUBCOMMANDS.iter().all(|(name, _)| commands.contains(name)));
        for command in commands {
            let is_local = SUBCOMMANDS.iter().any(|(name, _)| *name == command);
            assert_ne!(is_local, package_for(command).is_some(), "{command}");
        }
    }

    #[test]
    fn every_product_crate_includes_the_license() {
        for entry in std::fs::read_dir(paths::root().join("crates")).unwrap() {
            let directory = entry.unwrap().path();
            assert!(
                !directory.join("Cargo.toml").exists() || directory.join("LICENSE").exists(),
                "run `ln -s ../../LICENSE {}`",
                directory.display()
            );
        }
    }
}
