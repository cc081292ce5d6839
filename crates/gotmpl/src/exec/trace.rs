//! Execution output and its source mapping.

use std::sync::Arc;

use super::context::Site;
use crate::record::{self, Execution, Piece};

/// The result of executing a template.
#[derive(Clone, Debug, Default)]
pub struct Output {
    /// The rendered bytes.
    pub text: Vec<u8>,
    /// The source of each output segment, if [`crate::Limits::trace`] is set. A function's
    /// result is attributed to the action that printed it.
    pub segments: Vec<Segment>,
    /// Steps counted towards [`crate::Limits::steps`].
    pub steps: u64,
    /// Bytes counted towards [`crate::Limits::bytes`].
    pub bytes: u64,
}

/// A range of output and the action or literal text that produced it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Segment {
    /// The end offset in the output. The segment starts where the previous one ends.
    pub end: usize,
    /// The name of the template source.
    pub text: Arc<str>,
    /// The byte offset of the action or literal text in that source.
    pub at: u32,
}

/// The sources of one execution's output so far.
#[derive(Debug)]
pub(crate) struct Trace {
    pieces: Vec<Piece>,
    /// The number of executions that had ended when this one began.
    first: usize,
}

fn executions() -> usize {
    record::update(|record| record.executions.len()).unwrap_or_default()
}

impl Trace {
    pub fn new() -> Self {
        Trace {
            pieces: Vec::new(),
            first: executions(),
        }
    }

    /// Records a piece that ends at `end`.
    pub fn wrote(&mut self, end: usize, site: Site, is_literal: bool) {
        if end > self.pieces.last().map_or(0, |piece| piece.end) {
            self.pieces.push(Piece {
                end,
                site,
                is_literal,
                after: executions(),
            });
        }
    }

    /// Adds the execution that printed `text` to the current record, and returns its segments.
    pub fn finish(self, text: &[u8]) -> Vec<Segment> {
        let segment = |piece: &Piece| Segment {
            end: piece.end,
            text: piece.site.text.clone(),
            at: piece.site.at,
        };
        let segments = self.pieces.iter().map(segment).collect();
        record::update(|record| {
            record.executions.push(Execution {
                text: text.to_vec(),
                pieces: self.pieces,
                inner: self.first..record.executions.len(),
            });
        });
        segments
    }
}
