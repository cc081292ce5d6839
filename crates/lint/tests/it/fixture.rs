//! Renders an in-memory repository.

use std::collections::BTreeMap;

use config::Config;
use flux::Settings;
use vfs::{Memory, Tree};
use yaml::Sources;

/// The file that an example passes as `--cluster-state`. It is not part of the repository.
pub const CLUSTER_STATE: &str = "cluster-state.json";

/// Renders the entrypoint `clusters/main`.
pub fn render(files: &BTreeMap<String, String>) -> (Config, model::Repository) {
    let source_map = Sources::new();
    let config = match files.get(config::FILE_NAME) {
        Some(text) => Config::parse(config::FILE_NAME, text, &source_map).expect("a valid config"),
        None => Config::default(),
    };
    let files = files.iter().filter(|(path, _)| *path != CLUSTER_STATE);
    let files = files.map(|(path, text)| (path, text.as_bytes()));
    let tree = Tree::new(Memory::new(files).expect("valid paths"));
    let mut settings = Settings::from_config(&config);
    settings.entrypoints = vec!["clusters/main".into()];
    (config, flux::render(tree, source_map, &settings, &|_| {}))
}
