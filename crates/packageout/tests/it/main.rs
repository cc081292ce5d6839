//! The output formats and the output directory.
#![cfg(test)]

mod directory;
mod formats;
mod hooks;
mod pruning;
