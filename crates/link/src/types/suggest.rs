//! Suggestions for misspelled names.

/// Returns the name most similar to `misspelled`, if they differ only by a typo or by one word
/// (`rook-ceph` for `rook-ceph-operator`).
pub fn nearest<'a>(misspelled: &str, names: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    names
        .into_iter()
        .filter(|name| *name != misspelled && !name.is_empty())
        .filter_map(|name| Some((distance(misspelled, name)?, name)))
        .min()
        .map(|(_, name)| name)
}

/// Whether two names differ by a slip, rather than by a word or a number.
pub fn is_typo(a: &str, b: &str) -> bool {
    let letters = |name: &str| name.replace(|c: char| c.is_ascii_digit(), "");
    distance(a, b).is_some_and(|edits| edits <= 2) && letters(a) != letters(b)
}

/// Returns the distance between two names, or `None` if they are not similar.
fn distance(a: &str, b: &str) -> Option<usize> {
    let edits = strsim::damerau_levenshtein(a, b);
    let max_typos = (a.len().max(b.len()) / 4).max(1);
    if edits <= max_typos {
        return Some(edits);
    }
    // An extra word ranks below any typo.
    is_one_word_more(a, b).then_some(1000 + edits)
}

fn is_one_word_more(a: &str, b: &str) -> bool {
    let (short, long) = if a.len() < b.len() { (a, b) } else { (b, a) };
    let word = |rest: &str| {
        let rest = rest.trim_matches(['-', '.', '_']);
        !rest.is_empty() && !rest.contains(['-', '.', '_'])
    };
    let is_cut = |rest: &&str| rest.starts_with(['-', '.', '_']) || rest.ends_with(['-', '.', '_']);
    long.strip_prefix(short).filter(is_cut).is_some_and(word)
        || long.strip_suffix(short).filter(is_cut).is_some_and(word)
}
