//! Splits a manifest into strings, and a string of any syntax into words. Each keeps its key.

use yaml::Node;

use super::is_variable_name;

/// A string of a manifest or of Helm values.
#[derive(Clone, Copy)]
pub struct Scalar<'a> {
    /// The key above [`Self::key`].
    pub section: &'a str,
    /// Its innermost key, the name of its variable, or the flag before it.
    pub key: &'a str,
    /// The string.
    pub value: &'a Node,
    /// Whether a mapping around it has `enabled: false`.
    pub is_disabled: bool,
}

/// Returns the strings below a node, in their order.
pub fn scalars(root: &Node) -> Vec<Scalar<'_>> {
    let mut found = Vec::new();
    collect(
        Scalar {
            section: "",
            key: "",
            value: root,
            is_disabled: false,
        },
        &mut found,
    );
    found
}

fn collect<'a>(outer: Scalar<'a>, found: &mut Vec<Scalar<'a>>) {
    let node = outer.value;
    if node.as_str().is_some() {
        return found.push(outer);
    }

    let mut flag = None;
    for value in node.items() {
        let key = flag.unwrap_or(outer.key);
        collect(
            Scalar {
                key,
                value,
                ..outer
            },
            found,
        );
        flag = value
            .as_str()
            .filter(|text| text.starts_with('-') && !text.contains(['=', ' ']));
    }

    let is_disabled =
        outer.is_disabled || node.get("enabled").and_then(Node::as_bool) == Some(false);
    for entry in node.entries() {
        let mut key = entry.key.as_str().unwrap_or_default();
        // An HTTP header has the same two fields, but not such a name.
        if key == "value"
            && let Some(name) = node.str_at(&["name"])
            && is_variable_name(name)
        {
            key = name;
        }
        collect(
            Scalar {
                section: outer.key,
                key,
                value: &entry.value,
                is_disabled,
            },
            found,
        );
    }
}

/// A word of a string.
#[derive(Clone, Copy)]
pub struct Word<'a> {
    /// The word before it without its colon, or the key of the string.
    pub key: &'a str,
    /// The word.
    pub text: &'a str,
    /// The last line up to it that has only a key, as `server:`.
    pub section: &'a str,
    pub(super) joint: Joint,
    /// What follows it in its line.
    pub(super) rest: &'a str,
}

/// What is between a word and its key.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Joint {
    /// As in `key=word`, `key: word` and `--key word`.
    Assignment,
    Comma,
    /// As in `listen 80`, and in prose.
    Space,
    /// A line break, or the dash of a list.
    Break,
}

/// Iterates over the words outside comments.
pub fn words<'a>(mut key: &'a str, text: &'a str) -> impl Iterator<Item = Word<'a>> {
    let mut lines = uncommented_lines(text);
    let mut rest = lines.next().unwrap_or_default();
    let mut section = heading(rest).unwrap_or_default();
    let mut joint = Joint::Assignment;

    std::iter::from_fn(move || {
        loop {
            let start = word_start(rest);
            match rest[..start]
                .bytes()
                .rfind(|byte| matches!(byte, b'=' | b','))
            {
                Some(_) if joint == Joint::Break => {}
                Some(b'=') => joint = Joint::Assignment,
                Some(_) => joint = Joint::Comma,
                None => {}
            }

            let text;
            (text, rest) = rest[start..].split_at(word_length(&rest[start..]));
            match text {
                "" => {
                    rest = lines.next()?;
                    section = heading(rest).unwrap_or(section);
                    joint = Joint::Break;
                }
                "-" => joint = Joint::Break,
                ":" => joint = Joint::Assignment,
                _ => {
                    let word = Word {
                        key,
                        text,
                        section,
                        joint,
                        rest,
                    };
                    key = text.trim_end_matches(':');
                    let is_key = text.ends_with(':') || text.starts_with('-');
                    joint = if is_key {
                        Joint::Assignment
                    } else {
                        Joint::Space
                    };
                    return Some(word);
                }
            }
        }
    })
}

fn heading(line: &str) -> Option<&str> {
    line.trim_end().strip_suffix(':')
}

pub(super) fn is_separator(c: char) -> bool {
    matches!(
        c,
        '"' | '\'' | '`' | ',' | ';' | '=' | '[' | ']' | '<' | '>' | '|'
    ) || c.is_whitespace()
}

/// Returns the length of the local IPv6 address that a string starts with. Its brackets are no list.
fn local_ipv6(text: &str) -> Option<usize> {
    ["[::]", "[::1]"]
        .into_iter()
        .find(|host| text.starts_with(host))
        .map(str::len)
}

fn word_start(text: &str) -> usize {
    let mut characters = text.char_indices();
    characters
        .find(|(at, c)| !is_separator(*c) || local_ipv6(&text[*at..]).is_some())
        .map_or(text.len(), |(at, _)| at)
}

fn word_length(text: &str) -> usize {
    let mut end = 0;
    while let Some(length) = text[end..].find(is_separator) {
        end += length;
        match local_ipv6(&text[end..]) {
            Some(length) => end += length,
            None => return end,
        }
    }
    text.len()
}

/// Returns the lines that are not comments in common configuration formats.
pub fn uncommented_lines(text: &str) -> impl Iterator<Item = &str> {
    text.lines()
        .map(str::trim_start)
        .filter(|line| !line.starts_with(['#', ';']) && !line.starts_with("//"))
}
