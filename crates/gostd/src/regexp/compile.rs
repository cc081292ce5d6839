//! Compilation of a pattern.

use super::{Regexp, syntax};

/// The reason why a pattern does not compile.
#[derive(Clone, Debug)]
pub struct RegexpError {
    /// Go's message.
    pub message: String,
    /// Whether the pattern only exceeds a limit of the `regex` crate, so that Go may accept it.
    pub is_unsupported: bool,
}

/// Compiles a pattern in Go's syntax.
pub fn compile_regexp(pattern: &str) -> Result<Regexp, RegexpError> {
    let translated = syntax::translate(pattern).map_err(|e| RegexpError {
        message: format!("error parsing regexp: {}: `{}`", e.reason, e.part),
        is_unsupported: false,
    })?;
    regex::bytes::RegexBuilder::new(&translated)
        .size_limit(50 << 20)
        .nest_limit(500)
        .build()
        .map(Regexp)
        .map_err(|_| RegexpError {
            message: format!(
                "error parsing regexp: expression is too large or not supported: `{pattern}`"
            ),
            is_unsupported: true,
        })
}
