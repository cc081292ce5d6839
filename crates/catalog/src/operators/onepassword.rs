//! 1Password Connect operator.

use crate::entry::{Entry, Fact, Name, SECRET};

pub(super) const ENTRIES: &[Entry] = &[Entry::Kinds(
    "onepassword.com",
    &["OnePasswordItem"],
    &[Fact::Creates(SECRET, Name::Own)],
)];
