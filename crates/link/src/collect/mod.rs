//! Reads what each component creates and requires. Start reading at [`exports`] and [`imports`].
//!
//! This runs before a `Linked` exists, so nothing here knows whether an import resolves.

pub(crate) mod contracts;
pub(crate) mod controllers;
pub(crate) mod effects;
pub(crate) mod exports;
pub(crate) mod hindrances;
pub(crate) mod imports;
pub(crate) mod installations;
pub(crate) mod joined;
pub(crate) mod kubelet;
pub(crate) mod links;
pub(crate) mod namespaces;
pub(crate) mod preexisting;
pub(crate) mod rbac;
pub(crate) mod recorded;
pub(crate) mod settings;
pub(crate) mod surroundings;
pub(crate) mod workloads;
