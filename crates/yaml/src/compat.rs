//! Deprecated names of renamed public items.

use crate::{FileId, Node};

#[doc(hidden)]
#[deprecated(note = "renamed to `SourceMap`")]
pub type Sources = crate::SourceMap;

#[doc(hidden)]
#[deprecated(note = "renamed to `parse_unambiguous`")]
pub fn alike(text: &str, file: FileId) -> Option<Vec<Node>> {
    crate::parse_unambiguous(text, file)
}

#[doc(hidden)]
#[deprecated(note = "renamed to `is_string_in_both_dialects`")]
pub fn is_text_to_both(node: &Node) -> bool {
    crate::is_string_in_both_dialects(node)
}

#[doc(hidden)]
#[deprecated(note = "renamed to `needs_quotes_in_1_1`")]
pub fn was_no_string(text: &str) -> bool {
    crate::needs_quotes_in_1_1(text)
}
