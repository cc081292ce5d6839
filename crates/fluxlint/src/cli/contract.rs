//! Flags of `fluxlint contract`.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use config::contract::Contract;

use super::NetworkArgs;

/// Exit status: 0 success, 1 the image has no contract, 2 the command could not run.
#[derive(Args)]
pub struct ContractArgs {
    #[command(subcommand)]
    pub command: ContractCommand,
}

#[derive(Subcommand)]
pub enum ContractCommand {
    /// Validate a contract and attach it to an image, with the credentials of `docker login`.
    ///
    /// The contract is an OCI referrer of type `application/vnd.fluxlint.contract.v1+yaml`, so the
    /// image's digest does not change. The newest one applies. In a registry without the referrers
    /// API, it is listed in the index with the tag `sha256-<digest>`. Other entries of that index are
    /// kept, but updating it is not atomic: do not attach several artifacts at the same time.
    #[command(mut_arg("allow_program", |arg| arg.hide(true)))]
    Push {
        /// The image, with a tag or digest.
        image: String,

        /// The contract.
        #[arg(short, long, value_name = "FILE", default_value = Contract::FILE_NAMES[0])]
        file: PathBuf,

        #[command(flatten)]
        network: NetworkArgs,
    },
    /// Print the newest contract of an image.
    #[command(mut_arg("allow_program", |arg| arg.hide(true)))]
    Pull {
        /// The image, with a tag or digest.
        image: String,

        /// Write to a file instead of standard output.
        #[arg(short, long, value_name = "FILE")]
        output: Option<PathBuf>,

        #[command(flatten)]
        network: NetworkArgs,
    },
    /// Print the JSON Schema of `fluxlint-contract.yaml`.
    Schema,
}
