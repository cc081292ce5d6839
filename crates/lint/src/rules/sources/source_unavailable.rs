//! FL-X001: a source is unavailable.

use std::collections::{BTreeMap, BTreeSet};

use ecow::{EcoString, eco_format};
use link::Linked;
use model::internal::{Difference, FetchCause, Lacking, Unfetched, unfetched};
use model::{Artifact, Component, ComponentKind, Fault, Problem, SourceKey};
use rustc_hash::FxHashMap;
use yaml::Span;

use crate::advice::unfetched::{describe_unfetched, row};
use crate::compat::legacy;
use crate::message::{Message, message};
use crate::{Evidence, FindingBuilder, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-X001",
    name: "source-unavailable",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "a source is unavailable, so the components that use it are not checked",
    check,
};

const HELP: &str = "if the source cannot be fetched, point `sources.overrides` or `sources.mirrors` in the \
     fluxlint configuration at a copy; until then its objects are neither checked nor reported \
     as missing";
const NOT_FOUND_HELP: &str =
    "correct the name or version in the reference, or publish the missing version";
const NO_ADDRESS_HELP: &str =
    "correct the address; if it is private, give Flux credentials, as with `secretRef`";

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let mut consumers: FxHashMap<&SourceKey, Vec<usize>> = FxHashMap::default();
    for (at, component) in linked.world.components.iter().enumerate() {
        if let Some(key) = &component.source {
            consumers.entry(key).or_default().push(at);
        }
    }

    let mut gaps = Vec::new();
    for (key, artifact, _, span) in &linked.world.sources {
        let source = Source {
            key,
            span: *span,
            consumers: consumers.get(key).map_or(&[], Vec::as_slice),
        };
        match artifact {
            Artifact::Unavailable(reason) => gaps.extend(files(linked, source, reason)),
            Artifact::Absent(reason) => report_missing_content(linked, sink, source, reason),
            _ => {}
        }
        gaps.extend(charts(linked, sink, source));
    }

    let reported = affected_components(&gaps);
    let shared = shared_reasons(&gaps);
    let mut by_reason: BTreeMap<&EcoString, Vec<&Gap<'_>>> = BTreeMap::new();
    for gap in gaps.iter().filter(|gap| shared.contains(gap.reason)) {
        by_reason.entry(gap.reason).or_default().push(gap);
    }

    for (reason, matching) in by_reason {
        report_shared_failure(linked, sink, reason, &matching);
    }

    gaps.retain(|gap| !shared.contains(gap.reason));
    for some in gaps.chunk_by(|a, b| a.source.key == b.source.key && a.of_files == b.of_files) {
        report_unavailable(linked, sink, some);
    }

    remote_bases(linked, sink);
    others(linked, sink, &reported);
}

/// Returns the failure of a component's source or chart.
fn failure<'a>(linked: &Linked<'a>, at: usize) -> Option<&'a Unfetched> {
    unfetched(linked.world)
        .find(|it| it.component.index() == at && it.lacking != Lacking::RemoteBase)
}

/// Returns the help for content that Flux cannot fetch either, unless only its revision is wrong.
fn address_help(failure: Option<&Unfetched>) -> Option<&'static str> {
    match failure?.error.cause {
        FetchCause::Malformed => Some("correct the address"),
        FetchCause::NotFound | FetchCause::Denied => Some(NO_ADDRESS_HELP),
        _ => None,
    }
}

/// Starts a warning about content that could not be fetched. After a request, the message is the
/// cause, so that reports print one line per host, and `effect` is a note.
fn warn<'s, 'a>(
    sink: &'s mut Sink<'a>,
    users: &[usize],
    failure: Option<&Unfetched>,
    effect: Message,
) -> FindingBuilder<'s, 'a> {
    let users = users.iter().copied();
    let Some(description) = failure.and_then(describe_unfetched) else {
        return sink.report(users, effect);
    };
    let report = sink.report(users, description).detail(effect.text());
    match failure.and_then(|it| it.difference.as_ref()) {
        Some(Difference::Credentials(reason) | Difference::Server(reason)) => {
            report.detail(eco_format!("Flux may be able to fetch it: {reason}"))
        }
        Some(Difference::Address) | None => report,
    }
}

/// Records a warning that [`warn`] has started.
fn finish(report: FindingBuilder<'_, '_>, failure: Option<&Unfetched>) {
    match failure.zip(failure.and_then(describe_unfetched)) {
        // The base may have a warning about the same source, from which this one must differ.
        Some((failure, _)) if failure.error.cause == FetchCause::LostHost => {
            let help = "restore the host; an OCIRepository without one pulls from Docker Hub";
            report.key(&failure.address).help(help).done();
        }
        Some((failure, description)) => report.help(HELP).row(row(failure, &description)).done(),
        None => report.help(HELP).done(),
    }
}

