//! The flags of `merge`.

use std::path::PathBuf;

use clap::Args;

use super::{FailOn, file};

/// Writes the JSON report of the whole run, and a summary to standard error. Missing, duplicate
/// and mismatched shards are refused.
///
/// Exit status: 0 success, 1 findings, 2 the command could not run.
#[derive(Args)]
pub struct MergeArgs {
    /// The reports of `check --shard I/N --format json`, one for each shard, in any order.
    #[arg(value_name = "FILE", required = true)]
    pub files: Vec<PathBuf>,

    /// Write the report to a file, atomically.
    #[arg(short, long, value_name = "FILE", value_parser = file::parser())]
    pub output: Option<PathBuf>,

    /// The lowest severity that causes exit status 1. The gates, baseline and base of the shards
    /// apply as in `check`.
    #[arg(long, value_enum, default_value_t)]
    pub fail_on: FailOn,
}
