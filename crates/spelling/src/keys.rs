//! Suggestions for a key, among the few that are valid at its place.

use crate::internal::edits;

/// Removes the differences in case and separators.
fn plain(key: &str) -> String {
    key.to_lowercase().replace(['-', '_'], "")
}

/// Returns the candidate with the least distance. Of equal ones, it is the first in the alphabet.
fn closest<'a>(
    known: impl IntoIterator<Item = &'a str>,
    distance: impl Fn(&str) -> Option<usize>,
) -> Option<&'a str> {
    let near = known
        .into_iter()
        .filter_map(|name| Some((distance(name)?, name)));
    near.min().map(|(_, name)| name)
}

/// Returns the setting or rule that `input` most resembles. A common start counts most, because
/// people abbreviate these names.
pub fn nearest_setting<'a>(
    input: &str,
    known: impl IntoIterator<Item = &'a str>,
) -> Option<&'a str> {
    let input = plain(input);
    known
        .into_iter()
        .map(|name| (strsim::jaro_winkler(&input, &plain(name)), name))
        .filter(|(similarity, _)| *similarity >= 0.8)
        .max_by(|a, b| a.0.total_cmp(&b.0))
        .map(|(_, name)| name)
}

/// Returns the field of a schema that differs in case, and by one edit for each three characters.
pub fn nearest_field<'a>(name: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    if name.len() > 100 {
        return None;
    }
    let name = name.to_lowercase();
    let limit = (name.len() / 3).min(3);
    let similar = known
        .into_iter()
        .filter(|it| it.len().abs_diff(name.len()) <= limit);
    closest(similar.take(1_000), |other| {
        Some(edits(&name, &other.to_lowercase())).filter(|count| *count <= limit)
    })
}

/// Returns the key of a chart's values that is a slip away: in case or separators, by one edit, or
/// by two from eight characters. A chart may read keys that it does not list, so this is strict.
pub fn nearest_value_key<'a>(
    key: &str,
    known: impl IntoIterator<Item = &'a str>,
) -> Option<&'a str> {
    let letters = |key: &str| key.replace(|c: char| c.is_ascii_digit(), "");
    let own = plain(key);
    closest(known, |other| {
        let allowed = match own.len().max(other.len()) {
            ..4 => 0,
            4..8 => 1,
            _ => 2,
        };
        (own.len().abs_diff(other.len()) <= allowed + 2 && letters(key) != letters(other))
            .then(|| edits(&own, &plain(other)))
            .filter(|count| *count <= allowed)
    })
}
