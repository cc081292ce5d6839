//! Tokens and scanner errors.

use std::borrow::Cow;

use crate::Style;

/// The type and payload of a token.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Kind<'a> {
    StreamEnd,
    Version {
        major: u8,
        minor: u8,
    },
    TagHandle {
        handle: &'a str,
        prefix: Cow<'a, str>,
    },
    DocumentStart,
    DocumentEnd,
    BlockSequence,
    BlockMapping,
    BlockEnd {
        /// The offset used to attach preceding comments.
        reach: usize,
    },
    FlowSequence,
    FlowSequenceEnd,
    FlowMapping,
    FlowMappingEnd,
    Item,
    Comma,
    Key,
    Value,
    Alias(&'a str),
    Anchor(&'a str),
    Tag {
        handle: &'a str,
        suffix: Cow<'a, str>,
    },
    Scalar {
        value: Cow<'a, str>,
        style: Style,
    },
}

/// A token and its bytes.
#[derive(Clone, Debug)]
pub(crate) struct Token<'a> {
    pub kind: Kind<'a>,
    pub start: usize,
    pub end: usize,
}

/// A scanner or parser error. Converted to [`crate::Error`] once the file is known.
#[derive(Clone, Debug)]
pub(crate) struct ScanError {
    pub problem: Cow<'static, str>,
    /// Start of the construct that was being read.
    pub context: Option<usize>,
    pub at: usize,
    /// Whether the scanner failed rather than the parser. Upstream numbers their lines
    /// differently.
    pub scanner: bool,
    pub limit: bool,
}

/// The go-yaml version to emulate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Dialect {
    /// go.yaml.in/yaml/v2, used by sigs.k8s.io/yaml.
    V2,
    /// go.yaml.in/yaml/v3, used by kyaml.
    V3,
}
