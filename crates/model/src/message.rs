//! The parts of a message: its wording, and the names and values that it quotes in backticks.
//!
//! Keys, grouping and masking read the quoted parts, so the wording can change freely.

/// The character that encloses a quoted part.
const QUOTE: char = '`';

/// A part of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Part<'a> {
    /// Prose.
    Wording(&'a str),
    /// A name, path or value, without its backticks.
    Quoted(&'a str),
}

/// Splits a message into its parts. A backtick without a partner is wording.
pub fn parts(message: &str) -> impl Iterator<Item = Part<'_>> {
    let mut rest = Some(message);
    let pairs = std::iter::from_fn(move || {
        let text = rest.take()?;
        if let Some((wording, after)) = text.split_once(QUOTE)
            && let Some((quoted, after)) = after.split_once(QUOTE)
        {
            rest = Some(after);
            return Some([Some(Part::Wording(wording)), Some(Part::Quoted(quoted))]);
        }
        Some([Some(Part::Wording(text)), None])
    });
    pairs.flatten().flatten()
}

/// Returns what a message quotes, including a last quotation that was cut off. Fingerprints hash
/// the result.
pub fn quoted(message: &str) -> impl Iterator<Item = &str> + Clone {
    message.split(QUOTE).skip(1).step_by(2)
}

#[cfg(test)]
mod tests {
    use super::Part::{Quoted, Wording};
    use super::*;

    #[test]
    fn splits_wording_from_names() {
        let message = "`a/b` needs `c`, not `d";
        let expected = [
            Wording(""),
            Quoted("a/b"),
            Wording(" needs "),
            Quoted("c"),
            Wording(", not `d"),
        ];
        assert_eq!(Vec::from_iter(parts(message)), expected);
        assert_eq!(Vec::from_iter(quoted(message)), ["a/b", "c", "d"]);
    }
}
