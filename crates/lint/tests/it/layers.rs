//! The modules of the crate import in one direction, as the map in `lib.rs` describes.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

/// The rows of the map, from the lowest. The longest match decides.
const LAYERS: &[&[&str]] = &[
    &["message", "phrases", "words"],
    &["finding", "compat"],
    &["query"],
    &["framework"],
    &["advice"],
    &["checks"],
    &["rules"],
    &["run", "redact"],
    &["lib", "internal", "compat::renamed"],
];

/// Any module may look up a rule. The compiler keeps the rules themselves private to the registry.
const REGISTRY: &str = "rules";

fn is_within(path: &str, module: &str) -> bool {
    path.strip_prefix(module)
        .is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
}

/// Returns the layer of a path such as `query::storage`.
fn layer(path: &str) -> usize {
    let mut matches = Vec::new();
    for (layer, modules) in LAYERS.iter().enumerate() {
        let containing = modules.iter().filter(|module| is_within(path, module));
        matches.extend(containing.map(|module| (module.len(), layer)));
    }

    match matches.into_iter().max() {
        Some((_, layer)) => layer,
        None => panic!("add `{path}` to LAYERS and to the map in lib.rs"),
    }
}

/// Returns the paths that follow each `prefix` outside comments, with groups in braces expanded.
fn paths_after(prefix: &str, source: &str) -> Vec<String> {
    let code: String = source
        .lines()
        .filter(|line| !line.trim_start().starts_with("//"))
        .collect();

    let mut paths = Vec::new();
    for rest in code.split(prefix).skip(1) {
        let is_in_path = |c: char| c.is_alphanumeric() || c == '_' || c == ':';
        let (path, rest) = rest.split_at(rest.find(|c| !is_in_path(c)).unwrap());
        let Some(group) = rest.strip_prefix('{') else {
            paths.push(path.to_owned());
            continue;
        };

        let (group, _) = group.split_once('}').unwrap();
        let names = group
            .split(',')
            .filter_map(|it| it.split_whitespace().next());
        paths.extend(names.map(|name| format!("{path}{name}")));
    }
    paths
}

fn files_below(directory: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for entry in fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            files.extend(files_below(&path));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            files.push(path);
        }
    }
    files
}

#[test]
fn no_module_imports_from_a_higher_layer() {
    let sources = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");

    // `crate::Sink` belongs to the layer from which `lib.rs` imports it.
    let root = fs::read_to_string(sources.join("lib.rs")).unwrap();
    let reexports: BTreeMap<String, String> = paths_after("use ", &root)
        .into_iter()
        .map(|path| (path.rsplit("::").next().unwrap().to_owned(), path))
        .collect();

    let mut checked = 0;
    let mut upward = Vec::new();
    for file in files_below(&sources) {
        let relative = file.strip_prefix(&sources).unwrap().with_extension("");
        let segments: Vec<_> = relative.iter().map(|it| it.to_string_lossy()).collect();
        let module = segments.join("::");

        for path in paths_after("crate::", &fs::read_to_string(&file).unwrap()) {
            let first = path.split("::").next().unwrap();
            let target = reexports.get(first).unwrap_or(&path);
            if is_within(target, REGISTRY) || is_within(target, "link") {
                continue;
            }

            checked += 1;
            if layer(target) > layer(&module) {
                upward.push(format!("{module} imports {target}"));
            }
        }
    }

    assert!(checked > 500, "only {checked} imports");
    assert!(upward.is_empty(), "{}", upward.join("\n"));
}
