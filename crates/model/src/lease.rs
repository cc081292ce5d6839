//! The lifetime of an entry in a cache that serves a sequence of edits.

/// The time for which a cache keeps an entry, counted in evictions.
///
/// Use extends it, so the result of one keystroke expires soon, whereas a build that served many
/// outlives a period in which the manifests that lead to it are invalid.
#[derive(Clone, Copy, Debug)]
pub struct Lease {
    is_used: bool,
    remaining: u8,
}

/// The lease of an entry that has just been used for the first time.
impl Default for Lease {
    fn default() -> Self {
        Lease {
            is_used: true,
            remaining: 0,
        }
    }
}

impl Lease {
    /// The most evictions that an unused entry survives.
    pub const MAX: u8 = 64;

    /// Records a use of the entry.
    pub fn renew(&mut self) {
        self.is_used = true;
    }

    /// Counts one eviction, and returns whether the entry stays. A used entry gains `extension`
    /// further evictions; if that is 0, only used entries stay.
    pub fn survives(&mut self, extension: u8) -> bool {
        if std::mem::take(&mut self.is_used) {
            self.remaining = self.remaining.saturating_add(extension).min(Self::MAX);
            return true;
        }
        let stays = self.remaining > 0 && extension > 0;
        self.remaining = self.remaining.saturating_sub(1);
        stays
    }
}
