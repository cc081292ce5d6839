//! Reads arbitrary input as a `go.mod` file, and searches it for Service addresses.
#![no_main]

use libfuzzer_sys::fuzz_target;

fuzz_target!(|text: &str| {
    model::GoModule::parse(text);
    for address in link::service_addresses(text) {
        assert!(text.contains(&format!("{}.{}.svc", address.name, address.namespace)));
    }
});
