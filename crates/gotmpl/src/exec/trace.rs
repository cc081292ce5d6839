//! Execution output and its source mapping.

use std::sync::Arc;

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

/// The segments recorded so far.
#[derive(Debug, Default)]
pub(crate) struct Trace {
    pub segments: Vec<Segment>,
}

impl Trace {
    /// Records a segment that ends at `end`.
    pub fn wrote(&mut self, end: usize, text: &Arc<str>, at: u32) {
        let before = self.segments.last().map_or(0, |segment| segment.end);
        if end > before {
            self.segments.push(Segment {
                end,
                text: text.clone(),
                at,
            });
        }
    }
}
