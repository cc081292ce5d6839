//! The subcommands.

pub mod about;
pub mod baseline;
pub mod cache;
pub mod check;
pub mod contract;
pub mod diff;
pub mod graph;
pub mod init;
pub mod kustomize;
pub mod render;
pub mod rules;
pub mod template;
pub mod timing;
pub mod validate;
pub mod vendor;
pub mod verify;
