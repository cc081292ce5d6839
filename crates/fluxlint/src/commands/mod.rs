//! The subcommands.

pub mod about;
pub mod baseline;
pub mod build;
pub mod cache;
pub mod check;
pub mod comment;
mod content;
pub mod contract;
#[cfg(feature = "cluster")]
pub mod deploy;
pub mod diff;
pub mod externals;
mod fix;
pub mod graph;
pub mod import;
pub mod init;
pub mod kustomize;
pub mod lsp;
pub mod merge;
pub mod netpol;
#[cfg(feature = "cluster")]
pub mod operator;
#[cfg(feature = "cluster")]
pub mod reconcile;
pub mod render;
pub mod review;
pub mod rules;
pub mod shard;
pub mod template;
pub mod timing;
pub mod validate;
pub mod vendor;
pub mod verdict;
pub mod verify;
pub mod watch;
pub mod why;
