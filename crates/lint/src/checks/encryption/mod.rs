//! Changes after which a cluster may be unable to decrypt something. Nothing is decrypted here.

pub(crate) mod moved;
pub(crate) mod recipients;
pub(crate) mod sealed;
