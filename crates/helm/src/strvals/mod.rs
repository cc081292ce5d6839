//! Parses command-line assignments such as `--set a.b[0]=c,d={e,f}`.
//!
//! Errors have Helm's messages. As in Helm, the values may be partly modified after an error
//! and should be discarded.

mod assigner;
mod text;
mod value;

use std::collections::BTreeMap;

use crate::data::Data;
use assigner::Assigner;
use text::Runes;

/// The syntax of assigned values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    /// `--set`: integers, `true`, `false` and `null` are typed, `{a,b}` is a list, and anything
    /// else is a string.
    Typed,
    /// `--set-string`: strings, or `{a,b}` for a list of strings.
    Text,
    /// `--set-json`: JSON, where an empty value is null.
    Json,
    /// `--set-literal`: one assignment, whose value is the rest as it is.
    Literal,
}

/// A callback that reads a file for `--set-file`.
pub type ReadFile<'r> = dyn FnMut(&str) -> Result<Vec<u8>, String> + 'r;

/// Applies assignments. If `values` is not a map, it is replaced by one.
pub fn assign(values: &mut Data, text: &[u8], form: Form) -> Result<(), String> {
    run(values, text, form, None)
}

/// Applies `--set-file` assignments, whose values name files to read.
pub fn assign_files(values: &mut Data, text: &[u8], read: &mut ReadFile<'_>) -> Result<(), String> {
    run(values, text, Form::Text, Some(read))
}

fn run(
    values: &mut Data,
    text: &[u8],
    form: Form,
    read: Option<&mut ReadFile<'_>>,
) -> Result<(), String> {
    if !matches!(values, Data::Map(_)) {
        *values = Data::Map(BTreeMap::new());
    }
    match values {
        Data::Map(map) => Assigner::new(Runes::new(text), form, read).all(map),
        _ => Ok(()),
    }
}

impl Data {
    /// Sets a value at a path, both in `--set` syntax. A quoted value is a string.
    pub fn set_at_path(&mut self, path: &str, value: &[u8]) -> Result<(), String> {
        let between = |quote: u8| value.first() == Some(&quote) && value.last() == Some(&quote);
        if !between(b'\'') && !between(b'"') {
            return assign(self, &joined(path, value), Form::Typed);
        }
        let is_quote = |byte: &u8| matches!(byte, b'\'' | b'"');
        let start = value.iter().take_while(|byte| is_quote(byte)).count();
        let value = value.get(start..).unwrap_or_default();
        let end = value.iter().rev().take_while(|byte| is_quote(byte)).count();
        let value = value.get(..value.len() - end).unwrap_or_default();
        assign(self, &joined(path, value), Form::Text)
    }

    /// Sets a literal string at a path in `--set` syntax.
    pub fn set_text_at_path(&mut self, path: &str, text: &[u8]) -> Result<(), String> {
        let mut escaped = Vec::with_capacity(text.len());
        for byte in text {
            if matches!(byte, b'\\' | b',' | b'[' | b']' | b'{' | b'}') {
                escaped.push(b'\\');
            }
            escaped.push(*byte);
        }
        assign(self, &joined(path, &escaped), Form::Text)
    }
}

fn joined(path: &str, value: &[u8]) -> Vec<u8> {
    [path.as_bytes(), b"=", value].concat()
}

#[cfg(test)]
mod tests;
