//! YAML exactly as Go's Kubernetes tools read and print it.
//!
//! * [`Node`]: an owned tree with byte spans; cheap to clone (children are
//!   copy-on-write), so one parsed file can feed many builds.
//! * [`SourceMap`]: the source files, and conversion of spans to `file:line:column`.
//! * Parsers: [`parse`] (kustomize), [`sigs_to_json`] (sigs.k8s.io/yaml, YAML 1.1), its
//!   streaming variant [`events`], and [`from_json`].
//! * [`canonical`]: a node's JSON value, used to compare, hash and print resources.
//! * Emitters: [`json_to_yaml`] and [`emit_v2`] (`kustomize build`), [`emit_v3`] (kyaml) and
//!   [`to_json`].
//! * [`unknown`]: markers for values that cannot be determined from the repository.
//!
//! This crate is independent of Kubernetes types and the file system.

#[cfg(doctest)]
#[doc = include_str!("../README.md")]
mod readme {}

mod canonical;
mod comments;
mod compat;
mod decode;
mod deep_stack;
mod documents;
mod edit;
mod error;
mod events;
mod expand;
mod fast_path;
mod file_pool;
#[doc(hidden)]
pub mod internal;
mod json_read;
mod limits;
mod node;
mod path;
mod read;
mod scalar;
mod sigs;
mod source;
pub mod unknown;
mod write;

pub use canonical::{canonical, disturbing_comment, into_canonical};
pub use comments::Comments;
pub use compat::*;
pub use documents::{
    Duplicate, First, Parsed, first_node, parse, parse_raw, parse_with_duplicates, values,
};
pub use error::{Error, ErrorKind};
pub use events::{Event, events};
pub use fast_path::{is_string_in_both_dialects, parse_unambiguous};
pub use file_pool::FilePool;
pub use json_read::from_json;
pub use limits::Limits;
pub use node::{Entry, Mapping, Node, Style, Tag, Tagging, Text, Value};
pub use path::{Step, display_path};
pub use read::input::decode;
pub use read::raw::{RawDocument, RawKind, RawNode};
pub use scalar::plain::{float_text, is_string_in_1_1, needs_quotes_in_1_1, plain_tag};
pub use sigs::{
    json_to_yaml, json_to_yaml_mapped, manifest_to_json, numbers_as_floats, sigs_to_json,
};
pub use source::{FileId, Location, Origin, SourceFile, SourceMap, Span};
pub use write::json::to_json;
pub use write::v2::{Places, emit_v2, emit_v2_mapped};
pub use write::v3::{emit_v3, emit_v3_indented};
