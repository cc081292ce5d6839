//! Parses arbitrary input as `.fluxlint.yaml`, as a contract and as an image reference.
#![no_main]

use libfuzzer_sys::fuzz_target;

fuzz_target!(|text: &str| {
    let _ = config::contract::Contract::parse("contract", text.as_bytes(), &yaml::SourceMap::new());
    let _ = model::ImageRef::parse(text);
    if let Err(error) = config::Config::parse(config::FILE_NAME, text, &yaml::SourceMap::new()) {
        let _ = error.to_string();
    }
});
