//! A faster reader for the block style that generators write, as in CRDs and the output of charts.
//!
//! It descends by indentation and creates no tokens. At anything else, including every error, it
//! gives up, and the caller uses the full parser. Where it has a result, both agree on all fields.

use std::borrow::Cow;

use ecow::EcoVec;
use memchr::{memchr, memchr2, memchr3};

use super::blank::leading_spaces;
use super::chars::byte;
use super::scanner::Scanner;
use super::tag::implicit;
use super::token::Dialect;
use crate::{Comments, Entry, FileId, Limits, Node, Span, Style, Tag, Tagging, Text, Value};

/// The reader recurses, so deeper documents are left to the full parser.
const MAX_DEPTH: usize = 64;
/// Well below the length at which a key needs a `?`.
const MAX_KEY_LEN: usize = 512;
/// The indentation of the end of the input.
const END: i32 = -1;

/// Reads a document without forbidden characters. Also returns the number of its nodes.
pub(crate) fn document(
    text: &str,
    dialect: Dialect,
    (file, base): (FileId, usize),
    limits: &Limits,
) -> Option<(Node, usize)> {
    let is_special = ['\u{85}', '\u{2028}', '\u{2029}', '\u{FEFF}'];
    if limits.depth <= MAX_DEPTH
        || memchr2(b'\t', b'\r', text.as_bytes()).is_some()
        || !text.is_ascii() && is_special.iter().any(|c| text.contains(*c))
    {
        return None;
    }

    let mut reader = Reader {
        scanner: Scanner::new(text, dialect),
        src: text.as_bytes(),
        skips_comments: dialect == Dialect::V2,
        file,
        base,
        indent: END,
        last_end: 0,
        nodes_left: limits.nodes,
        entries: Vec::new(),
        items: Vec::new(),
    };
    let header = reader.header();
    reader.next_line()?;

    let mut root = reader.collection(0)?;
    if !header.is_empty() {
        let first = root.entries_mut()?.make_mut().first_mut()?;
        first.key.comments = Comments::new(header.into(), Text::new(), Text::new());
    }

    (reader.indent == END).then(|| (root, limits.nodes - reader.nodes_left))
}

struct Reader<'a> {
    /// The position. It also reads quoted and block scalars.
    scanner: Scanner<'a>,
    src: &'a [u8],
    /// Whether the dialect discards comments. Otherwise only a header is supported.
    skips_comments: bool,
    file: FileId,
    base: usize,
    /// The indentation of the next line with content, once a value is complete.
    indent: i32,
    /// The end of the last scalar or indicator.
    last_end: usize,
    nodes_left: usize,
    /// The children of the open collections.
    entries: Vec<Entry>,
    items: Vec<Node>,
}

/// The text between two line breaks that a plain scalar covers.
struct Words<'a> {
    text: &'a str,
    /// Whether a `:` follows, which makes it a key.
    is_key: bool,
}

