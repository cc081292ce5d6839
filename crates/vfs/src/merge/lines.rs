//! Merges the lines of a file, and finds the lines of one version in another.

use std::ops::Range;

use gix::bstr::ByteSlice;
use gix::diff::blob::{Algorithm, Diff, Hunk, InternedInput};
use gix::merge::blob::Resolution;
use gix::merge::blob::builtin_driver::text::{Conflict, Labels, Merge};

use super::Versions;

/// The number of bytes in which Git looks for a NUL, which marks a binary file.
const SNIFFED: usize = 8000;

/// Merges the contents of a file. Returns `None` for a conflict.
pub fn merge_lines(texts: Versions<&[u8]>) -> Option<Vec<u8>> {
    if let Some(text) = texts.pick() {
        return Some(text.into());
    }

    let Versions {
        ancestor,
        change,
        target,
    } = texts;
    let is_binary = |text: &[u8]| text[..text.len().min(SNIFFED)].contains(&0);
    if [ancestor, change, target].into_iter().any(is_binary) {
        return None;
    }

    // Unlike `git diff`, `git merge` uses the histogram algorithm.
    let mut input = InternedInput::default();
    let merge = Merge::new(&mut input, change, ancestor, target, Algorithm::Histogram);
    let mut merged = Vec::new();
    let resolution = merge.run(&mut merged, Labels::default(), Conflict::default());
    (resolution != Resolution::Conflict).then_some(merged)
}

/// The positions that the lines of one text have in another, whatever their line endings.
pub struct LineMap {
    hunks: Vec<Hunk>,
    /// The offsets at which the lines of the first text start.
    from: Vec<usize>,
    /// The same for the other text.
    to: Vec<usize>,
    /// The number of lines of the other text.
    line_count: usize,
}

impl LineMap {
    /// Compares two texts.
    pub fn new(from: &[u8], to: &[u8]) -> Self {
        let mut input = InternedInput::default();
        input.update_before(from.lines());
        input.update_after(to.lines());
        let mut diff = Diff::compute(Algorithm::Histogram, &input);
        diff.postprocess_lines(&input);

        let starts = |text: &[u8]| {
            let later = text.find_iter("\n").map(|at| at + 1);
            std::iter::once(0).chain(later).collect()
        };
        LineMap {
            hunks: diff.hunks().collect(),
            from: starts(from),
            to: starts(to),
            line_count: input.after.len(),
        }
    }

    /// Returns the index of a line in the other text. If that lacks the line, the error is the index
    /// of the line that it has instead.
    pub fn line(&self, index: usize) -> Result<usize, usize> {
        let started = self
            .hunks
            .partition_point(|hunk| hunk.before.start as usize <= index);
        let Some(Hunk { before, after }) = self.hunks[..started].last() else {
            return Ok(index);
        };

        if let Some(distance) = index.checked_sub(before.end as usize) {
            return Ok(after.end as usize + distance);
        }
        let within = (index - before.start as usize).min(after.len().saturating_sub(1));
        Err((after.start as usize + within).min(self.line_count.saturating_sub(1)))
    }

    /// Returns the position of some bytes in the other text, if it has their lines in one piece.
    pub fn range(&self, bytes: Range<usize>) -> Option<Range<usize>> {
        let line_at = |offset| self.from.partition_point(|start| *start <= offset) - 1;
        let (first, last) = (line_at(bytes.start), line_at(bytes.end));

        let new_first = self.line(first).ok()?;
        let new_line = |line: usize| new_first + line.saturating_sub(first);
        if (first..=last).any(|line| self.line(line) != Ok(new_line(line))) {
            return None;
        }

        let moved = |offset, line| Some(self.to.get(new_line(line))? + offset - self.from[line]);
        Some(moved(bytes.start, first)?..moved(bytes.end, last)?)
    }
}
