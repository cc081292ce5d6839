//! A finding with its files, lines and fixes.

use ecow::EcoString;
use lint::internal::{
    Fixability, OutsideResource, Scope, hashable, is_at_removed_line, origin, outside_resource,
    properties, scope,
};
use lint::{Evidence, FindingSource, Severity, Status};
use model::{ComponentKey, Identity};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use yaml::{SourceMap, Span};

use super::Location;
use crate::fingerprint::Key;

/// A [`lint::Finding`] whose spans are resolved. Fields with the same name have the same meaning.
#[derive(Clone)]
pub struct Finding {
    /// The rule's ID.
    pub rule: &'static str,
    pub(crate) name: &'static str,
    /// The severity after configuration.
    pub severity: Severity,
    pub(crate) evidence: Evidence,
    pub(crate) source: FindingSource,
    pub(crate) entrypoint: EcoString,
    /// The components, the primary one first.
    pub components: Vec<ComponentKey>,
    pub(crate) object: Option<Identity>,
    /// The location to show.
    pub location: Option<Location>,
    /// The location at which the rule has reported it, and on which the fingerprint depends.
    pub(crate) origin: Option<Location>,
    /// The Flux object of the primary component, if the finding has no location.
    pub(crate) owner: Option<Location>,
    /// Whether only the base has the line. The last note then states that.
    pub(crate) is_at_removed_line: bool,
    /// The problem.
    pub message: EcoString,
    /// The notes.
    pub details: Vec<Detail>,
    /// The remedy.
    pub help: Option<EcoString>,
    pub(crate) fix: Vec<Fix>,
    pub(crate) key: Key,
    pub(crate) rebuild_only: bool,
    /// What it means for a running cluster. Shards of earlier releases do not store that.
    pub(crate) scope: Option<Scope>,
    /// A value that is equal in the findings with the same cause.
    pub(crate) cause: Option<EcoString>,
    /// The occurrences.
    pub members: Vec<Member>,
    pub(crate) status: Option<Status>,
    /// Whether it fails a run whose threshold it reaches.
    pub(crate) can_fail: bool,
}

/// A note on a finding.
#[derive(Clone)]
pub struct Detail {
    /// The text.
    pub message: EcoString,
    /// The related location.
    pub location: Option<Location>,
    /// The related component.
    pub component: Option<ComponentKey>,
}

/// An edit that replaces bytes `start..end` of `file` with `text`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub(crate) struct Fix {
    /// The file.
    pub file: String,
    /// The start byte offset, inclusive.
    pub start: u32,
    /// The end byte offset, exclusive.
    pub end: u32,
    /// The new text.
    pub text: String,
}

impl Fix {
    /// Whether two edits overlap or touch.
    pub fn meets(&self, other: &Fix) -> bool {
        self.file == other.file && self.start <= other.end && other.start <= self.end
    }
}

/// One occurrence of a problem.
#[derive(Clone)]
pub struct Member {
    /// The index at which the notes of a merged finding start.
    pub first_note: Option<usize>,
    pub(crate) status: Option<Status>,
    pub(crate) is_external: bool,
    pub(crate) outside: Option<OutsideResource>,
    /// The index of the note that says why the finding is not certain.
    pub(crate) doubt_note: Option<usize>,
    pub(crate) fixability: Fixability,
}

/// The properties that decide whether a report lists a finding.
#[derive(Clone, Copy)]
pub(crate) struct Standing {
    pub rule: &'static str,
    pub severity: Severity,
    pub status: Option<Status>,
    pub is_advisory: bool,
}

impl Finding {
    /// Resolves a redacted finding. `owner` returns the span of a component's Flux object.
    pub fn new(
        finding: &lint::Finding,
        source_map: &SourceMap,
        owner: &dyn Fn(&ComponentKey) -> Option<Span>,
    ) -> Self {
        let location = Location::of(finding.span, source_map);
        let origin = match origin(finding) {
            span if span == finding.span => location.clone(),
            span => Location::of(span, source_map),
        };
        let needs_owner = location.is_none() || origin.is_none();
        let primary = finding.components.first().filter(|_| needs_owner);
        let owner = Location::of(primary.and_then(owner), source_map);
        let mut names = Vec::from_iter(finding.key_names().into_iter().map(String::from));
        if names.is_empty() {
            names.push(finding.opaque_key());
        }

        let mut key = Key::new(
            origin.as_ref().or(owner.as_ref()),
            finding.components.first(),
            finding.object.as_ref(),
            names,
        );
        key.mask(|text| hashable(finding, text).into_owned());

        let details = finding.details.iter().map(|detail| Detail {
            message: detail.message.clone(),
            location: Location::of(detail.span, source_map),
            component: detail.component.clone(),
        });

        let members = finding.members.iter().map(|member| Member {
            first_note: member.first_note,
            status: member.status,
            is_external: member.is_external,
            outside: outside_resource(member).cloned(),
            doubt_note: member.doubt.as_ref().and_then(|doubt| {
                let mut notes = finding.details.iter();
                notes.position(|note| note.message == *doubt)
            }),
            fixability: member.fixability,
        });

        let fixes = finding.fix.iter().filter_map(|fix| {
            let span = source_map.resolve(fix.span)?;
            Some(Fix {
                file: source_map.get(span.file)?.name.to_string(),
                start: span.start,
                end: span.end,
                text: fix.text.to_string(),
            })
        });

        Finding {
            rule: finding.rule,
            name: finding.name,
            severity: finding.severity,
            evidence: finding.evidence,
            source: finding.source,
            entrypoint: finding.entrypoint.clone(),
            components: finding.components.clone(),
            object: finding.object.clone(),
            location,
            origin,
            owner,
            is_at_removed_line: is_at_removed_line(finding),
            message: finding.message.clone(),
            details: details.collect(),
            help: finding.help.clone(),
            fix: fixes.collect(),
            key,
            rebuild_only: finding.rebuild_only,
            scope: Some(scope(finding)),
            cause: finding
                .cause
                .as_ref()
                .map(|cause| hashable(finding, cause).as_ref().into()),
            members: members.collect(),
            status: finding.status,
            can_fail: false,
        }
    }

    /// Returns the location, or else that of the primary component.
    pub(crate) fn site(&self) -> Option<&Location> {
        self.location.as_ref().or(self.owner.as_ref())
    }

    pub(crate) fn is_existing(&self) -> bool {
        self.status == Some(Status::Existing)
    }

    pub(crate) fn is_advisory(&self) -> bool {
        properties(self.rule).is_advisory(self.evidence)
    }

    /// Whether it fails a run with the given threshold.
    pub(crate) fn fails(&self, threshold: Severity) -> bool {
        self.can_fail && self.severity >= threshold
    }

    /// Returns the index of the first note of each finding that was merged into this one.
    pub(crate) fn merged_notes(&self) -> impl Iterator<Item = usize> {
        self.members.iter().filter_map(|member| member.first_note)
    }
}

impl From<&Finding> for Standing {
    fn from(finding: &Finding) -> Self {
        Standing {
            rule: finding.rule,
            severity: finding.severity,
            status: finding.status,
            is_advisory: finding.is_advisory(),
        }
    }
}

impl From<&lint::Finding> for Standing {
    fn from(finding: &lint::Finding) -> Self {
        Standing {
            rule: finding.rule,
            severity: finding.severity,
            status: finding.status,
            is_advisory: finding.is_advisory(),
        }
    }
}
