//! Finds the faults of an earlier revision that a change spreads, or touches without repairing them.

use std::collections::{BTreeSet, HashMap};

use ecow::{EcoString, eco_format};
use lint::internal::{Affected, Blocking, affected, near_misses, properties};
use lint::{Evidence, Finding, Member, Severity, Status};
use model::{ComponentKey, Identity};
use transition::internal::{Sides, replaces_pods, rolls_out};
use yaml::Span;

use super::objects::{Name, Objects, name};
use super::values;

/// The maximum number of notes that explain why one finding is new.
const MAX_NOTES: usize = 5;

/// The reason why a fault is new although the earlier revision has it.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Reason {
    Spreads(Identity),
    EditedValue,
    NearMiss,
    Restarts(Identity),
}

impl Reason {
    fn note(&self) -> EcoString {
        let effect = match self {
            Reason::Spreads(object) => eco_format!("extends it to `{object}`"),
            Reason::EditedValue => "edits the value without repairing it".into(),
            Reason::NearMiss => "adds something other than what is missing".into(),
            Reason::Restarts(object) => {
                eco_format!("replaces the pods of `{object}`, and the new ones cannot start")
            }
        };
        eco_format!("the base has this problem too, but the change {effect}")
    }
}

/// The rule, the cause and the object of an occurrence.
type Fault<'a> = (&'a str, &'a str, Option<Name<'a>>);

/// The faults of the earlier revision, under the names of the head.
struct Known<'a> {
    objects: &'a Objects<'a>,
    /// The finding of each member.
    members: HashMap<Fault<'a>, &'a Finding>,
    /// The severity of each fault that a rule lists as [`Affected`], once for each location.
    affected: HashMap<(&'a ComponentKey, Fault<'a>), Vec<Severity>>,
    /// The objects that have fewer faults in the head.
    improved: BTreeSet<Name<'a>>,
}

/// Sets the status of the members for which fingerprints would give the wrong answer.
pub(super) fn classify(findings: &mut [Finding], earlier: &[Finding], objects: &Objects<'_>) {
    let known = Known::new(earlier, findings, objects);
    let decisions: Vec<_> = findings.iter().map(|it| known.decide(it)).collect();

    for (finding, decision) in findings.iter_mut().zip(decisions) {
        for (member, status) in finding.members.iter_mut().zip(decision.statuses) {
            member.status = status.or(member.status);
        }
        for reason in decision.reasons.iter().take(MAX_NOTES).rev() {
            finding.prepend_note(reason.note());
        }
    }
}

/// The result for one finding.
#[derive(Default)]
struct Decision {
    /// The status of each member, unless its fingerprint decides.
    statuses: Vec<Option<Status>>,
    reasons: BTreeSet<Reason>,
}

impl<'a> Known<'a> {
    fn new(earlier: &'a [Finding], head: &'a [Finding], objects: &'a Objects<'a>) -> Self {
        let mut known = Known {
            objects,
            members: HashMap::new(),
            affected: HashMap::new(),
            improved: improved_objects(earlier, head, objects),
        };

        for finding in earlier {
            for member in &finding.members {
                known.members.insert(fault(finding, member), finding);
            }
            for site in affected(finding) {
                let object = name(objects.current(&site.object));
                let key = (finding.rule, site.cause.as_str(), Some(object));
                for owner in finding.members.iter().flat_map(|it| &it.component) {
                    let severities = known.affected.entry((owner, key)).or_default();
                    severities.push(finding.severity);
                }
            }
        }
        known
    }

    fn decide(&self, finding: &'a Finding) -> Decision {
        let mut decision = Decision::default();
        if finding.status.is_some() || finding.severity < Severity::Warning {
            return decision;
        }

        for member in &finding.members {
            let status = self.status(finding, member, &mut decision.reasons);
            decision.statuses.push(status);
        }
        decision
    }

    fn status(
        &self,
        finding: &'a Finding,
        member: &'a Member,
        reasons: &mut BTreeSet<Reason>,
    ) -> Option<Status> {
        if member.status == Some(Status::New) {
            return None;
        }

        let owner = member.component.as_ref()?;
        let old = self.members.get(&fault(finding, member));
        if old.is_some_and(|old| !near_misses(finding).is_subset(near_misses(old))) {
            reasons.insert(Reason::NearMiss);
            return Some(Status::New);
        }

        if !is_certain(finding, member) {
            return None;
        }
        if affected(finding).is_empty() {
            reasons.insert(old.and_then(|_| self.touch(finding, member, owner))?);
            return Some(Status::New);
        }

        // The fingerprint names at most the first object, which changes when that is repaired.
        let (new, has_old) = self.newly_affected(finding, owner);
        if new.is_empty() {
            return Some(Status::Existing);
        }
        if has_old {
            reasons.extend(new);
        }
        Some(Status::New)
    }

