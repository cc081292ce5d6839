//! Compiles the regular expressions of selectors, images and replacements.

use ecow::eco_format;
use gostd::regexp::Regexp;

use crate::error::Error;

/// Compiles a pattern in Go's syntax. The error quotes the whole pattern.
pub fn compile(pattern: &str) -> Result<Regexp, Error> {
    Regexp::new(pattern)
        .map_err(|_| Error::new(eco_format!("error parsing regexp: invalid: `{pattern}`")))
}
