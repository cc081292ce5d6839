//! Builds a tag that a filter matches, with digits wherever the pattern allows them.

use regex_syntax::hir::{Class, Hir, HirKind};

/// The maximum length of a tag.
const MAX_LENGTH: usize = 128;

/// Returns a short tag for a pattern. The syntax differs slightly from Go's, so the caller must
/// still match the result.
pub(super) fn most_numeric(pattern: &str) -> Option<String> {
    // The parser limits the nesting, and so the recursion.
    sample(&regex_syntax::parse(pattern).ok()?)
}

fn sample(pattern: &Hir) -> Option<String> {
    let text = match pattern.kind() {
        HirKind::Empty | HirKind::Look(_) => String::new(),
        HirKind::Literal(literal) => String::from_utf8(literal.0.to_vec()).ok()?,
        HirKind::Class(Class::Bytes(_)) => return None,
        HirKind::Class(Class::Unicode(class)) => {
            let ranges = class.ranges();
            let is_member = |c: &char| ranges.iter().any(|it| (it.start()..=it.end()).contains(c));
            let digit = "1234567890.".chars().find(is_member);
            digit.unwrap_or(ranges.first()?.start()).into()
        }
        HirKind::Capture(capture) => sample(&capture.sub)?,
        HirKind::Concat(parts) => parts.iter().map(sample).collect::<Option<String>>()?,
        HirKind::Alternation(choices) => {
            let samples = choices.iter().filter_map(sample);
            samples.min_by_key(|text| non_digits(text))?
        }
        HirKind::Repetition(repetition) => {
            let once = sample(&repetition.sub)?;
            let least = usize::from(non_digits(&once) == 0);
            once.repeat((repetition.min as usize).clamp(least, MAX_LENGTH + 1))
        }
    };
    (text.len() <= MAX_LENGTH).then_some(text)
}

fn non_digits(text: &str) -> usize {
    text.chars().filter(|c| !c.is_ascii_digit()).count()
}
