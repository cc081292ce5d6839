//! Loads and resolves a cluster file, two packages and a file of imports, separated by `===` lines.
#![no_main]

use libfuzzer_sys::fuzz_target;
use vfs::{Memory, Tree};

const FILES: [&str; 4] = [
    "cluster.yaml",
    "packages/a/package.yaml",
    "packages/b/package.yaml",
    "imports.yaml",
];

fuzz_target!(|text: &str| {
    let contents = text.split("\n===\n").map(str::as_bytes);
    let tree = Tree::new(Memory::new(FILES.into_iter().zip(contents)).unwrap());
    let sources = yaml::SourceMap::new();
    let diagnostics = match packagespec::load(&tree, FILES[0], &sources) {
        Ok(cluster) => packagespec::resolve(&cluster).diagnostics,
        Err(diagnostics) => diagnostics,
    };
    for diagnostic in diagnostics {
        diagnostic.render(&sources);
    }
});