impl<'a> Reader<'a> {
    fn rest(&self) -> &'a [u8] {
        self.src.get(self.scanner.pos..).unwrap_or_default()
    }

    fn skip_spaces(&mut self) {
        self.scanner.pos += leading_spaces(self.rest());
    }

    fn skip_line_rest(&mut self) {
        let rest = self.rest();
        self.scanner.pos += memchr(b'\n', rest).unwrap_or(rest.len());
    }

    fn skip_comment_lines(&mut self) {
        while self.scanner.here(0) == b'#' {
            self.skip_line_rest();
            self.scanner.pos = self.src.len().min(self.scanner.pos + 1);
        }
    }

    fn is_separator(&self, at: usize) -> bool {
        matches!(byte(self.src, at), b' ' | b'\n' | 0)
    }

    fn at_item(&self) -> bool {
        self.scanner.here(0) == b'-' && self.is_separator(self.scanner.pos + 1)
    }

    /// Skips a leading `---`. Returns the comment lines that directly precede the first key.
    fn header(&mut self) -> &'a str {
        if self.skips_comments {
            self.skip_comment_lines();
        }
        if self.rest().starts_with(b"---\n") {
            self.scanner.pos += 4;
        }

        let start = self.scanner.pos;
        if !self.skips_comments {
            self.skip_comment_lines();
        }
        if !self.scanner.here(0).is_ascii_alphabetic() {
            self.scanner.pos = start;
        }

        self.scanner.line_start = self.scanner.pos;
        let lines = self.scanner.slice(start, self.scanner.pos);
        lines.strip_suffix('\n').unwrap_or(lines)
    }

    /// Moves from the start of a line to the next content. Returns the number of blank lines, or
    /// `Some(None)` if it passed a comment.
    fn next_line(&mut self) -> Option<Option<usize>> {
        let mut blank_lines = Some(0);
        loop {
            self.skip_spaces();
            match self.scanner.here(0) {
                b'\n' => {
                    blank_lines = blank_lines.map(|count| count + 1);
                    self.scanner.take_break(1);
                }
                b'#' if self.skips_comments => {
                    blank_lines = None;
                    self.skip_line_rest();
                }
                b'#' => return None,
                0 => {
                    self.indent = END;
                    return Some(blank_lines);
                }
                _ => {
                    self.indent = self.column()?;
                    let is_marker = self.indent == 0 && self.scanner.document_marker();
                    return (!is_marker).then_some(blank_lines);
                }
            }
        }
    }

    /// Only spaces and dashes precede the position, so bytes are characters.
    fn column(&self) -> Option<i32> {
        (self.scanner.pos - self.scanner.line_start).try_into().ok()
    }

    /// Like [`Reader::next_line`], from the end of the content of a line.
    fn end_line(&mut self) -> Option<Option<usize>> {
        self.skip_spaces();
        match self.scanner.here(0) {
            b'\n' => self.scanner.take_break(1),
            b'#' if byte(self.src, self.scanner.pos - 1) == b' ' => {}
            0 => {}
            _ => return None,
        }
        self.next_line()
    }

    fn node(&mut self, value: Value, tag: Tag, style: Style, start: usize) -> Option<Node> {
        self.nodes_left = self.nodes_left.checked_sub(1)?;
        Some(Node {
            value,
            tag,
            style,
            tagging: Tagging::Implied,
            unknown: false,
            comments: Comments::NONE,
            span: Span::new(self.file, self.base + start, self.base + self.last_end),
        })
    }

    fn scalar(&mut self, text: &str, style: Style, start: usize) -> Option<Node> {
        let tag = Some(implicit(text, style)).filter(|tag| *tag != Tag::Merge)?;
        self.node(Value::Scalar(text.into()), tag, style, start)
    }

    /// Reads the block collection that starts here.
    fn collection(&mut self, depth: usize) -> Option<Node> {
        let (start, column) = (self.scanner.pos, self.column()?);
        if depth >= MAX_DEPTH {
            return None;
        }

        if self.at_item() {
            let first = self.items.len();
            loop {
                let item = self.value(column, true, depth)?;
                self.items.push(item);
                if self.indent != column || !self.at_item() {
                    break;
                }
            }
            let items = Value::Sequence(collect(self.items.drain(first..)));
            return self.node(items, Tag::Seq, Style::Plain, start);
        }

        let first = self.entries.len();
        loop {
            let key = self.key()?;
            let value = self.value(column, false, depth)?;
            self.entries.push(Entry { key, value });
            // Deeper indentation is an error, at which every enclosing collection also ends.
            if self.indent != column {
                break;
            }
        }

        let entries = Value::Mapping(collect(self.entries.drain(first..)));
        self.node(entries, Tag::Map, Style::Plain, start)
    }

    /// Reads a key, up to its `:`.
    fn key(&mut self) -> Option<Node> {
        let (start, line) = (self.scanner.pos, self.scanner.line);
        let key = match self.scanner.here(0) {
            b'\'' | b'"' => self.quoted()?,
            _ => {
                let words = self.first_words()?;
                self.scalar(words.text, Style::Plain, start)?
            }
        };

        let is_simple = self.scanner.here(0) == b':'
            && self.is_separator(self.scanner.pos + 1)
            && self.scanner.line == line
            && self.scanner.pos - start <= MAX_KEY_LEN;

        // These keys can interact with merges.
        let is_special = key.tag == Tag::Null || key.text().is_some_and(|text| text == "<<");
        (is_simple && !is_special).then_some(key)
    }

    /// Reads the `:` or `-` here and the value after it, in a collection at `column`.
    fn value(&mut self, column: i32, is_item: bool, depth: usize) -> Option<Node> {
        self.scanner.pos += 1;
        self.last_end = self.scanner.pos;
        self.skip_spaces();

        let start = self.scanner.pos;
        match self.scanner.here(0) {
            b'\n' | b'#' | 0 => {
                self.end_line()?;
                if self.indent > column || !is_item && self.indent == column && self.at_item() {
                    self.collection(depth + 1)
                } else {
                    self.scalar("", Style::Plain, self.last_end)
                }
            }
            b'-' if is_item && self.at_item() => self.collection(depth + 1),
            b'|' | b'>' => self.block_scalar(column),
            b'[' | b'{' => {
                let node = self.flow_collection(depth + 1)?;
                self.end_line().map(|_| node)
            }
            b'\'' | b'"' => {
                let line_start = self.scanner.line_start;
                let node = self.quoted()?;
                if is_item && self.scanner.here(0) == b':' {
                    self.nodes_left += 1;
                    (self.scanner.pos, self.scanner.line_start) = (start, line_start);
                    return self.collection(depth + 1);
                }
                self.end_line().map(|_| node)
            }
            _ => {
                let words = self.first_words()?;
                if !words.is_key {
                    return self.plain(words.text, start, column);
                }
                self.scanner.pos = start;
                is_item.then(|| self.collection(depth + 1))?
            }
        }
    }

    fn first_words(&mut self) -> Option<Words<'a>> {
        let is_indicator = matches!(
            self.scanner.here(0),
            0 | b'?'
                | b':'
                | b','
                | b'['
                | b']'
                | b'{'
                | b'}'
                | b'#'
                | b'&'
                | b'*'
                | b'!'
                | b'|'
                | b'>'
                | b'%'
                | b'@'
                | b'`'
        );
        (!is_indicator && !self.at_item()).then(|| self.words())
    }

    /// Reads a plain scalar up to the end of the line, a comment or the `:` of a key.
    fn words(&mut self) -> Words<'a> {
        let start = self.scanner.pos;
        let mut end = start;
        let is_key = loop {
            let rest = self.src.get(end..).unwrap_or_default();
            end += memchr3(b':', b'#', b'\n', rest).unwrap_or(rest.len());
            match byte(self.src, end) {
                b':' if self.is_separator(end + 1) => break true,
                b'#' if byte(self.src, end - 1) == b' ' => break false,
                b':' | b'#' => end += 1,
                _ => break false,
            }
        };

        let text = self.scanner.slice(start, end).trim_end_matches(' ');
        (self.scanner.pos, self.last_end) = (end, start + text.len());
        Words { text, is_key }
    }

    /// Folds the lines that continue a plain scalar into its `first` one.
    fn plain(&mut self, first: &'a str, start: usize, column: i32) -> Option<Node> {
        let mut text = Cow::Borrowed(first);
        while let Some(blank_lines) = self.end_line()?.filter(|_| self.indent > column) {
            let words = Some(self.words()).filter(|words| !words.is_key)?;
            let text = text.to_mut();
            match blank_lines {
                0 => text.push(' '),
                _ => text.extend(std::iter::repeat_n('\n', blank_lines)),
            }
            text.push_str(words.text);
        }
        self.scalar(&text, Style::Plain, start)
    }

    fn quoted(&mut self) -> Option<Node> {
        let is_single = self.scanner.here(0) == b'\'';
        self.scanner.quoted_scalar(is_single).ok()?;
        self.scanned()
    }

    fn block_scalar(&mut self, column: i32) -> Option<Node> {
        self.scanner.indent = column;
        let is_literal = self.scanner.here(0) == b'|';
        self.scanner.block_scalar(is_literal).ok()?;
        let node = self.scanned().filter(|_| self.scanner.waiting.is_empty())?;
        // The scanner has stopped in the indentation of the next line.
        self.next_line().map(|_| node)
    }

    /// Returns the scalar that the scanner has just read.
    fn scanned(&mut self) -> Option<Node> {
        let (text, style, (start, end)) = self.scanner.take_scalar()?;
        self.last_end = end;
        self.scalar(&text, style, start)
    }

    /// Reads a flow collection on one line.
    fn flow_collection(&mut self, depth: usize) -> Option<Node> {
        if depth >= MAX_DEPTH {
            return None;
        }
        let start = self.scanner.pos;
        let is_map = self.scanner.here(0) == b'{';
        let closer = if is_map { b'}' } else { b']' };
        let (first_entry, first_item) = (self.entries.len(), self.items.len());

        loop {
            self.scanner.pos += 1;
            self.skip_spaces();
            if self.scanner.here(0) == closer {
                break;
            }

            if is_map {
                let entry = self.flow_entry(depth)?;
                self.entries.push(entry);
            } else {
                let item = self.flow_value(depth)?;
                self.items.push(item);
            }

            self.skip_spaces();
            match self.scanner.here(0) {
                b',' => {}
                next if next == closer => break,
                _ => return None,
            }
        }

        self.scanner.pos += 1;
        self.last_end = self.scanner.pos;
        if is_map {
            let entries = Value::Mapping(collect(self.entries.drain(first_entry..)));
            self.node(entries, Tag::Map, Style::Flow, start)
        } else {
            let items = Value::Sequence(collect(self.items.drain(first_item..)));
            self.node(items, Tag::Seq, Style::Flow, start)
        }
    }

    fn flow_entry(&mut self, depth: usize) -> Option<Entry> {
        let start = self.scanner.pos;
        let key = self.flow_word().filter(|key| key.tag != Tag::Null)?;
        if !self.rest().starts_with(b": ") || self.scanner.pos - start > MAX_KEY_LEN {
            return None;
        }

        self.scanner.pos += 1;
        self.skip_spaces();
        let value = self.flow_value(depth)?;
        Some(Entry { key, value })
    }

    fn flow_value(&mut self, depth: usize) -> Option<Node> {
        match self.scanner.here(0) {
            b'[' | b'{' => self.flow_collection(depth + 1),
            b'\'' | b'"' => self.quoted(),
            _ => self.flow_word(),
        }
    }

    fn flow_word(&mut self) -> Option<Node> {
        if !self.scanner.here(0).is_ascii_alphanumeric() {
            return None;
        }

        let start = self.scanner.pos;
        let is_word = |byte: &&u8| byte.is_ascii_alphanumeric() || b"-./_".contains(byte);
        self.scanner.pos += self.rest().iter().take_while(is_word).count();
        self.last_end = self.scanner.pos;
        let word = self.scanner.slice(start, self.last_end);
        self.scalar(word, Style::Plain, start)
    }
}

fn collect<T: Clone>(children: impl ExactSizeIterator<Item = T>) -> EcoVec<T> {
    let mut collected = EcoVec::with_capacity(children.len());
    collected.extend(children);
    collected
}

#[cfg(test)]
mod tests;
