//! The flags that check a repository as a part of a fleet.

use std::path::PathBuf;

use clap::Args;
use config::RepoSource;

#[derive(Args)]
pub struct FleetArgs {
    /// A checkout of the fleet that deploys this repository. Its clusters are checked with these
    /// files in place of each source, chart and remote base that is this repository.
    ///
    /// Only the fleet's configuration applies. ENTRYPOINT and --config refer to the fleet.
    #[arg(long, value_name = "DIR", conflicts_with_all = ["fix", "watch", "shard"])]
    pub fleet: Option<PathBuf>,

    /// A source of the fleet that is this repository, or is built from its directory DIR: `name`,
    /// `namespace/name`, `Kind/namespace/name` or a URL. For one chart of a Helm repository, append
    /// `/CHART` to the URL. Can be repeated.
    ///
    /// Sources are also found by the Git remotes and by commands that push artifacts. Without this
    /// flag, a chart is found if its address has the owner and the name of a Git remote.
    #[arg(long, value_name = "SOURCE[=DIR]", requires = "fleet", value_parser = source)]
    pub fleet_source: Vec<(RepoSource, String)>,
}

fn source(text: &str) -> Result<(RepoSource, String), String> {
    let (source, directory) = text.split_once('=').unwrap_or((text, ""));
    match vfs::normalize(directory) {
        Ok(normal) if !directory.starts_with('/') => Ok((source.parse()?, normal.into())),
        _ => Err(format!(
            "`{directory}` is not a relative path inside the repository"
        )),
    }
}
