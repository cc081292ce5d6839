//! The behaviour of Kubernetes kinds and popular operators: the resources that an object creates
//! and requires, the keys of its Secrets, and its readiness.
//!
//! Wrap an object in a [`Resource`] and call [`creates`], [`requires`] or [`keys`]. Every answer
//! depends on that one object only. Kinds without an entry create and require nothing.
//!
//! # Adding an operator
//!
//! 1. Describe its kinds in `src/operators/NAME.rs`. This is all of `bitwarden.rs`:
//!
//! ```text
#![doc = include_str!("operators/bitwarden.rs")]
//! ```
//!
//! 2. Add `NAME` to the list in `src/operators/mod.rs`.
//! 3. Add a test to `tests/it/operators.rs`.
//!
//! `src/entry.rs` documents everything that an entry can declare, and `cert_manager.rs` uses most
//! of it. Declare a requirement only if the controller cannot reconcile the object without it: a
//! wrong one can produce a false deadlock. Declare any other reference as a `Reference`.

mod compat;
mod entry;
mod fields;
mod installers;
pub mod lifecycle;
mod lookup;
mod operators;
mod persistence;
mod platform;
pub mod pods;
mod references;
pub mod runtime;
mod types;

pub use fields::{expand_name, named};
pub use installers::{creates_namespace, installs_group, is_operator_namespace};
pub use lookup::{
    creates, creates_unknown_objects, is_unhealthy_until_reconciled, keys, keys_of_created,
    kind_in_list_field, kind_in_name_field, kind_in_object_field, requires, value_source,
};
pub use operators::external_secrets::{merged_secret, owns_secret};
pub use operators::flux::{SOURCE_GROUP, is_fetched};
pub use operators::networking::GATEWAY_GROUP;
pub use platform::{is_built_in, may_create_undescribed};
pub use references::{Part, Reference, Usage, references};
pub use types::{
    Created, GroupKind, Keys, Namespaces, Purpose, Requirement, Resource, ValueSource,
};

/// Items for fluxlint's own crates. They are not part of the public API.
#[doc(hidden)]
pub mod internal {
    pub use crate::persistence::{Persistence, deletes_created, persistence, requests_storage};
}
