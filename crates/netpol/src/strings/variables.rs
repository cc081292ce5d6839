//! Finds the references to environment variables in a string.

use super::uncommented_lines;

/// Iterates over the names in `$NAME`, `${NAME}`, `${env:NAME}` and `$__env{NAME}`, each with its
/// whole text. One that has a default is omitted.
pub fn variables(text: &str) -> impl Iterator<Item = (&str, &str)> {
    let starts =
        uncommented_lines(text).flat_map(|line| line.match_indices('$').map(|(at, _)| &line[at..]));
    starts.filter_map(|start| {
        let mut openings = ["$__env{", "${env:", "${", "$"].into_iter();
        let opening = openings.find(|it| start.starts_with(it))?;
        let rest = &start[opening.len()..];
        let name = rest
            .split(|c: char| !c.is_ascii_alphanumeric() && c != '_')
            .next()?;
        let closing = if opening == "$" { "" } else { "}" };
        (is_variable_name(name) && rest[name.len()..].starts_with(closing))
            .then(|| (name, &start[..opening.len() + name.len() + closing.len()]))
    })
}

/// Whether a word has the conventional form of an environment variable.
pub fn is_variable_name(word: &str) -> bool {
    word.len() > 1
        && word.starts_with(|c: char| c.is_ascii_uppercase())
        && word
            .chars()
            .all(|c| c.is_ascii_uppercase() || c.is_ascii_digit() || c == '_')
}
