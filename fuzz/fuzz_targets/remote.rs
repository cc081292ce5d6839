//! Parses arbitrary input as a URL, as response headers and as the files of remote sources.
#![no_main]

use libfuzzer_sys::fuzz_target;
use source::http::Reply;
use source::url::{Url, redacted};

fuzz_target!(|text: &str| {
    source::internal::run_parsers(text);
    redacted(text);
    if let Ok(url) = Url::parse(text) {
        url.below(text).bare();
    }
    let origin = Url::parse("https://example.org/v2/tags").unwrap();
    let reply = Reply {
        status: 200,
        headers: vec![("link".into(), text.into())],
        body: Vec::new(),
        url: origin.clone(),
    };
    // The next request carries the credentials.
    if let Ok(Some(next)) = source::internal::next_page(&reply, &origin) {
        assert!(next.same_server(&origin));
    }
});
