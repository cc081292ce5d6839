//! Keeps the dependencies between this crate's modules one-way.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use link::Linked;

const LAYERS: [&str; 3] = ["types", "build", "query"];

// Callers store the graph next to its inputs and move it between threads.
const _: for<'a> fn(&'a (), Linked<'static>) -> Linked<'a> = |_, covariant| covariant;
const _: fn(Linked<'static>) -> Box<dyn Send + Sync> = |linked| Box::new(linked);

/// Returns the code of each module in a layer by module path, without comments and tests.
fn modules(layer: &str) -> BTreeMap<String, String> {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("src")
        .join(layer);
    let mut modules = BTreeMap::new();
    for entry in fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        let source = fs::read_to_string(&path).unwrap();
        let code = source
            .lines()
            .take_while(|line| *line != "#[cfg(test)]")
            .filter(|line| !line.trim().starts_with("//"));
        let name = path.file_stem().unwrap().display();
        modules.insert(format!("{layer}::{name}"), code.collect());
    }
    modules
}

/// Returns the identifier after each occurrence of `prefix`.
fn identifiers_after<'a>(code: &'a str, prefix: &'a str) -> impl Iterator<Item = &'a str> {
    code.split(prefix).skip(1).filter_map(|rest| {
        rest.split(|c: char| !c.is_alphanumeric() && c != '_')
            .next()
    })
}

#[test]
fn layers_import_only_earlier_layers() {
    for (index, layer) in LAYERS.iter().enumerate() {
        for (module, code) in modules(layer) {
            assert!(
                !code.contains("super::"),
                "{module} must use `crate::` paths"
            );
            for used in identifiers_after(&code, "crate::") {
                assert!(
                    LAYERS[..=index].contains(&used),
                    "{module} uses `crate::{used}`"
                );
            }
        }
    }
}

/// Methods of `Linked` need no import, so they are checked by name.
#[test]
fn construction_calls_no_query() {
    let queries: String = modules("query").into_values().collect();
    let methods: Vec<_> = identifiers_after(&queries, "pub fn ")
        .chain(identifiers_after(&queries, "pub(crate) fn "))
        .collect();
    assert!(methods.contains(&"timing"));
    for (module, code) in modules("build") {
        let code = code.replace(' ', "");
        for method in &methods {
            for call in [format!("self.{method}("), format!("linked.{method}(")] {
                assert!(!code.contains(&call), "{module} calls the query `{method}`");
            }
        }
    }
}

#[test]
fn imports_have_no_cycle() {
    let mut remaining: BTreeMap<_, _> = LAYERS.into_iter().flat_map(modules).collect();
    while !remaining.is_empty() {
        let names: Vec<String> = remaining.keys().cloned().collect();
        remaining.retain(|_, code| {
            names.iter().any(|name| {
                code.contains(&format!("{name}::")) || code.contains(&format!("{name};"))
            })
        });
        assert!(
            remaining.len() < names.len(),
            "import cycle among {names:?}"
        );
    }
}
