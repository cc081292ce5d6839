//! Integration tests.
#![cfg(test)]

mod builds;
mod differences;
mod three_way;
mod transformers;
