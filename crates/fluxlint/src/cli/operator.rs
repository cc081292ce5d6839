//! The flags of `fluxlint operator`.

use std::net::SocketAddr;
use std::time::Duration;

use clap::{Args, Subcommand};
use cluster::operator::DEFAULT_NAMESPACE;

use super::build::namespace;
use super::connection::{ConnectionArgs, duration, per_object};

#[derive(Args)]
#[command(args_conflicts_with_subcommands = true)]
#[command(mut_arg("timeout", |arg| per_object(arg).default_value("5m").help("The time that each object has to become ready")))]
pub struct OperatorArgs {
    #[command(subcommand)]
    pub command: Option<OperatorCommand>,

    /// The namespace of the Lease for leader election. Activations can be in any namespace.
    #[arg(long, default_value = DEFAULT_NAMESPACE, value_parser = namespace)]
    pub namespace: String,

    /// The time between checks for drift.
    #[arg(long, value_name = "DURATION", default_value = "1m", value_parser = duration)]
    pub interval: Duration,

    /// The address that serves /healthz, /readyz and /metrics.
    #[arg(long, value_name = "IP:PORT", default_value = "127.0.0.1:8080")]
    pub listen: SocketAddr,

    #[command(flatten)]
    pub connection: ConnectionArgs,
}

#[derive(Subcommand)]
pub enum OperatorCommand {
    /// Install or upgrade the operator, with its CRDs, permissions and admission policy.
    Install(InstallArgs),
}

#[derive(Args)]
pub struct InstallArgs {
    /// An image whose entrypoint is fluxlint.
    #[arg(long, value_parser = image)]
    pub image: String,

    /// The operator's namespace. Only cluster administrators should have access to it.
    #[arg(long, default_value = DEFAULT_NAMESPACE, value_parser = namespace)]
    pub namespace: String,

    /// Print the manifests, without connecting to a cluster.
    #[arg(long)]
    pub dry_run: bool,

    #[command(flatten)]
    pub connection: ConnectionArgs,
}

fn image(text: &str) -> Result<String, &'static str> {
    let is_valid = |c: char| c.is_ascii_alphanumeric() || "._-/:@[]".contains(c);
    (!text.is_empty() && text.chars().all(is_valid))
        .then(|| text.into())
        .ok_or("expected an image reference: REGISTRY/NAME:TAG")
}
