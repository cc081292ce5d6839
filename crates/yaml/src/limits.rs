//! Resource limits for untrusted input.

use crate::{Error, ErrorKind, Node, Span};

/// The bytes that a node is assumed to occupy, apart from its text.
pub(crate) const NODE_BYTES: usize = 64;
/// Maximum size of the nodes that aliases add to one input.
pub(crate) const MAX_ALIASED_BYTES: usize = 32 << 20;

/// Limits for one input. The defaults accept real repositories and reject inputs designed to
/// exhaust memory or the stack.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Maximum size in bytes. Spans have 32-bit offsets, so values above 4 GiB have no effect.
    pub bytes: usize,
    /// Maximum nesting depth. Go allows 10,000, but callers that recurse over trees on a 2 MB
    /// stack should stay near the default.
    pub depth: usize,
    /// Maximum number of nodes in a document after alias expansion. [`crate::parse`] accepts
    /// four times as many in a file.
    pub nodes: usize,
}

impl Limits {
    /// Go's own nesting limit.
    pub const GO_DEPTH: usize = 10_000;

    /// Tighter limits for Kubernetes objects and Helm values, which the API server keeps small.
    pub const MANIFEST: Limits = Limits {
        bytes: 256 << 20,
        depth: 1_000,
        nodes: 1_000_000,
    };
}

impl Default for Limits {
    fn default() -> Self {
        Limits {
            nodes: 20_000_000,
            ..Limits::MANIFEST
        }
    }
}

/// The totals of the documents parsed from one input.
#[derive(Default)]
pub(crate) struct Totals {
    pub nodes: usize,
    pub aliased_bytes: usize,
}

impl Totals {
    /// Adds the document at `span`, and fails if the totals exceed a limit.
    pub(crate) fn add(
        &mut self,
        document: Totals,
        span: Span,
        limits: &Limits,
    ) -> Result<(), Error> {
        self.nodes = self.nodes.saturating_add(document.nodes);
        self.aliased_bytes = self.aliased_bytes.saturating_add(document.aliased_bytes);
        if self.aliased_bytes > MAX_ALIASED_BYTES {
            let cause = "document contains excessive aliasing";
            return Err(Error::new(ErrorKind::Limit, cause, span));
        }
        let max = limits.nodes.saturating_mul(4);
        if self.nodes > max {
            let cause = format!("file has more than {max} nodes");
            return Err(Error::new(ErrorKind::Limit, cause, span));
        }
        Ok(())
    }
}

impl Node {
    /// Estimates the bytes needed to copy and print the tree. Shared nodes count once per use.
    pub fn size(&self) -> usize {
        let mut size = self.own_size(0);
        let mut pending = vec![(self, 1)];
        while let Some((node, depth)) = pending.pop() {
            let entries = node.entries().iter();
            let children = entries.flat_map(|entry| [&entry.key, &entry.value]);
            children.chain(node.items()).for_each(|child| {
                size = size.saturating_add(child.own_size(depth));
                if !child.is_scalar() {
                    pending.push((child, depth + 1));
                }
            });
        }
        size
    }

    fn own_size(&self, depth: usize) -> usize {
        let text = self.text().map_or("", |text| text.as_str());
        // Indentation is negligible at ordinary depths. Printers may fold at any whitespace.
        let indentation = match depth {
            0..64 => 0,
            _ => text.split([' ', '\n']).count().saturating_mul(2 * depth),
        };
        indentation.saturating_add(NODE_BYTES + text.len())
    }
}
