//! Checks that each module only depends on lower layers.

use std::fs;
use std::path::{Path, PathBuf};

/// The modules, from the highest layer to the lowest. `lib.rs` describes the directories, and the
/// modules of one directory stay together.
const LAYERS: &[&str] = &[
    "compat",
    "walk",
    "ignored_input",
    "content",
    "entrypoint",
    "extract",
    "workspace",
    "repository::provisioning",
    "repository::tenant_names",
    "repository::files",
    "repository::evidence",
    "repository::unreached",
    "repository::build_inputs",
    "repository::helmfile",
    "repository",
    "footprint",
    "cache",
    "resource_set",
    "release::compose",
    "release::chart",
    "release",
    "build",
    "build::sops",
    "build::generate",
    "build::substitute",
    "objects::source",
    "objects::artifact_generator",
    "objects::installers",
    "objects::instance",
    "objects::controllers",
    "objects::values",
    "objects::clones",
    "objects::apis",
    "objects::flux_version",
    "objects::spec",
    "objects",
    "inputs::settings",
    "inputs::engine",
    "inputs::mirror",
    "inputs",
    "envsubst",
    "ignore",
    "heuristics",
    "support",
    "lib",
];

fn files(dir: &Path, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(dir).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            files(&path, found);
        } else {
            found.push(path);
        }
    }
}

/// Returns the position in [`LAYERS`] of the innermost module that contains a path.
fn rank(path: &str) -> Option<usize> {
    match LAYERS.iter().position(|layer| *layer == path) {
        Some(position) => Some(position),
        None => rank(path.rsplit_once("::")?.0),
    }
}

/// Returns the path after each `crate::`, expanding braces. Test modules are exempt.
fn imported_paths(text: &str) -> Vec<String> {
    let code = text.split("#[cfg(test)]").next().unwrap();
    let is_in_path = |c: char| c.is_alphanumeric() || c == '_' || c == ':';

    let mut paths = Vec::new();
    for after in code.split("crate::").skip(1) {
        let (path, rest) = after.split_at(after.find(|c| !is_in_path(c)).unwrap());
        match rest.strip_prefix('{') {
            Some(list) => {
                let items = list.split('}').next().unwrap().split(',');
                paths.extend(items.map(|item| format!("{path}{}", item.trim())));
            }
            None => paths.push(path.into()),
        }
    }
    paths
}

#[test]
fn modules_only_import_lower_layers() {
    let src = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let mut all = Vec::new();
    files(&src, &mut all);
    assert!(all.len() > 50, "{} files", all.len());

    let mut violations = Vec::new();
    for file in &all {
        let relative = file.strip_prefix(&src).unwrap().with_extension("");
        let segments: Vec<_> = relative.iter().map(|name| name.to_str().unwrap()).collect();
        let module = segments.join("::");
        let layer = rank(&module).unwrap_or_else(|| panic!("{module} is missing from LAYERS"));
        if module == "lib" || module.ends_with("::tests") {
            continue;
        }

        for path in imported_paths(&fs::read_to_string(file).unwrap()) {
            // Re-exports at the crate root have no layer.
            if rank(&path).is_some_and(|other| other < layer) {
                violations.push(format!("{module} uses {path}"));
            }
        }
    }
    assert!(violations.is_empty(), "{violations:#?}");
}
