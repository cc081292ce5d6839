//! The scanner for assignments.

use gotmpl::value::Str;

/// A cursor over runes.
pub(super) struct Runes {
    runes: Vec<char>,
    at: usize,
}

/// A word, and the rune that ended it; none at the end of the text.
pub(super) type Word = (Vec<char>, Option<char>);

impl Runes {
    /// Creates a cursor, decoding invalid UTF-8 as U+FFFD.
    pub fn new(text: &[u8]) -> Self {
        let runes = Str::from(text).text().chars().collect();
        Runes { runes, at: 0 }
    }

    pub fn peek(&self) -> Option<char> {
        self.runes.get(self.at).copied()
    }

    pub fn next(&mut self) -> Option<char> {
        let rune = self.peek()?;
        self.at += 1;
        Some(rune)
    }

    /// Reads a rune if it is the given one.
    pub fn eat(&mut self, rune: char) -> bool {
        let is = self.peek() == Some(rune);
        self.at += usize::from(is);
        is
    }

    /// Consumes input through the first rune in `ends`. With `escapes`, a backslash escapes the
    /// next rune.
    pub fn until(&mut self, ends: &str, escapes: bool) -> Word {
        let mut word = Vec::new();
        loop {
            match self.next() {
                Some('\\') if escapes => match self.next() {
                    Some(rune) => word.push(rune),
                    None => return (word, None),
                },
                Some(rune) if ends.contains(rune) => return (word, Some(rune)),
                Some(rune) => word.push(rune),
                None => return (word, None),
            }
        }
    }

    /// Returns the remaining input.
    pub fn rest(&self) -> String {
        self.runes
            .get(self.at..)
            .unwrap_or_default()
            .iter()
            .collect()
    }

    /// Skips `bytes` bytes.
    pub fn skip_bytes(&mut self, mut bytes: usize) {
        while bytes > 0 {
            let Some(rune) = self.next() else {
                return;
            };
            bytes = bytes.saturating_sub(rune.len_utf8());
        }
    }

    /// Skips whitespace and a comma. Returns whether it reached a comma or the end of input.
    pub fn blank(&mut self) -> bool {
        loop {
            match self.peek() {
                Some(rune) if rune.is_whitespace() => self.at += 1,
                Some(',') => {
                    self.at += 1;
                    return true;
                }
                Some(_) => return false,
                None => return true,
            }
        }
    }
}
