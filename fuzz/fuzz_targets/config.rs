//! Parses arbitrary input as `.fluxlint.yaml`, a contract, an image reference, and a cluster's
//! export and record.
#![no_main]

use config::internal::{Configuration, KnownRule};
use libfuzzer_sys::fuzz_target;

fuzz_target!(|text: &str| {
    let _ = config::contract::Contract::parse("contract", text.as_bytes(), &yaml::SourceMap::new());
    let _ = model::ImageRef::parse(text);
    let _ = externals::internal::Export::new(true).add("export", text.as_bytes());
    if let Ok(record) = config::internal::Record::parse("record", text, &yaml::SourceMap::new()) {
        let _ = record.to_string();
        for crd in record.crds.values() {
            let _ = crd.manifest();
        }
    }
    if let Err(error) = load(text) {
        let _ = error.to_string();
    }
});

fn load(text: &str) -> Result<(), config::Error> {
    let sources = yaml::SourceMap::new();
    let mut config = Configuration::parse(config::FILE_NAME, text, &sources)?;
    config.notices();
    config.by_entrypoint(|path| Some(path.to_owned()));

    let known = [
        ("FL-V009", "unknown-field", None),
        ("FL-N001", "policy-gap", Some(config::Level::Warning)),
    ]
    .map(|(id, name, opt_in)| KnownRule { id, name, opt_in });
    config.resolve_rules(&known)
}