    /// Compares each location that a finding affects. Also returns whether any had the fault before.
    fn newly_affected(&self, finding: &'a Finding, owner: &ComponentKey) -> (Vec<Reason>, bool) {
        let (mut reasons, mut has_old) = (Vec::new(), false);
        let mut unmatched = HashMap::new();

        for site in affected(finding) {
            let key = (finding.rule, site.cause.as_str(), Some(name(&site.object)));
            let count = unmatched.entry(key).or_insert_with(|| {
                let severities = self.affected.get(&(owner, key)).into_iter().flatten();
                severities.filter(|old| **old >= finding.severity).count()
            });
            if *count == 0 {
                reasons.push(Reason::Spreads(site.object.clone()));
                continue;
            }

            *count -= 1;
            has_old = true;
            if self.is_site_edited(owner, site) {
                reasons.push(Reason::EditedValue);
            }
        }

        (reasons, has_old)
    }

    fn is_site_edited(&self, owner: &ComponentKey, site: &Affected) -> bool {
        // One string can have two faults, and the repair of either edits it.
        !self.improved.contains(&name(&site.object))
            && self.is_edited(owner, Some(&site.object), site.span) == Some(true)
    }

    /// Returns how the change touches a fault that the same object had before.
    fn touch(&self, finding: &Finding, member: &Member, owner: &ComponentKey) -> Option<Reason> {
        let properties = properties(finding.rule);

        // If the rule itself knows that an error exists, the base already needs a missing object.
        // The cluster may have that from outside Git.
        let is_proven_error = finding.severity == Severity::Error && member.status.is_none();

        if (is_proven_error || properties.is_about_value)
            && let Some(span) = finding.span
            && self.is_edited(owner, member.object.as_ref(), span) == Some(true)
        {
            return Some(Reason::EditedValue);
        }

        let object = member.object.as_ref()?;
        let loses_pods = is_proven_error
            && properties.blocking == Blocking::IfAwaited
            && !self.improved.contains(&name(object))
            && self.restarts(owner, object) == Some(true);
        loses_pods.then(|| Reason::Restarts(object.clone()))
    }

    /// Whether the value at a span differs, in an object or else in the values of its release.
    fn is_edited(
        &self,
        owner: &ComponentKey,
        object: Option<&Identity>,
        span: Span,
    ) -> Option<bool> {
        match object.and_then(|object| self.objects.versions(owner, object)) {
            // All that a template prints has the span of the chart's reference.
            Some(versions) if versions.head.template.is_none() => {
                let is_renamed = versions.base.identity.name != versions.head.identity.name;
                let is_whole_object = span == versions.head.node.span;
                if is_renamed || is_whole_object {
                    return None;
                }
                values::is_edited(versions.map(|object| &*object.node), span)
            }
            _ => values::is_edited(self.objects.values(owner)?, span),
        }
    }

    /// Whether a workload gets new pods, by a rollout or under a new name.
    fn restarts(&self, owner: &ComponentKey, workload: &Identity) -> Option<bool> {
        let Sides { base, head } = self.objects.versions(owner, workload)?;
        let [old, new] = [base, head].map(|it| it.node.path(&["spec", "template"]));

        let is_renamed = name(&base.identity) != name(&head.identity);
        Some(replaces_pods(head) && (is_renamed || rolls_out(&head.node) && !old?.same_value(new?)))
    }
}

fn fault<'a>(finding: &'a Finding, member: &'a Member) -> Fault<'a> {
    (finding.rule, &member.key, member.object.as_ref().map(name))
}

/// Whether a running cluster has a problem regardless of what exists outside Git.
fn is_certain(finding: &Finding, member: &Member) -> bool {
    (finding.evidence == Evidence::Authoritative || finding.severity == Severity::Error)
        && !finding.rebuild_only
        && finding.external.is_none()
        && member.doubt.is_none()
        && !member.is_external
}

/// Returns the objects in which the change repairs more faults than it adds.
fn improved_objects<'a>(
    earlier: &'a [Finding],
    head: &'a [Finding],
    objects: &'a Objects<'a>,
) -> BTreeSet<Name<'a>> {
    let mut balance: HashMap<Name<'a>, isize> = HashMap::new();
    for object in earlier.iter().flat_map(faulty_objects) {
        *balance.entry(name(objects.current(object))).or_default() += 1;
    }
    for object in head.iter().flat_map(faulty_objects) {
        *balance.entry(name(object)).or_default() -= 1;
    }

    balance.retain(|_, repaired| *repaired > 0);
    balance.into_keys().collect()
}

/// Returns the object of each occurrence of an error or warning about one revision.
fn faulty_objects(finding: &Finding) -> Vec<&Identity> {
    if finding.severity < Severity::Warning || finding.status == Some(Status::Transition) {
        return Vec::new();
    }

    match affected(finding) {
        [] => finding.members.iter().flat_map(|it| &it.object).collect(),
        sites => sites.iter().map(|site| &site.object).collect(),
    }
}
