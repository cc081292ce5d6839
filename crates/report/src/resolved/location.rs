//! A position in a file that needs no source map.

use std::ops::Range;
use std::sync::Arc;

use ecow::EcoString;
use yaml::{SourceFile, SourceMap, Span};

use crate::excerpt::Excerpt;

/// A position in a file, with the means to quote it.
#[derive(Clone)]
pub struct Location {
    /// The file's display name.
    pub file: EcoString,
    /// The line, from 1.
    pub line: u32,
    /// The column in characters, from 1.
    pub column: u32,
    pub(crate) content: Content,
}

/// The source text at a location.
#[derive(Clone)]
pub(crate) enum Content {
    /// The file. Most locations are never quoted, so their lines are masked on demand.
    File(Arc<SourceFile>, Span),
    /// The part of it that a shard has recorded.
    Stored {
        end_column: u32,
        excerpt: Option<Arc<Excerpt>>,
    },
}

impl Location {
    /// Resolves a span, unless it has no source.
    pub(crate) fn of(span: impl Into<Option<Span>>, source_map: &SourceMap) -> Option<Self> {
        let span = source_map.resolve(span.into()?)?;
        let file = source_map.get(span.file)?;
        let (line, column) = file.line_column(span.start);
        Some(Location {
            file: file.name.clone(),
            line,
            column,
            content: Content::File(file, span),
        })
    }

    /// Returns the file, line and column, by which locations are compared.
    pub(crate) fn position(&self) -> (&str, u32, u32) {
        (&self.file, self.line, self.column)
    }

    /// Returns the column after the end. It equals `column` if the end is on another line.
    pub(crate) fn end_column(&self) -> u32 {
        match &self.content {
            Content::File(file, span) => match file.line_column(span.end) {
                (line, column) if line == self.line => column,
                _ => self.column,
            },
            Content::Stored { end_column, .. } => *end_column,
        }
    }

    /// Returns the masked lines, unless they must not be shown.
    pub(crate) fn excerpt(&self) -> Option<Excerpt> {
        match &self.content {
            Content::File(file, span) => Excerpt::new(file, *span, self.line),
            Content::Stored { excerpt, .. } => excerpt.as_deref().cloned(),
        }
    }

    /// Returns the unmasked text of the file and the bytes in it, unless a shard has recorded it.
    pub fn source(&self) -> Option<(&Arc<str>, Range<usize>)> {
        match &self.content {
            Content::File(file, span) => Some((&file.text, span.start as usize..span.end as usize)),
            Content::Stored { .. } => None,
        }
    }
}

impl PartialEq for Location {
    fn eq(&self, other: &Self) -> bool {
        self.position() == other.position()
    }
}
