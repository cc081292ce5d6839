//! Kyverno's wildcard patterns.

/// Matches a pattern in which `*` stands for any string and `?` for any byte.
pub(crate) fn matches(pattern: &str, text: &str) -> bool {
    let (mut pattern, mut text) = (pattern.as_bytes(), text.as_bytes());
    let mut after_star: Option<(&[u8], &[u8])> = None;
    loop {
        (pattern, text) = match (pattern, text, after_star) {
            ([], [], _) => return true,
            ([b'*', rest @ ..], ..) => *after_star.insert((rest, text)),
            ([expected, pattern @ ..], [actual, text @ ..], _)
                if expected == actual || *expected == b'?' =>
            {
                (pattern, text)
            }
            (.., Some((rest, [_, text @ ..]))) => *after_star.insert((rest, text)),
            _ => return false,
        };
    }
}
