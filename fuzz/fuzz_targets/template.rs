//! Parses arbitrary input as a template with Helm's function names, and formats any error.
#![no_main]

use std::collections::BTreeMap;

use helm::Compiled;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|text: &[u8]| {
    let _ = gotmpl::internal::inputs(&String::from_utf8_lossy(text));
    let sources = BTreeMap::from([("chart/templates/any.yaml".to_owned(), text.to_vec())]);
    if let Err(error) = Compiled::of_texts(&sources) {
        let _ = error.to_string();
    }
});
