//! Parses arbitrary input as `.fluxlint.yaml`.
#![no_main]

use libfuzzer_sys::fuzz_target;

fuzz_target!(|text: &str| {
    if let Err(error) = config::Config::parse(config::FILE_NAME, text, &yaml::SourceMap::new()) {
        let _ = error.to_string();
    }
});
