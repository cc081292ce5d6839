//! Flux Operator. A ResourceSet generates objects of any kind from its inputs.

use crate::entry::{Entry, Fact};

pub(super) const ENTRIES: &[Entry] = &[Entry::Kinds(
    "fluxcd.controlplane.io",
    &["ResourceSet"],
    &[Fact::CreatesUnknown(|_| true)],
)];
