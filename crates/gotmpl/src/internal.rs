//! Items for the other crates of fluxlint. They are not part of the supported API.

use crate::value::{List, Value};

/// Whether anything has read the elements of a list, or their number.
pub fn is_read(list: &List) -> bool {
    list.is_read()
}

/// Returns the elements of a list without affecting [`is_read`].
pub fn peek(list: &List) -> &[Value] {
    list.peek()
}
