//! The parsers of Go's standard library. The first line is a pattern or layout for the rest.
#![no_main]

use gostd::{path, regexp, strconv, time};
use libfuzzer_sys::fuzz_target;

fuzz_target!(|input: &str| {
    let (pattern, text) = input.split_once('\n').unwrap_or((input, input));
    let bytes = text.as_bytes();
    path::Glob::new(pattern).matches(text);
    if let Ok(regexp) = regexp::Regexp::new(pattern) {
        regexp.replace_all(bytes, pattern.as_bytes());
    }
    if let Ok(time) = time::Time::parse(pattern.as_bytes(), bytes) {
        time.format(pattern.as_bytes());
    }
    if let Ok(nanos) = time::parse_duration(text) {
        time::format_duration(nanos);
    }
    if let Ok(url) = gourl::Url::parse(bytes) {
        url.text();
    }
    strconv::parse_int(bytes, 0);
    strconv::parse_float(bytes);
    strconv::unquote(bytes);
    let quoted = strconv::quote(bytes);
    assert_eq!(strconv::unquote(quoted.as_bytes()).as_deref(), Some(bytes));
});
