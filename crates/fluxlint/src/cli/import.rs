//! The flags of `import`.

use std::path::PathBuf;

use clap::Args;

use super::RepoArgs;
use super::build::namespace as label;

#[derive(Args)]
pub struct ImportArgs {
    /// A file or directory with manifests, a kustomization or a HelmRelease.
    pub path: PathBuf,

    /// The name of the package and its instance. Default: derived from PATH.
    #[arg(long, value_parser = label)]
    pub name: Option<String>,

    /// The namespace of the instance, and of objects without one. Default: that of the objects.
    #[arg(short, long, value_parser = label)]
    pub namespace: Option<String>,

    /// The directory of the new package.yaml. Default: packages/NAME.
    #[arg(short, long, value_name = "DIR")]
    pub output: Option<PathBuf>,

    /// The cluster whose variables and patches apply, if several use PATH.
    #[arg(long, value_name = "DIR")]
    pub entrypoint: Option<String>,

    /// Turn each `${NAME}` into config, although no Flux Kustomization substitutes it.
    #[arg(long, conflicts_with = "entrypoint")]
    pub substitute: bool,

    /// Write the package even if it renders other objects than its source.
    #[arg(long)]
    pub allow_differences: bool,

    /// Replace an existing package.yaml.
    #[arg(long)]
    pub force: bool,

    #[command(flatten)]
    pub repo: RepoArgs,
}
