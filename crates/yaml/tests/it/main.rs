//! Integration tests.
#![cfg(test)]

mod basics;
mod comments;
mod depth;
mod edit;
mod errors;
mod numbers;
mod spans;
