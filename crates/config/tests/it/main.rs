//! Integration tests.

#![cfg(test)]

mod contract;
mod docs;
mod parse;
mod switching;
