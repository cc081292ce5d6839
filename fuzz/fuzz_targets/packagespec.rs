//! Loads and resolves a cluster file, two packages, a file of imports and two bases, separated by
//! `===` lines. Every remote source has the same files.
#![no_main]

use libfuzzer_sys::fuzz_target;
use vfs::{Memory, Tree};

const FILES: [&str; 6] = [
    "cluster.yaml",
    "packages/a/package.yaml",
    "packages/b/package.yaml",
    "imports.yaml",
    "base.yaml",
    "packages/base.yaml",
];

fuzz_target!(|text: &str| {
    let contents = text.split("\n===\n").map(str::as_bytes);
    let tree = Tree::new(Memory::new(FILES.into_iter().zip(contents)).unwrap());
    let sources = yaml::SourceMap::new();
    packagespec::internal::lifecycle(&tree, FILES[0]);
    let loaded = packagespec::internal::load_with(&tree, FILES[0], &sources, &|source| {
        Ok((source.reference.into(), tree.clone()))
    });
    let diagnostics = match loaded {
        Ok(loaded) => packagespec::resolve(&loaded.cluster).diagnostics,
        Err(diagnostics) => diagnostics,
    };
    for diagnostic in diagnostics {
        diagnostic.render(&sources);
    }
});
