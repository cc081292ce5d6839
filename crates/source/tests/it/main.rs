//! Integration tests.
#![cfg(test)]

mod absence;
mod bucket;
mod checkout;
mod common;
mod git;
mod helm;
mod hostile;
mod local_config;
mod oci;
mod processes;
mod refresh;
mod ssh;
mod tls;
mod urls;
