//! `cargo xtask bench`: benchmarks against established programs and libraries.

mod base;
mod check;
mod cost;
mod deploy;
mod flate;
mod helm;
mod kustomize;
mod loops;
mod packages;
mod peers;
mod repositories;
mod sources;
mod watch;
mod working_copy;

use harness::args::Args;

fn main() -> std::process::ExitCode {
    harness::dispatch(&[("bench", command)])
}

/// Runs the benchmark that the first argument names, by default `check`.
fn command(mut args: Args) -> Result<(), String> {
    match args
        .word(&[
            "base",
            "check",
            "deploy",
            "helm",
            "kustomize",
            "packages",
            "sources",
        ])
        .as_deref()
    {
        Some("base") => base::command(args),
        Some("deploy") => deploy::command(args),
        Some("kustomize") => kustomize::command(args),
        Some("sources") => sources::command(args),
        Some("packages") => packages::command(args),
        Some("helm") => helm::command(args),
        _ => check::command(args),
    }
}
