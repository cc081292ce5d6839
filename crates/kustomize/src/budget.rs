//! Limits on the data that one build produces, as measured by [`Node::size`].

use std::cell::{Cell, OnceCell};

use ecow::eco_format;
use yaml::{Node, Span};

use crate::error::Error;

/// Maximum size of a loaded or generated object. The API server accepts 3 MiB of JSON.
const MAX_OBJECT_MIB: usize = 24;
/// Maximum size of all objects, and of all patches and labels once per target.
const MAX_BUILD_MIB: usize = 256;
/// Maximum size of the values that JSON patches, replacements and vars copy.
const MAX_COPIED_MIB: usize = 64;

/// The bytes that a build has produced.
#[derive(Default)]
pub(crate) struct Budget {
    added: Cell<usize>,
    copied: Cell<usize>,
    exceeded: OnceCell<Error>,
}

impl Budget {
    /// Charges a loaded or generated object.
    pub fn add_object(&self, object: &Node) -> Result<(), Error> {
        let size = object.size();
        self.check(size, MAX_OBJECT_MIB, "an object", "split it", object.span)?;
        self.add(size, 1, object.span)
    }

    /// Charges `size` bytes that are added to each of `targets` objects.
    pub fn add(&self, size: usize, targets: usize, span: Span) -> Result<(), Error> {
        self.added
            .update(|added| added.saturating_add(size.saturating_mul(targets)));
        self.check(
            self.added.get(),
            MAX_BUILD_MIB,
            "the build",
            "split it",
            span,
        )
    }

    /// Charges a copy of `value`.
    pub fn copy(&self, value: &Node, span: Span) -> Result<(), Error> {
        self.copied
            .update(|copied| copied.saturating_add(value.size()));
        let what = "the data copied by patches, replacements and vars";
        let remedy = "check for a value that is copied into itself";
        self.check(self.copied.get(), MAX_COPIED_MIB, what, remedy, span)
    }

    /// Returns the error for the first limit that was exceeded.
    pub fn exceeded(&self) -> Option<&Error> {
        self.exceeded.get()
    }

    fn check(
        &self,
        size: usize,
        max_mib: usize,
        what: &str,
        remedy: &str,
        span: Span,
    ) -> Result<(), Error> {
        if size <= max_mib << 20 {
            return Ok(());
        }
        let message = eco_format!("{what} exceeds the limit of {max_mib} MiB in memory; {remedy}");
        Err(self
            .exceeded
            .get_or_init(|| Error::new(message).at(span))
            .clone())
    }
}
