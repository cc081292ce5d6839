//! What a finding means for a running cluster. The text of `check` and `init` sort findings by it.

use serde::{Deserialize, Serialize};

use crate::advice::unfetched::is_unfetched;
use crate::compat::record;
use crate::finding::Absence;
use crate::framework::properties::{Blocking, properties};
use crate::{Evidence, Finding, Member, Severity};

/// What a finding means for a running cluster, from the least to the most urgent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Scope {
    /// A warning or note that only names resources which Git does not create.
    Outside,
    /// Any other warning or note, or a violation of the user's own requirements.
    Other,
    /// A warning about something that the cluster's record lacks.
    NotInRecord,
    /// A problem that only an empty cluster has.
    Rebuild,
    /// An error about something that an empty cluster lacks, and that a running one may have.
    Unproven,
    /// A defect of a cluster that follows another branch. It takes all entrypoints to see that, so
    /// only a report assigns it.
    OtherBranch,
    /// An error that holds whatever was created outside Git.
    Defect,
}

/// Returns the scope of a finding. A group has that of its most urgent member.
pub fn scope(finding: &Finding) -> Scope {
    let scopes = finding.members.iter().map(|it| of_member(finding, it));
    scopes
        .max()
        .unwrap_or_else(|| of_member(finding, &Member::default()))
}

fn of_member(finding: &Finding, member: &Member) -> Scope {
    let properties = properties(finding.rule);
    let absence = record::absence(member);

    if properties.is_requirement || finding.evidence == Evidence::Advice || is_unfetched(finding) {
        return Scope::Other;
    }
    if finding.rebuild_only {
        // Other warnings about an empty cluster are races, which end when Flux retries.
        let stops = finding.severity == Severity::Error
            || matches!(
                properties.blocking,
                Blocking::Cycle | Blocking::EmptyCluster
            );
        return if stops { Scope::Rebuild } else { Scope::Other };
    }

    if finding.severity < Severity::Error {
        return match absence {
            Some(Absence::Outside(_)) => Scope::Outside,
            Some(Absence::NotInRecord) if finding.severity == Severity::Warning => {
                Scope::NotInRecord
            }
            _ => Scope::Other,
        };
    }

    match absence {
        Some(Absence::Suspicious | Absence::Outside(_)) => Scope::Unproven,
        // A configured severity states a preference, and adds no evidence.
        Some(Absence::NotInRecord) if record::is_raised(member) => Scope::NotInRecord,
        _ if record::is_raised(member) => Scope::Other,
        None if properties.blocking == Blocking::EmptyCluster || finding.external.is_some() => {
            Scope::Unproven
        }
        Some(Absence::Proven | Absence::NotInRecord) | None => Scope::Defect,
    }
}
