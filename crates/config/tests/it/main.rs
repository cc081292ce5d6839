//! Integration tests.

mod docs;
mod parse;
