//! Finds misspelled fields of custom resources where no rendered CRD declares the fields.
//!
//! The installed operator may have any field, so only a near miss of a known name is reported. The
//! evidence is, in order: the embedded outline of the kind, other objects of the kind, and the
//! words of other APIs.

use std::collections::BTreeMap;

use config::Level;
use rayon::prelude::*;
use rustc_hash::{FxHashMap, FxHashSet};
use schema::internal::{
    Correction, Dictionary, Reference, Site, Survey, UndeclaredField, has_outline, is_slip, survey,
    with_correction,
};
use schema::{Violation, ViolationKind as Kind};
use yaml::{Node, Span};

use crate::cache::Check;
use crate::composite::Composites;
use crate::{Applied, Cluster, Diagnostic, RuleId, describe, objects};

/// A field that is written in more locations than this is taken to work.
const MAX_REPEATED: usize = 2;
/// The maximum number of sibling fields that a name is compared with.
const MAX_SIBLINGS: usize = 500;

/// The API group, the kind, and the path of a mapping without list indices.
type Position<'a> = (&'a str, &'a str, String);

/// The undeclared fields that the repository's manifests set.
#[derive(Default)]
struct Usage<'a> {
    locations: FxHashMap<Position<'a>, BTreeMap<&'a str, FxHashSet<Span>>>,
    dictionary: Dictionary,
}

pub(crate) fn check(cluster: &Cluster<'_>) -> Vec<Diagnostic> {
    let composites = Composites::new(cluster);
    let surveys: Vec<_> = cluster
        .objects
        .par_iter()
        .filter_map(|applied| {
            let reference = reference(cluster, &composites, applied)?;
            let run = || {
                let found = survey(&applied.node, reference);
                (!found.undeclared.is_empty() || !found.mistyped.is_empty()).then_some(found)
            };
            let mut found = match reference {
                // The record of a passed check does not cover Crossplane's definitions.
                Reference::Partial(_) => run()?,
                _ => cluster.unless_passed(Check::Spelling, applied, run)?,
            };

            let node = objects::traceable(applied);
            if applied.object.template.is_some() {
                found = survey(&node, reference);
            }

            Some((applied, node, found))
        })
        .collect();
    if surveys.is_empty() {
        return Vec::new();
    }

    let usage = Usage::new(cluster, &surveys);
    let mut diagnostics = Vec::new();
    for (applied, node, found) in &surveys {
        let unknown = found
            .undeclared
            .iter()
            .filter_map(|field| usage.diagnose(applied, field));
        let mistyped = found.mistyped.iter().map(|violation| {
            let reason = format!("in the embedded schema of this kind, {violation}");
            (violation.clone(), reason)
        });
        for (violation, reason) in unknown.chain(mistyped) {
            diagnostics.extend(report(cluster, applied, node, &violation, reason));
        }
    }

    diagnostics
}

/// Returns what to compare an object with, or `None` if it is not surveyed.
fn reference<'a>(
    cluster: &'a Cluster<'_>,
    composites: &'a Composites,
    applied: &Applied<'_>,
) -> Option<Reference<'a>> {
    let identity = &applied.object.identity;
    let (api_version, kind) = (applied.api_version(), identity.kind.as_str());
    if kubeapi::is_builtin(&identity.group) || kubeapi::is_flux(&identity.group) {
        return None;
    }

    let is_from_chart = applied.object.template.is_some();
    if !cluster.definitions.of(&identity.group, kind).is_empty()
        || cluster
            .definitions
            .recorded(&identity.group, kind)
            .is_some()
    {
        let schema = cluster.schema(applied).filter(|_| !is_from_chart);
        return schema.map(Reference::Enforced);
    }
    if schema::catalog_path(api_version, kind)
        .is_some_and(|path| cluster.entrypoint.community_schemas.contains_key(&path))
    {
        return None;
    }

    match composites.schema(api_version, kind) {
        Some(schema) => Some(Reference::Partial(schema)),
        None => (!is_from_chart || has_outline(api_version, kind)).then_some(Reference::Embedded),
    }
}

fn position<'a>(applied: &Applied<'a>, field: &UndeclaredField) -> Position<'a> {
    let identity = &applied.object.identity;
    let parent = field.path.rsplit_once('.').unwrap_or_default().0;
    let parent = describe::without_indices(parent);
    (identity.group.as_str(), identity.kind.as_str(), parent)
}

