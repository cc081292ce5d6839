//! Turns the diagnostics of the validation pass into findings.

use config::{Config, Date, Level};
use ecow::EcoString;
use link::Linked;
use model::{ComponentId, RenderedEntrypoint};
use rustc_hash::FxHashMap;
use validation::Diagnostic;
use validation::internal::{consumed_secrets, secret_values};
use yaml::SourceMap;

use crate::compat::former;
use crate::{FindingKey, Severity, Sink, Status, phrases};

/// The maximum number of further objects listed in notes.
const MAX_LISTED: usize = 5;

/// Reports the diagnostics of the sink's rule, grouped by cause.
pub(crate) fn report(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    report_with_causes(linked, &|_| None, sink);
}

/// Returns what a diagnostic shares with those at other lines, so that reports show them as one.
type CauseOf<'a> = &'a dyn Fn(&Diagnostic) -> Option<EcoString>;

/// Like [`report`], for a rule that knows further common causes.
pub(crate) fn report_with_causes(linked: &Linked<'_>, cause_of: CauseOf<'_>, sink: &mut Sink<'_>) {
    report_all(linked, &linked.validation.diagnostics, None, cause_of, sink);
    if let Some(change) = sink.change() {
        let status = Some(Status::Transition);
        report_all(linked, &change.diagnostics, status, cause_of, sink);
    }
}

fn report_all(
    linked: &Linked<'_>,
    all: &[Diagnostic],
    status: Option<Status>,
    cause_of: CauseOf<'_>,
    sink: &mut Sink<'_>,
) {
    let entrypoint = linked.world;
    let mut own: Vec<_> = all
        .iter()
        .filter(|diagnostic| diagnostic.rule.id == sink.rule().id && !diagnostic.is_silent)
        .collect();

    // The first member identifies a group, so it must not depend on the order of manifests.
    own.sort_by_key(|diagnostic| {
        (
            entrypoint
                .component(diagnostic.component)
                .map(|component| &component.key),
            &diagnostic.key,
        )
    });

    let mut groups: Vec<Vec<&Diagnostic>> = Vec::new();
    let mut by_cause = FxHashMap::default();
    for diagnostic in own {
        let index = match &diagnostic.cause {
            // An `ignore` entry for one member must not hide the others.
            Some(cause) if !is_ignored(diagnostic, entrypoint, linked.config, None) => *by_cause
                .entry((cause, diagnostic.span, diagnostic.level))
                .or_insert(groups.len()),
            _ => groups.len(),
        };
        match groups.get_mut(index) {
            Some(group) => group.push(diagnostic),
            None => groups.push(vec![diagnostic]),
        }
    }

    let mut consumed = Consumed::default();
    for group in groups {
        report_group(linked, &group, status, cause_of, &mut consumed, sink);
    }
}

/// The Secret values that reach each component.
type Consumed = FxHashMap<ComponentId, Vec<String>>;

fn report_group(
    linked: &Linked<'_>,
    group: &[&Diagnostic],
    status: Option<Status>,
    cause_of: CauseOf<'_>,
    consumed: &mut Consumed,
    sink: &mut Sink<'_>,
) {
    let Some((first, others)) = group.split_first() else {
        return;
    };

    let change = sink
        .change()
        .filter(|_| status.is_some() && first.level == Level::Error);
    let line = sink.source_map.and_then(|it| embedded_line(first, it));
    let components = group
        .iter()
        .map(|member| member.component.index())
        .filter(|_| !linked.world.standalone);

    let mut finding = sink
        .report(components, first.message.as_str())
        .key(FindingKey::new(&first.key))
        .at(first.span)
        .status(status)
        .severity(match first.level {
            Level::Error => Severity::Error,
            Level::Warning => Severity::Warning,
            Level::Info | Level::Off => Severity::Info,
        });
    if let Some(object) = first.object.and_then(|id| linked.world.object(id)) {
        finding = finding.object(&object.identity);
    }

    for member in group {
        let object = member.object.and_then(|id| linked.world.object(id));
        finding = finding.member(
            member.component.index(),
            object.map(|object| &object.identity),
            member.key.join("\n"),
        );
        let own = object.map(secret_values).unwrap_or_default();
        let read = consumed
            .entry(member.component)
            .or_insert_with(|| consumed_secrets(linked.world, member.component));
        finding = finding.formerly(former::of_diagnostic(&member.key, read.iter().chain(&own)));
    }

    finding = finding.propose(crate::finding::Proposal::converting(first, linked.world));
    finding = finding.shown_at(line);
    finding.diagnostic.has_placeholder = validation::internal::has_placeholder(first);
    if let Some(cause) = cause_of(first) {
        finding = finding.cause(cause);
    }
    if first.is_community {
        finding = finding.community();
    }

    for (note, span) in &first.notes {
        finding = finding.detail_at(note.as_str(), *span);
    }

    if let Some(blocked) =
        change.and_then(|change| change.describe_dependents(first.component.index()))
    {
        finding = finding.detail(format!("blocked by it: {blocked}"));
    }

    for other in others.iter().take(MAX_LISTED) {
        finding = finding.detail(if other.component == first.component {
            format!("also: {}", other.message)
        } else {
            format!(
                "also in `{}`: {}",
                linked.name(other.component.index()),
                other.message
            )
        });
    }

    if others.len() > MAX_LISTED {
        finding = finding.detail(format!(
            "and {}",
            phrases::count(others.len() - MAX_LISTED, "more occurrence")
        ));
    }

    let correction = validation::internal::correction(first);
    finding = finding.correct(correction.cloned(), [first.span]);

    match &first.help {
        Some(help) => finding.help(help.as_str()).done(),
        None => finding.done(),
    }
}

/// Returns the line of a diagnostic's value, if its span is a whole file of Helm values.
pub(crate) fn embedded_line(diagnostic: &Diagnostic, source_map: &SourceMap) -> Option<yaml::Span> {
    let (text, offset) = diagnostic.position.as_ref()?;
    crate::query::embedded::line_in(text, *offset, source_map)
}

/// Whether an `ignore` entry matches a diagnostic.
pub(crate) fn is_ignored(
    diagnostic: &Diagnostic,
    entrypoint: &RenderedEntrypoint,
    config: &Config,
    today: Option<Date>,
) -> bool {
    config.ignore.iter().any(|entry| {
        let component = entrypoint.component(diagnostic.component);
        let component =
            crate::compat::former::component_names(entrypoint, component.map(|it| &it.key));
        let object = diagnostic
            .object
            .and_then(|id| entrypoint.object(id))
            .map(|object| object.identity.to_string());
        !today.is_some_and(|today| entry.is_expired(today))
            && entry.matches(
                diagnostic.rule.id,
                diagnostic.rule.name,
                component.as_slice(),
                object.as_deref(),
            )
    })
}
