//! Lists of words from which a crate guesses what a name or path means.

/// The part of a text that must equal a word.
#[derive(Clone, Copy, Debug)]
pub enum Position {
    /// The whole text.
    Whole,
    /// Its start.
    Start,
    /// Its end.
    End,
    /// Any part of it.
    Anywhere,
}

/// The words for one guess.
#[derive(Debug)]
pub struct WordList {
    /// The words. They must be in lower case if the list ignores case.
    pub words: &'static [&'static str],
    /// Where a word must occur.
    pub position: Position,
    /// Whether ASCII letters match in either case.
    pub ignores_case: bool,
    /// A text that matches.
    pub example: &'static str,
    /// A similar text that does not.
    pub counterexample: &'static str,
}

impl WordList {
    /// Whether a text has one of the words.
    pub fn matches(&self, text: &str) -> bool {
        let mut words = self.words.iter();
        let (bytes, length) = (text.as_bytes(), text.len());

        match self.position {
            Position::Whole => words.any(|word| self.equals(bytes, word)),
            Position::Start => {
                words.any(|word| word.len() <= length && self.equals(&bytes[..word.len()], word))
            }
            Position::End => words.any(|word| {
                word.len() <= length && self.equals(&bytes[length - word.len()..], word)
            }),
            Position::Anywhere if self.ignores_case => {
                let lower = text.to_ascii_lowercase();
                words.any(|word| lower.contains(word))
            }
            Position::Anywhere => words.any(|word| text.contains(word)),
        }
    }

    fn equals(&self, part: &[u8], word: &str) -> bool {
        if self.ignores_case {
            part.eq_ignore_ascii_case(word.as_bytes())
        } else {
            part == word.as_bytes()
        }
    }
}
