//! Checks that each top-level module only depends on lower layers.

use std::fs;
use std::path::{Path, PathBuf};

/// The top-level modules, from the highest layer to the lowest.
const LAYERS: &[&str] = &[
    "compat",
    "walk",
    "ignored_input",
    // Discovery and source resolution.
    "content",
    "entrypoint",
    "extract",
    "provisioning",
    "workspace",
    "files",
    "submodules",
    "evidence",
    "unreached",
    "build_inputs",
    "helmfile",
    // Rendering.
    "cache",
    "resource_set",
    "compose",
    "build",
    "chart",
    "source",
    "artifact_generator",
    "controllers",
    "instance",
    "values",
    "apis",
    "sops",
    "generate",
    "substitute",
    "envsubst",
    "ignore",
    // Settings, interfaces and basic types.
    "settings",
    "engine",
    "mirror",
    "version_range",
    "flux_version",
    "layout",
    "script",
    "spec",
    "in_cluster",
    "usage",
    "memo",
    "lib",
];

fn files(dir: &Path, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(dir).unwrap() {
        let path = entry.unwrap().path();
        match path.is_dir() {
            true => files(&path, found),
            false => found.push(path),
        }
    }
}

fn rank(module: &str) -> Option<usize> {
    LAYERS.iter().position(|known| *known == module)
}

/// Returns the first path segment after each `crate::`, expanding braces. Test modules are
/// exempt.
fn imported_modules(text: &str) -> Vec<&str> {
    let code = text.split("#[cfg(test)]").next().unwrap();
    let mut names = Vec::new();
    for after in code.split("crate::").skip(1) {
        let listed = match after.strip_prefix('{') {
            Some(list) => list.split('}').next().unwrap(),
            None => after
                .split(|c: char| !c.is_alphanumeric() && c != '_')
                .next()
                .unwrap(),
        };
        names.extend(
            listed
                .split(',')
                .map(|name| name.split("::").next().unwrap().trim()),
        );
    }
    names
}

#[test]
fn modules_only_import_lower_layers() {
    let src = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let mut all = Vec::new();
    files(&src, &mut all);
    assert!(all.len() > 50, "{} files", all.len());
    let mut violations = Vec::new();
    for file in &all {
        let relative = file.strip_prefix(&src).unwrap();
        let module = relative.iter().next().unwrap().to_str().unwrap();
        let module = module.trim_end_matches(".rs");
        let layer = rank(module).unwrap_or_else(|| panic!("{module} is missing from LAYERS"));
        if module == "lib" || relative.ends_with("tests.rs") {
            continue;
        }
        for name in imported_modules(&fs::read_to_string(file).unwrap()) {
            // Re-exports at the crate root have no layer.
            if rank(name).is_some_and(|other| other < layer) {
                violations.push(format!("{} uses {name}", relative.display()));
            }
        }
    }
    assert!(violations.is_empty(), "{violations:#?}");
}
