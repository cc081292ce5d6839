//! Helm charts as Helm 4 renders them.
//!
//! [`load`] reads a [`Chart`], and a [`Package`] shares it between releases. Its templates are
//! parsed once ([`Compiled`]), rendered with each release's [`values`], and split into
//! manifests, hooks and notes ([`manifest`]). [`funcs`] implements Sprig's and Helm's template
//! functions.

#![forbid(unsafe_code)]

pub mod chart;
mod compat;
mod crd_files;
pub mod data;
mod decimal;
pub mod dependencies;
mod engine;
mod error;
mod files;
pub mod funcs;
pub mod given;
mod glob;
pub mod hook;
#[doc(hidden)]
pub mod internal;
pub mod json;
pub mod load;
pub mod manifest;
pub mod package;
mod reads;
pub mod release;
pub mod save;
pub mod schema;
pub mod semver;
pub mod strvals;
mod tree;
mod unconditional;
pub mod values;

pub use chart::Chart;
pub use data::Data;
pub use engine::{Compiled, Options, Rendered};
pub use error::Error;
pub use given::ValueOptions;
pub use hook::{Hook, HookEvent};
pub use manifest::Manifest;
pub use package::{Output, Package, Request};
pub use release::{Capabilities, Release};

/// Runs the example of the README.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
