//! Delays between events.

/// A duration that is known only as an interval, in nanoseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Delay {
    /// The minimum duration.
    pub best: u64,
    /// The maximum duration, or `None` if unbounded.
    pub worst: Option<u64>,
}

/// Defaults to [`Delay::ZERO`]. A derived default would be unbounded.
impl Default for Delay {
    fn default() -> Self {
        Delay::ZERO
    }
}

impl Delay {
    /// No delay.
    pub const ZERO: Delay = Delay {
        best: 0,
        worst: Some(0),
    };

    /// Creates a delay between zero and `worst`.
    pub fn up_to(worst: u64) -> Self {
        Self::between(0, worst)
    }

    /// Creates a delay between `best` and `worst`.
    pub fn between(best: u64, worst: u64) -> Self {
        Delay {
            best: best.min(worst),
            worst: Some(worst),
        }
    }

    /// Creates an unbounded delay of at least `best`.
    pub fn unlimited(best: u64) -> Self {
        Delay { best, worst: None }
    }

    /// Adds two delays, saturating on overflow.
    pub fn plus(self, other: Delay) -> Self {
        Delay {
            best: self.best.saturating_add(other.best),
            worst: self
                .worst
                .zip(other.worst)
                .map(|(a, b)| a.saturating_add(b)),
        }
    }
}
