//! Parses arbitrary input as a catalog file, and applies its entries to the file's own document.
#![no_main]

use catalog::internal::Catalog;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|text: &str| {
    let documents = yaml::parse(text, yaml::FileId(0), &yaml::Limits::MANIFEST).unwrap_or_default();
    let parsed = Catalog::parse([("fuzz.yaml", text)], &yaml::SourceMap::new());
    if let (Ok(catalog), Some(node)) = (parsed, documents.first()) {
        let object = catalog::Resource {
            group: "example.org",
            kind: "Example",
            namespace: "default",
            name: "one",
            node,
        };
        catalog.creates(object);
        catalog.keys(object);
        catalog.links(object, &|_, _| false);
        catalog.suggested(object, node, &|_, _| false);
    }
});
