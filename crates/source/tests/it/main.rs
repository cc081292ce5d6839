//! Integration tests.
#![cfg(test)]

mod absence;
mod bucket;
mod budget;
mod checkout;
mod common;
mod git;
mod helm;
mod hostile;
mod local_config;
mod local_login;
mod oci;
mod processes;
mod quirks;
mod refresh;
mod ssh;
mod tls;
mod urls;
