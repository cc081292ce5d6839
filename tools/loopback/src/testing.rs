//! Shorthands for tests. They panic on failure.
#![allow(clippy::expect_used)]

use std::path::Path;

use crate::{Body, Request, Response, Server};

/// Starts a server that runs until the process exits.
pub fn serve(handler: impl Fn(&Request) -> Response + Send + Sync + 'static) -> Server {
    Server::start(handler).expect("cannot start the server")
}

/// Creates a response with status 200.
pub fn ok(body: impl Into<Body>) -> Response {
    Response::ok(body)
}

/// Creates a response with the given status.
pub fn status(status: u16, body: impl Into<Body>) -> Response {
    Response::new(status, body)
}

/// Handles a Git request for the repositories under `root`.
pub fn backend(root: &Path, request: &Request) -> Response {
    crate::backend(root, request.path(), request).expect("cannot run git http-backend")
}

/// Whether any file under `directory` contains `text`. Detects secrets leaked into a cache.
pub fn any_file_contains(directory: &Path, text: &str) -> bool {
    let entries = std::fs::read_dir(directory).expect("cannot read the directory");
    entries.flatten().any(|entry| {
        let path = entry.path();
        if path.is_dir() {
            return any_file_contains(&path, text);
        }
        let bytes = std::fs::read(&path).unwrap_or_default();
        bytes
            .windows(text.len())
            .any(|window| window == text.as_bytes())
    })
}
