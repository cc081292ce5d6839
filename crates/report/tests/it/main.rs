//! Integration tests.

mod common;
mod formats;
mod graph;
mod text_and_json;
mod timing;