/// Reports the failed requests that no gap of a source covers, such as those for remote bases.
fn others(linked: &Linked<'_>, sink: &mut Sink<'_>, reported: &[usize]) {
    for failure in unfetched(linked.world) {
        let at = failure.component.index();
        let is_reported = failure.lacking != Lacking::RemoteBase && reported.contains(&at);
        if is_reported || describe_unfetched(failure).is_none() {
            continue;
        }
        let (name, address) = (linked.name(at), &failure.address);
        let effect = message!("{address} is unavailable, so `{name}` is not fully rendered");
        let report = warn(sink, &[at], Some(failure), effect);
        finish(report.key(name).at(failure.span), Some(failure));
    }
}

/// A source object and its location.
#[derive(Clone, Copy)]
struct Source<'a> {
    key: &'a SourceKey,
    span: Span,
    /// The components that use it.
    consumers: &'a [usize],
}

/// Content that a source failed to provide.
struct Gap<'a> {
    source: Source<'a>,
    reason: &'a EcoString,
    /// The components that request the content, with the location of each request.
    requests: Vec<(usize, Span)>,
    /// Whether the content is the source's files rather than a chart.
    of_files: bool,
}

/// Returns the failure reasons that several sources share, such as an unreachable host.
fn shared_reasons<'a>(gaps: &[Gap<'a>]) -> BTreeSet<&'a EcoString> {
    let mut sources: BTreeMap<&EcoString, BTreeSet<String>> = BTreeMap::new();
    for gap in gaps {
        let matching = sources.entry(gap.reason).or_default();
        matching.insert(gap.source.key.to_string());
    }
    let shared = sources.into_iter().filter(|(_, sources)| sources.len() > 1);
    shared.map(|(reason, _)| reason).collect()
}

/// Reports each reference to a remote base that does not exist.
fn remote_bases(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let mut absent: BTreeMap<(Span, &EcoString), Vec<usize>> = BTreeMap::new();
    for (at, component) in linked.world.components.iter().enumerate() {
        if component.key.kind != ComponentKind::Kustomization {
            continue;
        }

        for problem in &component.problems {
            if let Problem::Build {
                message,
                span,
                fault: Fault::Absent,
                ..
            } = problem
            {
                let location = span.unwrap_or(Span::NONE);
                absent.entry((location, message)).or_default().push(at);
            }
        }
    }

    for ((span, reason), users) in absent {
        let names = names(linked, &users);
        let failure = unfetched(linked.world).find(|it| it.span == span);
        sink.report(
            users.iter().copied(),
            message!("{names} cannot be built: {reason}"),
        )
        .key(legacy::components(linked, &users))
        .key(legacy::quoted_in(reason))
        .severity(Severity::Error)
        .at(span)
        .help(address_help(failure).unwrap_or(NOT_FOUND_HELP))
        .done();
    }
}

/// Returns the components of a kind that use a source.
fn users<'a>(
    linked: &'a Linked<'_>,
    source: Source<'a>,
    kind: ComponentKind,
) -> impl Iterator<Item = (usize, &'a Component)> {
    let components = source
        .consumers
        .iter()
        .filter_map(|at| Some((*at, linked.component(*at)?)));
    components.filter(move |(_, component)| component.key.kind == kind)
}

fn describe(key: &SourceKey) -> Message {
    message!("{} `{}/{}`", key.kind, key.namespace, key.name)
}

fn names(linked: &Linked<'_>, users: &[usize]) -> Message {
    let names: Vec<EcoString> = users.iter().map(|at| linked.name(*at)).collect();
    phrases::list(&names)
}

/// Returns the unrendered Kustomizations that use a source.
fn builders(linked: &Linked<'_>, source: Source<'_>) -> Vec<usize> {
    let users = users(linked, source, ComponentKind::Kustomization);
    let users = users.filter(|(_, component)| !component.is_rendered());
    users.map(|(at, _)| at).collect()
}

/// Returns the gap for a source whose files Kustomizations need.
fn files<'a>(linked: &Linked<'_>, source: Source<'a>, reason: &'a EcoString) -> Option<Gap<'a>> {
    let users = builders(linked, source);
    let requests: Vec<(usize, Span)> = users.into_iter().map(|at| (at, Span::NONE)).collect();
    (!requests.is_empty()).then_some(Gap {
        source,
        reason,
        requests,
        of_files: true,
    })
}

fn report_missing_content(
    linked: &Linked<'_>,
    sink: &mut Sink<'_>,
    source: Source<'_>,
    reason: &EcoString,
) {
    let mut users = builders(linked, source);
    if users.is_empty() {
        let releases = self::users(linked, source, ComponentKind::HelmRelease);
        users.extend(releases.map(|(at, _)| at));
    }

    if users.is_empty() {
        return;
    }

    let message = message!(
        "{} cannot produce an artifact, so {} will not be applied",
        describe(source.key),
        names(linked, &users)
    );

    let help = address_help(users.iter().find_map(|at| failure(linked, *at)));
    sink.report(users.iter().copied(), message)
        .key(source.key)
        .key(legacy::components(linked, &users))
        .severity(Severity::Error)
        .at(source.span)
        .detail(reason.clone())
        .help(help.unwrap_or(
            "correct the name, version or path in the source, or publish the missing content",
        ))
        .done();
}

