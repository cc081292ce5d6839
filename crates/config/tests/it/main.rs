//! Integration tests.

#![cfg(test)]

mod docs;
mod parse;
