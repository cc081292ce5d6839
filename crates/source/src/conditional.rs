//! Conditional HTTP requests with `ETag` and `Last-Modified`.

use crate::cache::{Facts, Record};
use crate::http::Reply;

/// Each validator's response header (also its metadata key) and request header.
const HEADERS: [(&str, &str); 2] = [
    ("etag", "if-none-match"),
    ("last-modified", "if-modified-since"),
];

/// Returns the conditional request headers for a cached record.
pub(crate) fn request_headers(known: Option<&Record>) -> Vec<(&'static str, &str)> {
    let facts = known.map(|record| &record.facts);
    let headers = HEADERS.iter().filter_map(|(fact, header)| {
        let value = facts?.get(*fact)?;
        Some((*header, value.as_str()))
    });
    headers.collect()
}

/// Extracts the validators to cache from a response.
pub(crate) fn facts(reply: &Reply) -> Facts {
    let validators = HEADERS.iter().filter_map(|(fact, _)| {
        let value = reply.header(fact)?;
        // The value is later sent back verbatim.
        let is_plain = value.len() <= 512 && value.bytes().all(|byte| (32..127).contains(&byte));
        is_plain.then(|| ((*fact).to_owned(), value.to_owned()))
    });
    validators.collect()
}

/// Whether a response is a 304 to a conditional request.
pub(crate) fn is_not_modified(reply: &Reply, known: Option<&Record>) -> bool {
    reply.status == 304 && !request_headers(known).is_empty()
}
