//! Lets one rule report a problem that two rules detect.
//!
//! A rule with `superseded_by` runs after the rule that it names, and is silent on the topics for
//! which that rule has actually made a finding. So it reports them itself if the other rule is off
//! or not selected. The findings count before suppression and classification: a problem that the
//! user has accepted, or that the base has too, does not return under another ID.

use config::Config;
use ecow::EcoString;
use link::{ClusterResourceRef, ResourceRef};
use model::{Identity, ObjectId};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::framework::properties::properties;
use crate::framework::sink::configured_severity;
use crate::{Rule, Severity, find};

/// Something about which more than one rule can report.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) enum Topic {
    /// The data of an object of the base.
    Data(ObjectId),
    /// The data of an object that is not rendered, because its component is suspended.
    InactiveData(Identity),
    /// The address of a Service that does not exist.
    MissingService {
        cluster: EcoString,
        namespace: EcoString,
        name: EcoString,
    },
    /// The Service behind a webhook that fails closed.
    WebhookService(ResourceRef),
    /// A Helm value that the chart of a release does not read.
    UnreadValue { release: usize, key: EcoString },
    /// A resource that may be created after a release has failed for the last time.
    LateResource {
        release: usize,
        resource: ResourceRef,
    },
    /// A malformed image reference.
    InvalidImage(EcoString),
    /// A value with which the kubelet does not start the pods of a workload.
    RefusedValue { workload: ObjectId, text: EcoString },
    /// A Go template of an object.
    Template { object: ObjectId, text: EcoString },
    /// The claims of a workload that only one pod or node can use.
    ExclusiveClaims(ObjectId),
    /// The name of a resource that is probably misspelt or removed.
    SuspiciousName(ClusterResourceRef),
    /// An import that a cycle leaves unsatisfied, by its index.
    BlockedImport(usize),
}

/// The topics that one run of a rule has dealt with.
#[derive(Default)]
pub(crate) struct Coverage {
    /// The topics of its findings, each with the highest severity.
    reported: FxHashMap<Topic, Severity>,
    /// The topics that it has examined, and for which it has found nothing to report.
    cleared: FxHashSet<Topic>,
}

impl Coverage {
    pub fn add_reported(&mut self, topic: Topic, severity: Severity) {
        let highest = self.reported.entry(topic).or_insert(severity);
        *highest = severity.max(*highest);
    }

    pub fn add_cleared(&mut self, topic: Topic) {
        self.cleared.insert(topic);
    }

    pub fn is_reported(&self, topic: &Topic) -> bool {
        self.reported.contains_key(topic)
    }

    pub fn is_cleared(&self, topic: &Topic) -> bool {
        self.cleared.contains(topic)
    }

    /// Whether a topic is reported or cleared.
    pub fn contains(&self, topic: &Topic) -> bool {
        self.is_reported(topic) || self.is_cleared(topic)
    }

    /// Iterates over the reported and the cleared topics, in no particular order.
    pub fn topics(&self) -> impl Iterator<Item = &Topic> {
        self.reported.keys().chain(&self.cleared)
    }

    /// Returns the part of the coverage of `superseding` that takes precedence over `rule`.
    ///
    /// The default severities are chosen with the overlap in mind. Configured ones are not, and
    /// lowering one rule to a note must not lower the other with it.
    pub fn superseding(&self, superseding: &Rule, rule: &Rule, config: &Config) -> Coverage {
        let own = configured_severity(config, rule);
        let is_default = own.is_none() && configured_severity(config, superseding).is_none();
        let minimum = if is_default {
            Severity::Info
        } else {
            own.unwrap_or(rule.severity)
        };

        let mut reported = self.reported.clone();
        reported.retain(|_, severity| *severity >= minimum);
        Coverage {
            reported,
            cleared: self.cleared.clone(),
        }
    }
}

/// Iterates over a rule, the rule that supersedes it, and so on.
pub(crate) fn chain(rule: &'static Rule) -> impl Iterator<Item = &'static Rule> {
    std::iter::successors(Some(rule), |rule| find(properties(rule.id).superseded_by?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::RULES;

    #[test]
    fn superseding_rules_exist_and_form_no_cycle() {
        for rule in RULES {
            let last = chain(rule).take(RULES.len()).last().unwrap();
            assert_eq!(properties(last.id).superseded_by, None, "{}", rule.id);
        }
    }
}
