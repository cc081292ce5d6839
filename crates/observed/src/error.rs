//! Errors in input files.

use std::fmt;

use ecow::EcoString;
use yaml::{SourceMap, Span};

/// An invalid input file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    /// The problem, as one sentence.
    pub message: EcoString,
    /// The span of the problem, or [`Span::NONE`] if it concerns the whole file.
    pub span: Span,
    /// The suggested fix.
    pub help: Option<EcoString>,
}

impl Error {
    pub(crate) fn new(message: impl Into<EcoString>, span: Span) -> Self {
        Error {
            message: message.into(),
            span,
            help: None,
        }
    }

    pub(crate) fn help(mut self, help: impl Into<EcoString>) -> Self {
        self.help = Some(help.into());
        self
    }

    /// Formats the span as `file:line:column`, if there is one.
    pub fn location(&self, source_map: &SourceMap) -> Option<String> {
        let at = source_map.location(self.span)?;
        Some(format!("{}:{}:{}", at.file, at.line, at.column))
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Error {}
