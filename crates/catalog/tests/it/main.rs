//! Integration tests of the catalog.
#![cfg(test)]

mod built_in;
mod families;
mod format;
mod operators;
mod persistence;
mod programs;
mod references;
mod validation;
mod versions;
mod words;
