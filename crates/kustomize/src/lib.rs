//! `kustomize build` as a pure function from a file tree and a directory to resources. Matches
//! kustomize v5.8.1 (api and kyaml v0.21.1), but rejects features that run external programs:
//! Helm charts and exec, Go and container plugins.
//!
//! This crate does not depend on Flux or on the rest of the linter.

mod accumulate;
mod apply;
mod budget;
mod build;
mod decode;
mod documents;
mod encoding;
mod error;
pub mod field_spec;
mod generate;
pub mod git_url;
pub mod hash;
pub mod iam_policy;
mod id;
pub mod kustomization;
pub mod label_selector;
mod load;
mod name_reference;
mod node_path;
pub mod options;
pub mod origin;
mod output;
mod plugin;
mod regexp;
pub mod resmap;
pub mod resource;
mod scalar;
pub mod selector;
mod sort;
mod state;
mod syntax;
pub mod tables;
mod trace;
pub mod transform;
mod transformer;
mod vars;

pub use build::{build, build_root, build_traced};
pub use documents::Documents;
pub use error::{Cause, Error};
pub use id::{Gvk, ResId};
pub use options::{LoadRestrictions, Options, Remote, RemoteUse, Reorder};
pub use output::Output;
pub use resmap::ResMap;
pub use resource::Resource;
pub use selector::Selector;
pub use syntax::{objects, objects_of};
pub use trace::{DirectoryUse, EntryTarget, EntryUse, Trace};

/// Runs the example of the README.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
