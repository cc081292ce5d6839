//! Transformations of a single object. Each written value has the span of the input that set
//! it.

pub mod field;
pub mod images;
pub mod json_patch;
pub mod kind;
pub mod links;
pub mod merge;
pub mod metadata;
pub mod namespace;
pub mod path;
pub(crate) mod printed;
pub mod rename;
pub mod replacement;
pub mod replicas;
pub mod scalar;
pub mod value_add;
