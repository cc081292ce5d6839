//! Merges the report of an invalid value into that of the substitution which made it invalid, and
//! drops the warnings that repeat a rejection.

use std::borrow::BorrowMut;

use config::Config;
use rustc_hash::FxHashSet;
use yaml::SourceMap;

use crate::Severity;
use crate::finding::Diagnostic;
use crate::framework::properties::{InvalidValue, properties};

/// Merges each violation into the substitution finding about the same value, if there is one.
/// If that finding is less severe, it gains the violation's severity and notes.
pub(crate) fn merge_into_causes<T: BorrowMut<Diagnostic>>(
    items: &mut Vec<T>,
    config: &Config,
    source_map: &SourceMap,
) {
    let mut diagnostics: Vec<&mut Diagnostic> = items.iter_mut().map(T::borrow_mut).collect();
    let role = |diagnostic: &Diagnostic| properties(diagnostic.rule).invalid_value;
    let mut causes = Vec::new();
    for (index, diagnostic) in diagnostics.iter().enumerate() {
        if matches!(role(diagnostic), None | Some(InvalidValue::Symptom)) {
            continue;
        }
        let spans = diagnostic
            .details
            .iter()
            .filter_map(|detail| detail.span)
            .chain(diagnostic.location());
        causes.extend(spans.filter_map(|span| Some((index, source_map.resolve(span)?))));
    }

    let mut merged = vec![false; diagnostics.len()];
    for (index, is_merged) in merged.iter_mut().enumerate() {
        let symptom = &*diagnostics[index];
        let span = symptom
            .location()
            .filter(|_| role(symptom) == Some(InvalidValue::Symptom));
        let Some(span) = span.and_then(|span| source_map.resolve(span)) else {
            continue;
        };

        let cause = causes.iter().find(|(index, inner)| {
            let cause = &*diagnostics[*index];
            let is_same_value = inner.file == span.file
                && (span.start..span.end).contains(&inner.start)
                && (*inner == span || is_scalar(span, source_map));
            (is_same_value
                || role(cause) == Some(InvalidValue::CauseOfPlaceholders)
                    && symptom.has_placeholder)
                && symptom
                    .components
                    .iter()
                    .all(|component| cause.components.contains(component))
                && (cause.severity >= symptom.severity
                    || config.rules.level(cause.rule, cause.name).is_none())
        });

        if let Some((cause, _)) = cause {
            let (severity, details) = (symptom.severity, symptom.details.clone());
            let cause = &mut diagnostics[*cause];
            if severity > cause.severity {
                cause.severity = if cause.is_uncertain() {
                    severity.min(Severity::Warning)
                } else {
                    severity
                };
                cause.details.extend(details);
            }
            *is_merged = true;
        }
    }

    let mut merged = merged.into_iter();
    items.retain(|_| merged.next() != Some(true));
}

/// Drops each warning that a controller cannot read a value, if the API server already rejects it.
pub(crate) fn drop_repeated_rejections(items: &mut Vec<Diagnostic>) {
    let value = |diagnostic: &Diagnostic| {
        if properties(diagnostic.rule).invalid_value != Some(InvalidValue::Symptom) {
            return None;
        }
        Some((diagnostic.object.clone()?, diagnostic.location()?))
    };

    // All values of a chart's object share one location.
    let rejected: FxHashSet<_> = items
        .iter()
        .filter(|it| it.severity == Severity::Error && properties(it.rule).validates_objects)
        .filter(|it| !it.components.iter().any(|key| key.kind.installs_chart()))
        .filter_map(value)
        .collect();

    items.retain(|diagnostic| {
        diagnostic.severity != Severity::Warning
            || properties(diagnostic.rule).validates_objects
            || value(diagnostic).is_none_or(|it| !rejected.contains(&it))
    });
}

/// Whether a span covers one value, rather than a mapping that has other fields too.
fn is_scalar(span: yaml::Span, source_map: &SourceMap) -> bool {
    source_map.get(span.file).is_some_and(|file| {
        let text = file
            .text
            .get(span.start as usize..span.end as usize)
            .unwrap_or_default();
        !text.contains('\n') && !text.contains(": ")
    })
}
