//! Classifies strings by how likely they are to occur by coincidence.

use std::ops::Range;

use super::MIN_LEN;

/// The length from which a word is unlikely to be a part of another.
pub(super) const LONG_WORD_LEN: usize = 8;
/// Longer values are matched in pieces.
pub(super) const MAX_PATTERN_LEN: usize = 256;

pub(super) fn is_word_char(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}

pub(super) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c| !is_word_char(c))
}

/// Whether a string is a single word with a long mix of letters and digits.
pub fn is_token(text: &str) -> bool {
    text.chars().all(is_word_char)
        && text.split('_').any(|run| {
            run.len() >= LONG_WORD_LEN
                && run.contains(char::is_numeric)
                && run.contains(char::is_alphabetic)
        })
}

/// Whether a value is recognised inside a longer word: `hunter2` is, but `prod` and `5432` are not.
pub(super) fn is_distinctive(text: &str) -> bool {
    text.len() >= LONG_WORD_LEN
        || text.len() >= MIN_LEN
            && text.contains(char::is_alphabetic)
            && text.contains(|c: char| !c.is_alphabetic() && !"-./".contains(c))
}

/// Whether `text` has the form `${name}`.
pub fn is_variable(text: &str) -> bool {
    let name = text
        .strip_prefix("${")
        .and_then(|rest| rest.strip_suffix('}'));
    name.is_some_and(|name| name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_'))
}

/// Whether a range neither starts nor ends inside a word.
pub(super) fn is_delimited(text: &str, range: &Range<usize>, is_word: fn(char) -> bool) -> bool {
    [range.start, range.end].into_iter().all(|at| {
        let (before, after) = text.split_at(at);
        !before.ends_with(is_word) || !after.starts_with(is_word) || ends_with_escape(before)
    })
}

/// Whether a text ends with an escaped line break or a terminal colour.
fn ends_with_escape(text: &str) -> bool {
    text.ends_with("\\n")
        || text.ends_with("%0A")
        || text
            .strip_suffix('m')
            .is_some_and(|rest| rest.trim_end_matches(char::is_numeric).ends_with("\x1b["))
}

/// Splits a value into patterns. The last overlaps the one before it, so that it is not short.
pub(super) fn pieces(text: &str) -> impl Iterator<Item = &str> {
    let last = text.len().saturating_sub(MAX_PATTERN_LEN);
    (0..text.len()).step_by(MAX_PATTERN_LEN).map(move |start| {
        let start = start.min(last);
        &text[text.floor_char_boundary(start)..text.floor_char_boundary(start + MAX_PATTERN_LEN)]
    })
}
