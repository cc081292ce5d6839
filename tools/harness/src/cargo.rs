//! Runs Cargo from a tool that Cargo started.

use std::path::PathBuf;
use std::process::Command;

use crate::{paths, process};

/// Returns a `cargo` command without the variables that describe the running package. Some build
/// scripts track them, so inheriting them would cause rebuilds.
pub fn command() -> Command {
    let mut command = Command::new(env!("CARGO"));
    for (name, _) in std::env::vars_os() {
        let text = name.to_string_lossy();
        if text.starts_with("CARGO_PKG_") || text.starts_with("CARGO_MANIFEST_") {
            command.env_remove(&name);
        }
    }
    command
}

/// Builds `fluxlint` with the release profile and returns its path.
pub fn build_fluxlint() -> Result<PathBuf, String> {
    let args = ["build", "--quiet", "--release", "--package", "fluxlint"];
    process::output(command().current_dir(paths::root()).args(args))?;
    Ok(paths::target().join("release/fluxlint"))
}
