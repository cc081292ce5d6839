//! Provenance: the set of facts that a value was derived from.

use std::sync::Arc;

use crate::Value;

/// A set of facts. Each is a number, typically an index into a table of the caller.
///
/// The result of every operation carries the union of the facts of the operands that it evaluated,
/// including conditions. Selecting from a list or map does not pick up the facts of other elements.
/// The empty set does not allocate.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Facts(Option<Arc<[u32]>>);

impl Facts {
    /// Returns the set of one fact.
    pub fn single(fact: u32) -> Facts {
        Facts(Some(Arc::new([fact])))
    }

    /// Returns the facts in ascending order.
    pub fn as_slice(&self) -> &[u32] {
        self.0.as_deref().unwrap_or_default()
    }

    /// Adds the facts of `other`.
    pub fn merge(&mut self, other: &Facts) {
        let Some(added) = &other.0 else { return };
        if self.0.is_none() {
            self.clone_from(other);
        } else if self != other {
            let mut all = [self.as_slice(), added].concat();
            all.sort();
            all.dedup();
            self.0 = Some(all.into());
        }
    }
}

impl Value {
    /// Attaches facts to the value.
    pub fn with_facts(self, mut facts: Facts) -> Value {
        if facts.0.is_none() {
            return self;
        }
        let value = self.detach(&mut facts);
        Value::Tracked(Arc::new((value, facts)))
    }

    /// Returns the facts of the value and of everything in it.
    pub fn facts(&self) -> Facts {
        match self {
            Value::Tracked(tracked) => {
                let mut facts = tracked.0.facts();
                facts.merge(&tracked.1);
                facts
            }
            Value::List(list) => list.summary().facts.clone(),
            Value::Map(map) => map.summary().facts.clone(),
            Value::Optional(Some(inner)) => inner.facts(),
            _ => Facts::default(),
        }
    }

    /// Returns the value without its own facts, for matching. Elements keep theirs.
    pub fn plain(&self) -> &Value {
        match self {
            Value::Tracked(tracked) => tracked.0.plain(),
            other => other,
        }
    }

    /// Moves the value's own facts into `facts`.
    pub(crate) fn detach(self, facts: &mut Facts) -> Value {
        match self {
            Value::Tracked(tracked) => {
                facts.merge(&tracked.1);
                tracked.0.clone().detach(facts)
            }
            other => other,
        }
    }
}
