//! Integration tests.
#![cfg(test)]

mod templates;
