//! Parses arbitrary input as `.fluxlint.yaml`, as a contract and as an image reference.
#![no_main]

use config::internal;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|text: &str| {
    let _ = config::contract::Contract::parse("contract", text.as_bytes(), &yaml::SourceMap::new());
    let _ = model::ImageRef::parse(text);
    if let Err(error) = load(text) {
        let _ = error.to_string();
    }
});

fn load(text: &str) -> Result<(), config::Error> {
    let sources = yaml::SourceMap::new();
    let (mut config, extensions) =
        config::Config::parse_with_extensions(config::FILE_NAME, text, &sources)?;
    internal::notices(&config, &extensions);
    internal::entrypoint_configs(&config, &extensions, |path| Some(path.to_owned()));
    let known = [
        ("FL-V009", "unknown-field", None),
        ("FL-N001", "policy-gap", Some(config::Level::Warning)),
    ]
    .map(|(id, name, opt_in)| internal::KnownRule { id, name, opt_in });
    internal::resolve_rules(&mut config, &extensions, &known)
}
