//! Splits a query into tokens.

use catalog::internal::Syntax;
use ecow::eco_format;

use super::{Parsed, Stop, invalid};

/// The symbols of two characters.
const PAIRS: [&str; 12] = [
    "==", "!=", "<=", ">=", "=~", "!~", "|=", "|~", "|>", "!>", "</", ">/",
];

/// The starts of what something else replaces before the query is parsed.
const PLACEHOLDERS: [&str; 4] = ["${", "$(", "%{", "{{"];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Word,
    /// A number, with any unit.
    Number,
    /// A string, with its quotes.
    String,
    Symbol,
    End,
}

#[derive(Clone, Copy)]
pub(super) struct Token<'t> {
    pub kind: Kind,
    pub text: &'t str,
    pub offset: usize,
}

impl Token<'_> {
    /// Whether it is a symbol, or a keyword in any case.
    pub fn is(self, text: &str) -> bool {
        self.text.eq_ignore_ascii_case(text)
    }

    pub fn is_any(self, texts: &[&str]) -> bool {
        texts.iter().any(|text| self.is(text))
    }

    /// Returns the value of a string. All three languages have the escapes of Go.
    pub fn unquote(self) -> Parsed<String> {
        let [mark, body @ .., _] = self.text.as_bytes() else {
            return invalid(self.offset, "unterminated quoted string");
        };
        if *mark == b'`' {
            return Ok(String::from_utf8_lossy(body).into_owned());
        }

        let (mut value, mut rest) = (Vec::new(), body);
        while !rest.is_empty() {
            let Some((_, next)) = gostd::strconv::unquote_char(rest, *mark, &mut value) else {
                return invalid(
                    self.offset,
                    "unknown escape sequence: double the backslash, or quote with backticks",
                );
            };
            rest = next;
        }
        Ok(String::from_utf8_lossy(&value).into_owned())
    }
}

/// Returns the tokens of a query, of which the last is [`Kind::End`].
pub(super) fn tokenize(syntax: Syntax, query: &str) -> Parsed<Vec<Token<'_>>> {
    let mut tokens = Vec::new();
    let mut rest = skip_blanks(syntax, query);
    let mut is_in_range = false;
    while let Some(first) = rest.chars().next() {
        let offset = query.len() - rest.len();
        if PLACEHOLDERS.iter().any(|start| rest.starts_with(start)) {
            return Err(Stop::Undecided);
        }

        let is_digit = |c: char| c.is_ascii_digit();
        let (kind, length) = if matches!(first, '"' | '\'' | '`') {
            let Some(length) = string_length(rest, first) else {
                return invalid(offset, "unterminated quoted string");
            };
            (Kind::String, length)
        } else if rest.strip_prefix('.').unwrap_or(rest).starts_with(is_digit) {
            (Kind::Number, number_length(rest))
        } else if syntax == Syntax::MetricsQl && rest.starts_with("$__") {
            // VictoriaMetrics reads Grafana's interval variables as the step.
            (Kind::Number, 1 + word_length(syntax, &rest[1..], true))
        } else if let length @ 1.. = word_length(syntax, rest, is_in_range) {
            (Kind::Word, length)
        } else if PAIRS.iter().any(|pair| rest.starts_with(pair)) {
            (Kind::Symbol, 2)
        } else if first.is_ascii_punctuation() {
            (Kind::Symbol, 1)
        } else {
            return invalid(offset, eco_format!("unexpected character {first:?}"));
        };

        is_in_range = first == '[' || is_in_range && first != ']';
        tokens.push(Token {
            kind,
            text: &rest[..length],
            offset,
        });
        rest = skip_blanks(syntax, &rest[length..]);
    }

    // Outside a string, an unknown value takes part in the syntax.
    let code = tokens.iter().filter(|token| token.kind != Kind::String);
    if yaml::unknown::contains_part(&code.map(|token| token.text).collect::<String>()) {
        return Err(Stop::Undecided);
    }

    tokens.push(Token {
        kind: Kind::End,
        text: "",
        offset: query.trim_end().len(),
    });
    Ok(tokens)
}

/// Skips white space and comments.
fn skip_blanks(syntax: Syntax, mut text: &str) -> &str {
    let is_logql = syntax == Syntax::LogQl;
    loop {
        text = text.trim_ascii_start();
        let end = if text.starts_with('#') || is_logql && text.starts_with("//") {
            "\n"
        } else if is_logql && text.starts_with("/*") {
            "*/"
        } else {
            return text;
        };
        text = text.split_once(end).map_or("", |(_, rest)| rest);
    }
}

fn string_length(text: &str, mark: char) -> Option<usize> {
    let mut characters = text.char_indices().skip(1);
    loop {
        match characters.next()? {
            (at, character) if character == mark => return Some(at + 1),
            (_, '\n') if mark != '`' => return None,
            (_, '\\') if mark != '`' => _ = characters.next(),
            _ => {}
        }
    }
}

fn number_length(text: &str) -> usize {
    let is_hex = text.starts_with("0x") || text.starts_with("0X");
    for (at, character) in text.char_indices() {
        let is_exponent_sign =
            matches!(character, '+' | '-') && !is_hex && text[..at].ends_with(['e', 'E']);
        if !(character.is_alphanumeric() || matches!(character, '.' | '_') || is_exponent_sign) {
            return at;
        }
    }
    text.len()
}

/// In a range, a colon starts the step. Elsewhere it is part of a name.
fn word_length(syntax: Syntax, text: &str, is_in_range: bool) -> usize {
    let mut characters = text.char_indices();
    while let Some((at, character)) = characters.next() {
        match character {
            '\\' if syntax == Syntax::MetricsQl => _ = characters.next(),
            ':' if !is_in_range => {}
            '.' if at > 0 && syntax != Syntax::LogQl => {}
            _ if character.is_alphanumeric() || character == '_' => {}
            _ => return at,
        }
    }
    text.len()
}
