//! Resource limits for untrusted input.

/// Limits for one input. The defaults accept real repositories and reject inputs designed to
/// exhaust memory or the stack.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Maximum size in bytes. Spans have 32-bit offsets, so values above 4 GiB have no effect.
    pub bytes: usize,
    /// Maximum nesting depth. Go allows 10,000, but callers that recurse over trees on a 2 MB
    /// stack should stay near the default.
    pub depth: usize,
    /// Maximum number of nodes in a document after alias expansion.
    pub nodes: usize,
}

impl Limits {
    /// Go's own nesting limit.
    pub const GO_DEPTH: usize = 10_000;
}

impl Default for Limits {
    fn default() -> Self {
        Limits {
            bytes: 256 << 20,
            depth: 1_000,
            nodes: 20_000_000,
        }
    }
}
