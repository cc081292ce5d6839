//! Splits arbitrary text into literals and expressions, which must reassemble to that text.
#![no_main]

use libfuzzer_sys::fuzz_target;
use package::interpolation::{Part, parse};

fuzz_target!(|text: &str| {
    let Some(parts) = parse(text) else { return };
    let mut printed = String::new();
    for part in parts {
        match part {
            Part::Literal(literal) => printed += &literal.replace("${", "$${"),
            Part::Expression(source) => printed.extend(["${", source, "}"]),
        }
    }
    assert_eq!(printed, text);
});
