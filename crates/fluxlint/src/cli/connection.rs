//! The flags of commands that use a cluster.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Arg, Args};
use cluster::ConnectOptions;

#[derive(Args)]
pub struct ConnectionArgs {
    /// The kubeconfig. Default: KUBECONFIG, ~/.kube/config, then in-cluster credentials.
    #[arg(long, value_name = "FILE")]
    pub kubeconfig: Option<PathBuf>,

    /// The kubeconfig context. Default: the current one.
    #[arg(long, value_name = "NAME")]
    pub context: Option<String>,

    /// The time limit of the whole run.
    #[arg(long, value_name = "DURATION", default_value = "10m", value_parser = duration)]
    pub timeout: Duration,
}

impl ConnectionArgs {
    /// Converts the flags to options.
    pub fn options(&self) -> ConnectOptions {
        let mut options = ConnectOptions::default();
        options.kubeconfig = self.kubeconfig.clone();
        options.context = self.context.clone();
        options
    }
}

/// Renames `--timeout` where it does not limit the whole run. The released name keeps working.
pub(super) fn per_object(timeout: Arg) -> Arg {
    timeout.long("object-timeout").alias("timeout")
}

pub(super) fn duration(text: &str) -> Result<Duration, &'static str> {
    let nanos = model::duration(text).filter(|nanos| *nanos > 0);
    nanos
        .map(Duration::from_nanos)
        .ok_or("expected a positive duration, such as 90s or 5m")
}
