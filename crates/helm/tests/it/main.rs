//! Integration tests.
#![cfg(test)]

mod package;
mod regressions;
mod reuse;
mod times;
