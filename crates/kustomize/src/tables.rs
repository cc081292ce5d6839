//! Lookup tables for a build: transformer field specs, list merge strategies and the scope of
//! each kind.
//!
//! The defaults are kustomize's, generated into `data/` by `cargo xtask tables`. Kustomizations
//! add field specs with `configurations` and `crds`, and schemas with `openapi`.

mod comment;
mod configuration;
mod crds;
mod decode;
mod defaults;
mod definitions;
mod kind_order;
mod openapi;
mod schema;

pub use comment::{CommentSchema, comment_schemas};
pub use configuration::read_configuration;
pub use crds::read_definitions;
pub use defaults::{built_in_fields, merge_fields};
pub use kind_order::compare_types;
pub use openapi::{BuiltIn, read_openapi};
pub use schema::{Schema, Shape};
