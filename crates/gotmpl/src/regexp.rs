//! Go's `regexp`, for implementing template functions. Forwards to [`gostd::regexp`].

/// A compiled regular expression.
#[derive(Clone, Debug)]
pub struct Regexp(gostd::regexp::Regexp);

type Range = std::ops::Range<usize>;

impl Regexp {
    /// Compiles a pattern in Go's syntax. The error is Go's message.
    #[inline]
    pub fn new(pattern: &str) -> Result<Self, String> {
        gostd::regexp::Regexp::new(pattern).map(Regexp)
    }

    /// Whether `text` contains a match.
    #[inline]
    pub fn is_match(&self, text: &[u8]) -> bool {
        self.0.is_match(text)
    }

    /// Returns the first match.
    #[inline]
    pub fn find(&self, text: &[u8]) -> Option<Range> {
        self.0.find(text)
    }

    /// Returns up to `limit` matches, or all of them if `limit` is negative.
    #[inline]
    pub fn find_all(&self, text: &[u8], limit: i64) -> Vec<Range> {
        self.0.find_all(text, limit)
    }

    /// Replaces every match. `$1`, `$name` and `${name}` expand to groups, `$$` to a dollar
    /// sign.
    #[inline]
    pub fn replace_all(&self, text: &[u8], replacement: &[u8]) -> Vec<u8> {
        self.0.replace_all(text, replacement)
    }

    /// Replaces every match without expanding `$`.
    #[inline]
    pub fn replace_all_literal(&self, text: &[u8], replacement: &[u8]) -> Vec<u8> {
        self.0.replace_all_literal(text, replacement)
    }

    /// Splits at the matches into at most `limit` parts. A negative `limit` means no limit.
    #[inline]
    pub fn split<'t>(&self, text: &'t [u8], limit: i64) -> Vec<&'t [u8]> {
        self.0.split(text, limit)
    }
}

/// Escapes all metacharacters, so that the result matches `text` literally.
#[inline]
pub fn quote_meta(text: &[u8]) -> Vec<u8> {
    gostd::regexp::quote_meta(text)
}
