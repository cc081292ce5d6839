//! Merges duplicate findings, and groups findings that differ only in their subject.

use std::collections::{HashMap, HashSet};

use ecow::EcoString;
use lint::Severity;
use lint::internal::{Message, PartKind, Scope};
use model::ComponentKey;

use crate::order::{compare, position};
use crate::resolved::{Finding, Report};

/// A finding merged with its duplicates from other entrypoints and components.
pub(crate) struct Group<'a> {
    /// The first occurrence.
    pub first: &'a Finding,
    /// All affected components, starting with the first occurrence's primary component.
    pub components: Vec<&'a ComponentKey>,
    /// All entrypoints, in order.
    pub entrypoints: Vec<&'a EcoString>,
    /// The most urgent scope in any entrypoint.
    pub scope: Option<Scope>,
}

/// Findings that report the same problem at different locations.
pub(crate) struct SimilarFindings<'a> {
    /// The first finding, which is printed in full.
    pub first: Group<'a>,
    /// The others, in order.
    pub others: Vec<Group<'a>>,
}

impl<'a> SimilarFindings<'a> {
    /// Returns the first finding.
    pub fn finding(&self) -> &'a Finding {
        self.first.first
    }

    /// Returns the most urgent scope of the findings.
    pub fn scope(&self) -> Option<Scope> {
        let others = self.others.iter().map(|group| group.scope);
        others.fold(self.first.scope, Ord::max)
    }

    /// Returns the number of findings.
    pub fn len(&self) -> usize {
        1 + self.others.len()
    }
}

/// Sorts and deduplicates findings, then groups similar ones.
pub(crate) fn similar_groups(report: &Report) -> Vec<SimilarFindings<'_>> {
    let mut similar_groups: Vec<SimilarFindings<'_>> = Vec::new();
    let mut by_key: HashMap<SimilarityKey<'_>, usize> = HashMap::new();
    for group in groups(report) {
        let key = SimilarityKey::of(group.first);
        let at = *by_key.entry(key).or_insert(similar_groups.len());
        match similar_groups.get_mut(at) {
            Some(similar) => similar.others.push(group),
            None => similar_groups.push(SimilarFindings {
                first: group,
                others: Vec::new(),
            }),
        }
    }
    similar_groups
}

/// Sorts findings and merges those with the same rule, severity, location and message.
pub(crate) fn groups(report: &Report) -> Vec<Group<'_>> {
    let mut findings = Vec::from_iter(report.findings());
    findings.sort_by(|a, b| compare(a, b));

    let mut groups: Vec<Group<'_>> = Vec::new();
    let mut by_content: HashMap<DuplicateKey<'_>, usize> = HashMap::new();
    let (mut components, mut entrypoints) = (HashSet::new(), HashSet::new());
    for finding in findings {
        let content = DuplicateKey::of(finding);
        let at = *by_content.entry(content).or_insert(groups.len());
        if at == groups.len() {
            groups.push(Group {
                first: finding,
                components: Vec::new(),
                entrypoints: Vec::new(),
                scope: None,
            });
        }

        if let Some(group) = groups.get_mut(at) {
            group.scope = group.scope.max(match finding.scope {
                Some(Scope::Defect) if report.follows_other_branch(&finding.entrypoint) => {
                    Some(Scope::OtherBranch)
                }
                scope => scope,
            });
            group.components.extend(
                finding
                    .components
                    .iter()
                    .filter(|key| components.insert((at, *key))),
            );
            if entrypoints.insert((at, &finding.entrypoint)) {
                group.entrypoints.push(&finding.entrypoint);
            }
        }
    }

    groups
}

/// The key by which duplicate findings are merged.
#[derive(PartialEq, Eq, Hash)]
struct DuplicateKey<'a> {
    rule: &'a str,
    severity: Severity,
    position: Option<(&'a str, u32, u32)>,
    message: &'a str,
    /// The component and object, which distinguish findings without a location.
    subject: Option<String>,
}

impl<'a> DuplicateKey<'a> {
    fn of(finding: &'a Finding) -> Self {
        let position = position(finding);
        let subject = position.is_none().then(|| {
            let component = finding.components.first();
            let component = component.map(ToString::to_string).unwrap_or_default();
            let object = finding.object.as_ref().map(ToString::to_string);
            format!("{component} {}", object.unwrap_or_default())
        });
        DuplicateKey {
            rule: finding.rule,
            severity: finding.severity,
            position,
            message: &finding.message,
            subject,
        }
    }
}

/// The key by which similar findings are grouped.
#[derive(PartialEq, Eq, Hash)]
struct SimilarityKey<'a> {
    rule: &'a str,
    severity: Severity,
    is_existing: bool,
    /// The cause, or else the message with a constant for the names of its component and object.
    pattern: Message,
}

impl<'a> SimilarityKey<'a> {
    fn of(finding: &'a Finding) -> Self {
        let mut subjects = Vec::new();
        if finding.cause.is_none() {
            subjects.extend(finding.components.first().map(ToString::to_string));
            if let Some(object) = &finding.object {
                subjects.push(format!("{}/{}", object.namespace, object.name));
                subjects.push(object.name.to_string());
            }
        }

        // Shards store only the text, and their merged report must equal that of a single run.
        let text = finding.cause.as_ref().unwrap_or(&finding.message);
        let pattern = Message::from(text.clone()).map_parts(|kind, part| match kind {
            PartKind::Quoted if subjects.iter().any(|it| it == part) => "*".into(),
            _ => part.into(),
        });
        SimilarityKey {
            rule: finding.rule,
            severity: finding.severity,
            is_existing: finding.is_existing(),
            pattern,
        }
    }
}
