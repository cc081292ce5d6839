//! Tests against a real API server.
#![cfg(test)]

mod deploy;
