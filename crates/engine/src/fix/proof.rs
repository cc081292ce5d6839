//! Compares the analyses before and after a batch of fixes.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

use ecow::EcoString;
use lint::{Finding, Member, Severity, Status};
use model::{Component, ComponentKey, State};
use yaml::{Node, SourceMap, Tag, Value};

use super::candidate::{Candidate, Id};
use super::{Analyses, plan};
use crate::Analysis;

/// The fields of `spec` that a safe fix may change.
const ORDERING_FIELDS: [&str; 2] = ["dependsOn", "retryInterval"];

/// The reason why a batch is not kept.
pub(super) struct Objection {
    pub reason: String,
    /// The fixes that cause it, as far as that is known.
    blamed: HashSet<Id>,
    /// Whether the blamed fixes would also fail alone.
    pub is_certain: bool,
}

impl Objection {
    /// Creates an objection to a whole batch.
    pub fn all(reason: impl Into<String>) -> Self {
        Objection {
            reason: reason.into(),
            blamed: HashSet::new(),
            is_certain: false,
        }
    }

    /// Creates the objection to new findings, of which it quotes `first`.
    pub fn new_finding(first: &Finding, all: &[Finding], batch: &[&Candidate]) -> Self {
        let cluster = match first.entrypoint.as_str() {
            "" => String::new(),
            entrypoint => format!(" in {entrypoint}"),
        };
        let is_near = |fix: &Candidate| {
            all.iter()
                .any(|it| fix.concerns(&it.entrypoint, &it.components))
        };
        let reason = format!("it leads to {}{cluster}: {}", first.rule, first.message);
        Objection::all(reason).blaming(batch, is_near)
    }

    fn blaming(self, batch: &[&Candidate], is_blamed: impl Fn(&Candidate) -> bool) -> Self {
        let blamed = batch.iter().filter(|it| is_blamed(it));
        Objection {
            blamed: blamed.map(|it| it.id.clone()).collect(),
            ..self
        }
    }

    pub fn blames(&self, candidate: &Candidate) -> bool {
        self.blamed.contains(&candidate.id)
    }
}

/// Returns a finding with one member only, and without its relation to a base.
pub(super) fn single(finding: &Finding, member: &Member) -> Finding {
    let mut member = member.clone();
    member.status = None;
    Finding {
        entrypoint: finding.entrypoint.clone(),
        components: member.component.iter().cloned().collect(),
        object: finding.object.clone(),
        message: finding.message.clone(),
        key: finding.key.clone(),
        cause: finding.cause.clone(),
        members: vec![member],
        details: Vec::new(),
        fix: Vec::new(),
        help: None,
        external: None,
        status: None,
        ..*finding
    }
}

/// Returns the members of the accepted findings as findings, by entrypoint.
fn members(
    analysis: &Analysis,
    accepts: impl Fn(&Finding) -> bool,
) -> BTreeMap<EcoString, Vec<Finding>> {
    let mut found: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for finding in analysis.findings().filter(|it| accepts(it)) {
        let members = finding.members.iter().map(|it| single(finding, it));
        found
            .entry(finding.entrypoint.clone())
            .or_default()
            .extend(members);
    }
    found
}

/// Returns the accepted members of `analysis`, each with its status in relation to `other`.
fn compare(
    analysis: &Analysis,
    other: &Analysis,
    accepts: &dyn Fn(&Finding) -> bool,
) -> Vec<Finding> {
    let (mut own, others) = (members(analysis, accepts), members(other, accepts));
    for (entrypoint, findings) in &mut own {
        let others = others.get(entrypoint).map_or(&[][..], Vec::as_slice);
        baseline::classify(findings, sources(analysis), others, sources(other));
    }
    own.into_values().flatten().collect()
}

fn sources(analysis: &Analysis) -> &SourceMap {
    analysis.snapshot().source_map()
}

/// Requires that the findings of a batch are gone, and that a safe one changes no object.
pub(super) fn require_effect(
    batch: &[&Candidate],
    before: &Analyses,
    after: &Analyses,
) -> Result<(), Objection> {
    if before.complete.len() != after.complete.len() {
        return Err(Objection::all("it changes which clusters can be checked"));
    }
    require_gone(batch, before, after)?;
    match batch.iter().all(|it| it.proposal.is_safe) {
        true => require_same_objects(batch, before, after),
        false => Ok(()),
    }
}

/// Requires that the findings of each fix are gone.
pub(super) fn require_gone(
    batch: &[&Candidate],
    before: &Analyses,
    after: &Analyses,
) -> Result<(), Objection> {
    let rules: HashSet<_> = batch.iter().map(|it| it.decision.rule).collect();
    let mut remaining = compare(&before.selected, &after.selected, &|it| {
        rules.contains(it.rule)
    });
    remaining.retain(|it| it.status == Some(Status::Existing));
    let is_same = |a: &Finding, b: &Finding| {
        let place = |it: &Finding| {
            it.members
                .first()
                .map(|it| (it.span, it.key.clone(), it.object.clone()))
        };
        (a.rule, &a.entrypoint, &a.components) == (b.rule, &b.entrypoint, &b.components)
            && place(a) == place(b)
    };
    let remains = |fix: &Candidate| {
        let mut findings = fix.findings.iter();
        plan::is_proposed_again(fix, &after.selected)
            || findings
                .any(|own| !plan::leaves(fix, own) && remaining.iter().any(|it| is_same(own, it)))
    };
    let objection = Objection::all("the finding remains after it").blaming(batch, remains);
    match objection.blamed.is_empty() {
        true => Ok(()),
        false => Err(Objection {
            is_certain: true,
            ..objection
        }),
    }
}

