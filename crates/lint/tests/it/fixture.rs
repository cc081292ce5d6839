//! Renders an in-memory repository.

use std::collections::BTreeMap;

use config::{Config, FILE_NAME};
use engine::{Project, RenderOptions, Snapshot};
use vfs::{Memory, Tree};

/// The file that an example passes as `--cluster-state`. It is not part of the repository.
pub const CLUSTER_STATE: &str = "cluster-state.json";

/// Renders `cluster.yaml` if there is one, or else the entrypoint `clusters/main`.
pub fn render(files: &BTreeMap<String, String>) -> Snapshot {
    let files = files.iter().filter(|(path, _)| *path != CLUSTER_STATE);
    let files = files.map(|(path, text)| (path, text.as_bytes()));
    let tree = Tree::new(Memory::new(files).expect("valid paths"));
    let mut project = Project::from_tree(tree).expect("a valid config");
    // An entrypoint in `RenderOptions` would make the snapshot partial and disable FL-G009.
    let defaults = Config::parse(
        FILE_NAME,
        "entrypoints: [clusters/main]",
        &Default::default(),
    );
    project.config_mut().entrypoints = defaults.expect("a valid config").entrypoints;
    let mut options = RenderOptions::default();
    if project.is_cluster_file("cluster.yaml") {
        options.entrypoints.push("cluster.yaml".into());
    }
    project.render(&options).expect("an entrypoint")
}
