//! Writes untrusted text as Markdown.

/// The number of characters after which a description is cut.
const MAX_TEXT: usize = 1200;
/// The number of characters after which a value is cut.
const MAX_CODE: usize = 160;

fn shortened(text: &str, limit: usize) -> String {
    let mut chars = text
        .chars()
        .filter(|c| !c.is_control() || matches!(c, '\n' | '\t'));
    let mut short = String::from_iter(chars.by_ref().take(limit));
    short.extend(chars.next().map(|_| '…'));
    short
}

/// Escapes a text, and keeps its line breaks.
pub(crate) fn text(text: &str) -> String {
    let short = shortened(text.trim(), MAX_TEXT);
    let line = |line: &str| {
        let (mut escaped, mut is_start) = (String::new(), true);
        for c in line.trim().chars() {
            if "\\`*_[]<>&|~$".contains(c) || is_start && "#-+=.)".contains(c) {
                escaped.push('\\');
            }
            is_start &= c.is_ascii_digit();
            escaped.push(c);
        }
        escaped
    };
    Vec::from_iter(short.lines().map(line)).join("  \n")
}

/// Formats a text as a code span on one line.
pub(crate) fn code(text: &str) -> String {
    let text = shortened(text, MAX_CODE).replace('\n', " ");
    let longest = text.split(|c| c != '`').map(str::len).max().unwrap_or(0);
    let (fence, space) = (
        "`".repeat(longest + 1),
        if longest > 0 || text.is_empty() {
            " "
        } else {
            ""
        },
    );
    format!("{fence}{space}{text}{space}{fence}")
}
