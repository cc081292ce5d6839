//! Integration tests.

#![cfg(test)]

mod read;
