//! Reads arbitrary input as a `go.mod` file, as an alert's query, as upgrade notes and as two tags, and searches it for addresses, ports and paths.
#![no_main]

use libfuzzer_sys::fuzz_target;

fuzz_target!(|text: &str| {
    model::GoModule::parse(text);
    lint::internal::accepting_dialects(text);
    let range = engine::internal::VersionRange {
        from: &[1, 0, 0],
        to: &[9, 9, 9],
    };
    engine::internal::upgrade_notes("UPGRADE.md", text, range);
    if let Some((old, new)) = text.split_once('|') {
        lint::internal::Size::between(old, new);
        engine::internal::replaced_versions(old, new);
    }
    lint::internal::count_mentions(text);
    for address in link::service_addresses(text) {
        assert!(text.contains(&format!("{}.{}.svc", address.name, address.namespace)));
    }
});
