//! Integration tests.
#![cfg(test)]

mod urls;
