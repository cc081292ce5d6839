//! HTTP responses, including deliberately broken ones.

use std::sync::Arc;
use std::time::Duration;

/// An HTTP response.
#[derive(Clone, Debug)]
pub struct Response {
    /// The status.
    pub status: u16,
    /// Headers other than `Content-Length`.
    pub headers: Vec<(String, String)>,
    /// The body.
    pub body: Body,
}

/// A response body.
#[derive(Clone, Debug)]
pub enum Body {
    /// A complete body.
    Whole(Arc<[u8]>),
    /// One byte per interval, indefinitely.
    Drip(Duration),
    /// An endless chunked stream of zeros.
    Endless,
    /// A body shorter than its `Content-Length`.
    Cut(Vec<u8>),
    /// No data after the headers.
    Silence,
    /// The connection is closed before the headers.
    Closed,
}

impl Response {
    /// Creates a response.
    pub fn new(status: u16, body: impl Into<Body>) -> Self {
        Response {
            status,
            headers: Vec::new(),
            body: body.into(),
        }
    }

    /// Creates a response with status 200.
    pub fn ok(body: impl Into<Body>) -> Self {
        Response::new(200, body)
    }

    /// Adds a header.
    pub fn with(mut self, name: &str, value: impl Into<String>) -> Self {
        self.headers.push((name.to_owned(), value.into()));
        self
    }

    /// Replaces the body.
    pub fn body(mut self, body: impl Into<Body>) -> Self {
        self.body = body.into();
        self
    }
}

impl From<Arc<[u8]>> for Body {
    fn from(bytes: Arc<[u8]>) -> Self {
        Body::Whole(bytes)
    }
}

impl From<Vec<u8>> for Body {
    fn from(bytes: Vec<u8>) -> Self {
        Body::Whole(bytes.into())
    }
}

impl From<String> for Body {
    fn from(text: String) -> Self {
        text.into_bytes().into()
    }
}

impl From<&[u8]> for Body {
    fn from(bytes: &[u8]) -> Self {
        Body::Whole(bytes.into())
    }
}

impl From<&str> for Body {
    fn from(text: &str) -> Self {
        text.as_bytes().into()
    }
}

impl<const N: usize> From<&[u8; N]> for Body {
    fn from(bytes: &[u8; N]) -> Self {
        bytes.as_slice().into()
    }
}
