//! The flags of `fluxlint reconcile`.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

use super::RepoArgs;
use super::connection::ConnectionArgs;

#[derive(Args)]
pub struct ReconcileArgs {
    /// The file that `fluxlint verdict --output` wrote for this commit.
    #[arg(long, value_name = "FILE", required_unless_present = "rbac")]
    pub evidence: Option<PathBuf>,

    /// The cluster's entrypoint. Required if the evidence has several.
    #[arg(long, value_name = "DIR")]
    pub entrypoint: Option<String>,

    /// Print what would be triggered and declined, without connecting to a cluster.
    #[arg(long)]
    pub dry_run: bool,

    /// Print the required ClusterRole and exit. With --evidence, it has only the kinds in use.
    #[arg(long)]
    pub rbac: bool,

    /// The output format.
    #[arg(long, value_enum, default_value_t)]
    pub format: ReconcileFormat,

    /// Write the measured durations to a file that --observed accepts.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["dry_run", "rbac"])]
    pub save_observed: Option<PathBuf>,

    #[command(flatten)]
    pub connection: ConnectionArgs,

    #[command(flatten)]
    pub repo: RepoArgs,
}

#[derive(Clone, Copy, Default, ValueEnum)]
pub enum ReconcileFormat {
    #[default]
    Text,
    Json,
}