impl<'a> Usage<'a> {
    fn new(cluster: &Cluster<'_>, surveys: &'a [(&'a Applied<'a>, Node, Survey)]) -> Self {
        let mut usage = Usage::default();
        for (applied, _, found) in surveys {
            let is_written = applied.object.template.is_none();
            for field in found.undeclared.iter().filter(|_| is_written) {
                let names = usage.locations.entry(position(applied, field)).or_default();
                let spans = names.entry(field.name.as_str()).or_default();
                if spans.insert(field.span) {
                    usage.dictionary.add(&field.name, 1);
                }
            }
        }

        let identities = cluster.objects.iter().map(|it| &it.object.identity);
        let names: FxHashSet<_> = identities
            .flat_map(|identity| [&identity.group, &identity.kind, &identity.name])
            .collect();
        for name in names {
            usage.dictionary.accept(name);
        }

        usage
    }

    /// Returns a violation and the evidence for it, if a field is probably a mistake.
    fn diagnose(
        &self,
        applied: &Applied<'a>,
        field: &UndeclaredField,
    ) -> Option<(Violation, String)> {
        let position = position(applied, field);
        let (name, kind) = (field.name.as_str(), position.1);
        let siblings = self.locations.get(&position);
        let uses = siblings
            .and_then(|it| it.get(name))
            .map_or(1, |it| it.len());
        let violation = Violation::new(Kind::UnknownField, &field.path, field.span, &field.path);
        let suggest = |correction, reason: String| {
            Some((with_correction(violation.clone(), Some(correction)), reason))
        };

        let declared = field.similar.iter().filter(|other| {
            // A plausible name beside the declared one is a field of another release. Any other
            // may have been added by a patch.
            uses <= MAX_REPEATED && is_slip(name, other) && field.parent.get(other).is_none()
                || self.dictionary.has_unknown_word(name, other)
        });
        if let Some(intended) = declared.min_by_key(|other| !is_slip(name, other)) {
            let reason = format!("the known schema of {kind} has `{intended}` here");
            let similar = field.similar.iter().map(|other| other.as_str());
            return suggest(
                Correction::new(Site::Key, name, intended).among(similar),
                reason,
            );
        }

        if position.2 == "metadata" {
            return Some((
                violation,
                "`metadata` has the same fields in every kind".to_owned(),
            ));
        }

        if uses > 1 {
            return None;
        }

        let common = siblings
            .into_iter()
            .flatten()
            .take(MAX_SIBLINGS)
            .filter(|(other, spans)| {
                // Two names in one mapping are two fields, as are `mqtt` and `mqtts`.
                field.parent.get(other).is_none()
                    && self.dictionary.is_misspelling(name, other)
                    && (spans.len() > 1 || !self.dictionary.is_misspelling(other, name))
            })
            .max_by_key(|(_, spans)| spans.len());

        if let Some((intended, _)) = common {
            let others = siblings.into_iter().flatten().map(|(other, _)| *other);
            let correction = Correction::new(Site::Key, name, intended);
            let reason = format!("another {kind} has `{intended}` here");
            return suggest(correction.among(others.take(MAX_SIBLINGS)), reason);
        }

        suggest(
            self.dictionary.correct(Site::Key, name)?,
            format!("`{name}` looks misspelt, compared with the fields of other APIs"),
        )
    }
}

fn report(
    cluster: &Cluster<'_>,
    applied: &Applied<'_>,
    node: &Node,
    violation: &Violation,
    reason: String,
) -> Option<Diagnostic> {
    let traced = objects::trace(cluster, applied, node, violation)?;
    // A chart's own fields match the operator that it was written for.
    if applied.object.template.is_some() && traced.span == applied.node.span {
        return None;
    }

    let rule = match traced.kind {
        Kind::UnknownField => RuleId::UNKNOWN_FIELD,
        _ => RuleId::SCHEMA_VIOLATION,
    };

    let doubt = match cluster.schema(applied) {
        Some(_) => "the CRD accepts any field here, but its controller may ignore it",
        None => "the CRD is not rendered, and the installed one may differ",
    };
    let mut diagnostic = describe::violation(rule, applied, &traced)
        .level(Level::Warning)
        .note(reason)
        .uncertain(doubt);
    diagnostic.is_community = true;
    Some(diagnostic)
}
