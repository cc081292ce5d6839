//! The flags of `why`.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

use super::{RepoArgs, file};

#[derive(Args)]
pub struct WhyArgs {
    /// An object, such as `Deployment/shop/web` or `deploy/web`, or a line, such as
    /// `apps/shop/values.yaml:12`.
    #[arg(value_name = "OBJECT|FILE:LINE")]
    pub subject: String,

    /// The field of the object, such as `spec.template.spec.containers[name=web].image`. Default:
    /// list the files that make up the object.
    pub field: Option<String>,

    /// Look only at this entrypoint. Can be repeated.
    #[arg(long = "entrypoint", value_name = "DIR")]
    pub entrypoints: Vec<String>,

    /// The output format.
    #[arg(long, value_enum, default_value_t)]
    pub format: WhyFormat,

    /// Write the result to a file.
    #[arg(short, long, value_name = "FILE", value_parser = file::parser())]
    pub output: Option<PathBuf>,

    #[command(flatten)]
    pub repo: RepoArgs,
}

#[derive(Clone, Copy, Default, ValueEnum)]
pub enum WhyFormat {
    /// Human-readable text.
    #[default]
    Text,
    /// JSON, with nothing left out.
    Json,
}
