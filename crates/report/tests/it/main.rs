//! Integration tests.

#![cfg(test)]

mod common;
mod formats;
mod graph;
mod text_and_json;
mod timing;
