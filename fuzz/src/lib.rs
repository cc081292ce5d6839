//! Helpers shared by the fuzz targets.

use helm::chart::File;
use vfs::{Memory, Tree};

/// Splits input into files at `=== path` lines. Text before the first such line goes into the
/// file `first`.
fn files(text: &str, first: &str) -> Vec<(String, String)> {
    let mut files: Vec<(String, String)> = Vec::new();
    for line in text.split_inclusive('\n') {
        match (line.strip_prefix("=== "), files.last_mut()) {
            (Some(path), _) => files.push((path.trim().to_owned(), String::new())),
            (None, Some((_, content))) => content.push_str(line),
            (None, None) => files.push((first.to_owned(), line.to_owned())),
        }
    }
    files
}

/// Splits input into a tree. Returns `None` if a path is invalid.
pub fn tree(text: &str) -> Option<Tree> {
    let files = files(text, "kustomization.yaml").into_iter();
    let files = files.map(|(path, content)| (path, content.into_bytes()));
    Memory::new(files).ok().map(Tree::new)
}

/// Splits input into chart files. `Chart.yaml` is optional.
pub fn chart(text: &str) -> Vec<File> {
    let mut files = files(text, "templates/first.yaml");
    if !files.iter().any(|(name, _)| name == "Chart.yaml") {
        let bare = "apiVersion: v2\nname: chart\nversion: 1.0.0\n";
        files.push(("Chart.yaml".to_owned(), bare.to_owned()));
    }
    let file = |(name, text): (String, String)| File {
        name,
        data: text.into_bytes(),
    };
    files.into_iter().map(file).collect()
}

/// Returns tight template limits.
pub fn template_limits() -> gotmpl::Limits {
    gotmpl::Limits {
        steps: 100_000,
        bytes: 4 << 20,
        depth: 1000,
        nesting: 100,
        ..gotmpl::Limits::default()
    }
}

/// Returns tight YAML limits. Growth beyond them is a bug.
pub fn limits() -> yaml::Limits {
    yaml::Limits {
        bytes: 1 << 20,
        depth: 200,
        nodes: 200_000,
    }
}