/// Reports charts that do not exist, and returns those that could not be fetched.
fn charts<'a>(
    linked: &'a Linked<'_>,
    sink: &mut Sink<'_>,
    source: Source<'a>,
) -> impl Iterator<Item = Gap<'a>> {
    let mut absent: BTreeMap<&EcoString, Vec<(usize, Span)>> = BTreeMap::new();
    let mut failed: BTreeMap<&EcoString, Vec<(usize, Span)>> = BTreeMap::new();
    for (at, component) in users(linked, source, ComponentKind::HelmRelease) {
        for problem in &component.problems {
            match problem {
                Problem::Build {
                    message,
                    span,
                    fault: Fault::Absent,
                    ..
                } => {
                    let location = (at, span.unwrap_or(Span::NONE));
                    absent.entry(message).or_default().push(location);
                }
                Problem::ChartUnavailable { reason, span } => {
                    failed.entry(reason).or_default().push((at, *span));
                }
                _ => {}
            }
        }
    }

    for (reason, requests) in absent {
        report_missing_chart(linked, sink, source, reason, &requests);
    }

    failed.into_iter().map(move |(reason, requests)| Gap {
        source,
        reason,
        requests,
        of_files: false,
    })
}

fn report_missing_chart(
    linked: &Linked<'_>,
    sink: &mut Sink<'_>,
    source: Source<'_>,
    reason: &EcoString,
    requests: &[(usize, Span)],
) {
    let users: Vec<usize> = requests.iter().map(|(at, _)| *at).collect();
    let message = message!(
        "chart not found in {}: {reason}, so {} will not be installed",
        describe(source.key),
        names(linked, &users)
    );

    let mut requests = requests.iter();
    let first = requests.next().map_or(Span::NONE, |(_, span)| *span);
    let mut report = sink
        .report(users.iter().copied(), message)
        .key(source.key)
        .key(legacy::x001_chart(linked, &users, reason))
        .severity(Severity::Error)
        .at(first);
    for (at, span) in requests.filter(|(_, span)| *span != first) {
        report = report.detail_of("also requested here", *span, *at);
    }

    if !source.span.is_none() {
        report = report.detail_at("the source is defined here", source.span);
    }
    let help = address_help(users.iter().find_map(|at| failure(linked, *at)));
    report.help(help.unwrap_or(NOT_FOUND_HELP)).done();
}

/// Reports the failures of one source.
fn report_unavailable(linked: &Linked<'_>, sink: &mut Sink<'_>, gaps: &[Gap<'_>]) {
    let Some(Gap {
        source, of_files, ..
    }) = gaps.first()
    else {
        return;
    };

    let users = affected_components(gaps);
    let (source_name, names) = (describe(source.key), names(linked, &users));
    let message = if *of_files {
        message!("{source_name} is unavailable, so {names} could not be rendered")
    } else {
        message!("failed to fetch a chart from {source_name}, so {names} could not be rendered")
    };

    let failure = users.iter().find_map(|at| failure(linked, *at));
    let mut report = warn(sink, &users, failure, message)
        .key(source.key)
        .key(legacy::components(linked, &users))
        .at(source.span);
    for gap in gaps {
        if gap.of_files {
            report = report.detail(gap.reason.clone());
            continue;
        }
        for (at, span) in &gap.requests {
            report = report.detail_of(gap.reason.clone(), *span, *at);
        }
    }
    finish(report, failure);
}

/// Reports several sources that failed for the same reason.
fn report_shared_failure(
    linked: &Linked<'_>,
    sink: &mut Sink<'_>,
    reason: &EcoString,
    gaps: &[&Gap<'_>],
) {
    let users = affected_components(gaps.iter().copied());
    let mut sources: Vec<Source<'_>> = gaps.iter().map(|gap| gap.source).collect();
    sources.dedup_by(|a, b| a.key == b.key);

    let failure = users.iter().find_map(|at| failure(linked, *at));
    let (number, names) = (sources.len(), names(linked, &users));
    let mut message =
        message!("{number} sources are unavailable and {names} could not be rendered");
    if failure.and_then(describe_unfetched).is_none() {
        message = message!("{reason}, so {message}");
    }

    let first = sources.first().map_or(Span::NONE, |source| source.span);
    let mut report = warn(sink, &users, failure, message)
        .key(legacy::x001_shared(linked, &users, reason, sources.len()))
        .at(first);
    for source in sources {
        let text = eco_format!("{} is unavailable", describe(source.key));
        report = report.detail_at(text, source.span);
    }
    finish(report, failure);
}

/// Returns the distinct components that the gaps affect.
fn affected_components<'a>(gaps: impl IntoIterator<Item = &'a Gap<'a>>) -> Vec<usize> {
    let requests = gaps.into_iter().flat_map(|gap| &gap.requests);
    let users: BTreeSet<usize> = requests.map(|(at, _)| *at).collect();
    users.into_iter().collect()
}
