//! Integration tests of the catalog.
#![cfg(test)]

mod operators;
mod persistence;
