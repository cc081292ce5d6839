//! Finds the placeholders for generated values in arbitrary text, which must otherwise stay intact.
#![no_main]

use libfuzzer_sys::fuzz_target;
use sealed::internal::generated::{capture, substitute};

fuzz_target!(|texts: (&str, &str)| {
    let (pattern, text) = texts;
    assert_eq!(substitute(pattern, &mut |it| Some(it.text())), pattern);
    if let Some(values) = capture(pattern, text) {
        assert!(values.iter().all(|(_, value)| !value.is_empty()));
    }
});
