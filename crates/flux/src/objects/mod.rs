//! Reads Flux objects, and the objects that configure Flux or its builds.

pub(crate) mod apis;
pub(crate) mod artifact_generator;
pub(crate) mod clones;
pub(crate) mod controllers;
pub(crate) mod flux_version;
pub(crate) mod installers;
pub(crate) mod instance;
pub(crate) mod source;
pub(crate) mod spec;
pub(crate) mod values;
