#![cfg(test)]
//! Tests of the file formats and the resolver.

mod common;
mod extends;
mod files;
mod instance_config;
mod precedence;
mod properties;
mod references;
mod remote;
mod scaling;
mod schemas;
