//! Reconciliation times measured in a cluster.

use std::collections::BTreeMap;

use ecow::EcoString;

use crate::{ComponentKey, Duration};

/// The measured duration of one component.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Measured {
    /// The shortest time it took from its start to `Ready`, in nanoseconds.
    pub least: Duration,
    /// The longest time, at least `least`. Both are equal for a single measurement.
    pub most: Duration,
    /// Whether this is the mean or the last of many reconciliations. Most of those change
    /// nothing, so a bootstrap may take longer.
    pub average: bool,
    /// The origin of the measurement, as `file:line` or a file name.
    pub origin: EcoString,
}

impl Measured {
    /// Creates a single measurement.
    pub fn exactly(nanos: Duration, origin: impl Into<EcoString>) -> Self {
        Measured {
            least: nanos,
            most: nanos,
            average: false,
            origin: origin.into(),
        }
    }

    /// Merges two measurements. An exact measurement replaces an average.
    fn join(&mut self, other: Measured) {
        match (self.average, other.average) {
            (true, false) => *self = other,
            (false, true) => {}
            _ => {
                if other.most > self.most {
                    self.most = other.most;
                    self.origin = other.origin;
                }
                self.least = self.least.min(other.least);
            }
        }
    }
}

/// Measured durations by component.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Durations {
    by_key: BTreeMap<ComponentKey, Measured>,
}

impl Durations {
    /// Adds a measurement. A second one of the same component widens the
    /// first; a measurement replaces a mean.
    pub fn add(&mut self, key: ComponentKey, measured: Measured) {
        match self.by_key.get_mut(&key) {
            Some(known) => known.join(measured),
            None => {
                self.by_key.insert(key, measured);
            }
        }
    }

    /// Returns the measurement of a component.
    pub fn get(&self, key: &ComponentKey) -> Option<&Measured> {
        self.by_key.get(key)
    }

    /// Iterates over all measurements, sorted by key.
    pub fn iter(&self) -> impl Iterator<Item = (&ComponentKey, &Measured)> {
        self.by_key.iter()
    }

    /// Returns the number of measured components.
    pub fn len(&self) -> usize {
        self.by_key.len()
    }

    /// Whether nothing was measured.
    pub fn is_empty(&self) -> bool {
        self.by_key.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ComponentKind;

    fn key() -> ComponentKey {
        ComponentKey {
            kind: ComponentKind::Kustomization,
            namespace: "flux-system".into(),
            name: "apps".into(),
        }
    }

    #[test]
    fn measurements_widen_each_other_and_replace_means() {
        let mut durations = Durations::default();
        let mean = Measured {
            average: true,
            ..Measured::exactly(1, "metrics.txt:3")
        };
        durations.add(key(), mean.clone());
        durations.add(key(), Measured::exactly(40, "dump.json:7"));
        durations.add(key(), Measured::exactly(20, "other.json:7"));
        durations.add(key(), mean);
        let found = durations.get(&key()).expect("a measurement");
        assert_eq!((found.least, found.most), (20, 40));
        assert!(!found.average);
        assert_eq!(found.origin, "dump.json:7");
    }
}