/// Returns the new errors, and the new warnings that take the place of a fixed finding.
pub(super) fn regressions(
    batch: &[&Candidate],
    before: &Analyses,
    after: &Analyses,
) -> Vec<Finding> {
    let rules: HashSet<_> = batch.iter().map(|it| it.decision.rule).collect();
    let matters = |it: &Finding| {
        let is_related = it.severity == Severity::Warning && rules.contains(it.rule);
        // An error of the base revision is not new, even if a failed build has hidden it.
        (it.severity == Severity::Error || is_related) && !it.is_existing()
    };
    let pairs = after.complete.iter().zip(&before.complete);
    let mut new: Vec<_> = pairs
        .flat_map(|(after, before)| compare(after, before, &matters))
        .collect();
    new.retain(|it| {
        // An edit of a shared file also concerns the same component in other clusters.
        let is_replacement = || {
            let mut fixed = batch.iter().flat_map(|fix| &fix.findings);
            fixed.any(|old| {
                old.rule == it.rule && old.components.iter().any(|key| it.components.contains(key))
            })
        };
        it.status == Some(Status::New)
            && (it.severity == Severity::Error || is_replacement())
            && !batch.iter().any(|fix| plan::leaves(fix, it))
    });
    new
}

/// Requires that the components which were rendered keep their objects.
fn require_same_objects(
    batch: &[&Candidate],
    before: &Analyses,
    after: &Analyses,
) -> Result<(), Objection> {
    let mut changed: Vec<(&str, ComponentKey)> = Vec::new();
    for (before, after) in before.complete.iter().zip(&after.complete) {
        let mut new: HashMap<_, Vec<&Component>> = HashMap::new();
        for rendered in after.snapshot().entrypoints() {
            for component in &rendered.components {
                new.entry((&rendered.entrypoint, &component.key))
                    .or_default()
                    .push(component);
            }
        }
        for rendered in before.snapshot().entrypoints() {
            for old in
                (rendered.components.iter()).filter(|it| matches!(it.state, State::Rendered(_)))
            {
                let mut new = new
                    .get(&(&rendered.entrypoint, &old.key))
                    .into_iter()
                    .flatten();
                if !new.any(|new| has_same_objects(old, new)) {
                    changed.push((&rendered.entrypoint, old.key.clone()));
                }
            }
        }
    }
    let is_near = |fix: &Candidate| {
        (changed.iter())
            .any(|(entrypoint, key)| fix.concerns(entrypoint, std::slice::from_ref(key)))
    };
    let Some((_, first)) = changed.first() else {
        return Ok(());
    };
    let reason = format!("it changes the rendered objects of `{first}`");
    Err(Objection::all(reason).blaming(batch, is_near))
}

fn has_same_objects(old: &Component, new: &Component) -> bool {
    let (old, new) = (old.objects(), new.objects());
    old.len() == new.len()
        && old.iter().zip(new).all(|(old, new)| {
            Arc::ptr_eq(&old.node, &new.node)
                || is_equivalent(&essence(&old.node), &essence(&new.node))
        })
}

/// Returns an object without the fields that a safe fix may change.
fn essence(object: &Node) -> Node {
    let mut object = object.clone();
    let api_version = object.str_at(&["apiVersion"]).unwrap_or_default();
    let group = api_version
        .rsplit_once('/')
        .unwrap_or_default()
        .0
        .to_owned();
    if group.ends_with(".toolkit.fluxcd.io") {
        for field in ORDERING_FIELDS {
            object.remove_path(&["spec", field]);
        }
    }
    // Flux adds this to the objects of a kustomization file without `resources`.
    object.remove_path(&["metadata", "annotations", "config.kubernetes.io/origin"]);
    if (object.path(&["metadata", "annotations"])).is_some_and(|it| it.entries().is_empty()) {
        object.remove_path(&["metadata", "annotations"]);
    }
    object.insert("apiVersion", Node::string(group));
    object
}

/// Compares nodes, ignoring the order of keys and whether a scalar is quoted.
fn is_equivalent(old: &Node, new: &Node) -> bool {
    match (&old.value, &new.value) {
        // The unquoted `yes` and `1.10` were rendered as `true` and `1.1`.
        (Value::Scalar(a), Value::Scalar(b)) => {
            a == b || old.tag != Tag::Str && new.tag == Tag::Str
        }
        (Value::Sequence(old), Value::Sequence(new)) => {
            old.len() == new.len()
                && old
                    .iter()
                    .zip(new)
                    .all(|(old, new)| is_equivalent(old, new))
        }
        (Value::Mapping(entries), Value::Mapping(others)) => {
            let others: HashMap<_, _> =
                others.iter().map(|it| (it.key.text(), &it.value)).collect();
            entries.len() == others.len()
                && (entries.iter()).all(|old| {
                    others
                        .get(&old.key.text())
                        .is_some_and(|new| is_equivalent(&old.value, new))
                })
        }
        _ => false,
    }
}
