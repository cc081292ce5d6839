//! Integration tests of the catalog.
#![cfg(test)]

mod format;
mod operators;
mod persistence;
mod references;
