//! Mapping, list or scalar.

use ecow::eco_format;
use yaml::{Node, Span, Value};

use crate::error::Error;

/// The kind of a YAML node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A mapping.
    Mapping,
    /// A list.
    Sequence,
    /// A scalar.
    Scalar,
}

impl Kind {
    /// Returns the kind of a node.
    pub fn of(node: &Node) -> Self {
        match node.value {
            Value::Mapping(_) => Kind::Mapping,
            Value::Sequence(_) => Kind::Sequence,
            Value::Scalar(_) => Kind::Scalar,
        }
    }

    /// Creates an empty node of this kind.
    pub fn empty(self) -> Node {
        match self {
            Kind::Mapping => Node::map::<&str>([]),
            Kind::Sequence => Node::seq([]),
            Kind::Scalar => Node::string(""),
        }
    }

    /// Returns upstream's name for the kind.
    fn word(self) -> &'static str {
        match self {
            Kind::Mapping => "MappingNode",
            Kind::Sequence => "SequenceNode",
            Kind::Scalar => "ScalarNode",
        }
    }
}

/// Fails unless a node is of a kind or null.
pub fn expect_kind(expected: Kind, node: &Node) -> Result<(), Error> {
    if node.is_null() || Kind::of(node) == expected {
        return Ok(());
    }
    Err(wrong_kind(expected, node))
}

/// Builds the error for a node of an unexpected kind.
pub fn wrong_kind(expected: Kind, found: &Node) -> Error {
    kind_error(expected, Kind::of(found).word(), &yaml::emit_v3(found)).at(found.span)
}

/// Like [`wrong_kind`], for an empty document at `span`.
pub fn no_kind(expected: Kind, span: Span) -> Error {
    kind_error(expected, "", "null\n").at(span)
}

fn kind_error(expected: Kind, kind: &str, content: &str) -> Error {
    let expected = expected.word();
    Error::new(eco_format!(
        "wrong node kind: expected {expected} but got {kind}: node contents:\n{content}"
    ))
}
