//! The crate's error type.

use std::fmt;

use crate::{Span, Text};

/// The category of an [`Error`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ErrorKind {
    /// Invalid encoding or a forbidden character.
    Input,
    /// Invalid YAML syntax.
    Syntax,
    /// An alias or merge key that cannot be resolved.
    Alias,
    /// A mapping key appears twice.
    Duplicate,
    /// A value that cannot be decoded or written as JSON.
    Value,
    /// A limit of [`crate::Limits`] was reached.
    Limit,
}

/// An error from parsing, decoding or converting YAML.
///
/// [`fmt::Display`] prints the exact message of the Go tools, so that users can search for it.
/// Its line number is upstream's, which is relative to the document and often off by one.
/// [`Error::span`] has the accurate location.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    /// The category.
    pub kind: ErrorKind,
    /// Upstream's message without prefix and line number.
    pub cause: Text,
    /// The line upstream prints, if it prints one.
    pub line: Option<u32>,
    /// The source location, or [`Span::NONE`] for generated nodes.
    pub span: Span,
    prefix: &'static str,
}

/// kyaml's message prefix for invalid YAML.
pub(crate) const MALFORMED: &str = "MalformedYAMLError: yaml: ";

impl Error {
    /// Whether this is kyaml's `MalformedYAMLError`.
    pub fn is_malformed(&self) -> bool {
        self.prefix == MALFORMED
    }

    pub(crate) fn new(kind: ErrorKind, cause: impl Into<Text>, span: Span) -> Self {
        Error {
            kind,
            cause: cause.into(),
            line: None,
            span,
            prefix: "yaml: ",
        }
    }

    pub(crate) fn on_line(mut self, line: u32) -> Self {
        self.line = (line != 0).then_some(line);
        self
    }

    pub(crate) fn prefixed(mut self, prefix: &'static str) -> Self {
        self.prefix = prefix;
        self
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.prefix)?;
        if let Some(line) = self.line {
            write!(f, "line {line}: ")?;
        }
        f.write_str(&self.cause)
    }
}

impl std::error::Error for Error {}
