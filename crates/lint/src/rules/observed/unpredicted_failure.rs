//! FL-O001: a failure in the cluster that no finding explains.

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use link::Linked;
use model::SourceKey;

use crate::compat::legacy;
use crate::message::message;
use crate::query::cascade::CascadingFailures;
use crate::query::cluster::Observed;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-O001",
    name: "unpredicted-failure",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a component is not ready in the cluster, and no finding explains why",
    check,
};

/// The maximum number of characters shown of a status message.
const SHOWN: usize = 400;

/// The reasons that the controllers report for an unavailable source.
const SOURCE: [&str; 2] = ["ArtifactFailed", "SourceNotReady"];

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(observed) = sink.observed() else {
        return;
    };

    let cascades = CascadingFailures::of(linked, &observed);
    let mut by_source: BTreeMap<(SourceKey, &str, &str), Vec<usize>> = BTreeMap::new();
    for (at, component) in linked.world.components.iter().enumerate() {
        let Some((reason, message)) = observed.failure(linked, at) else {
            continue;
        };
        if observed.is_named(&component.key) || cascades.is_cascading(at) {
            continue;
        }

        match component.spec.source().filter(|_| SOURCE.contains(&reason)) {
            Some(source) => {
                let key = (SourceKey::from(source), reason, message);
                by_source.entry(key).or_default().push(at);
            }
            None => report(linked, &observed, &cascades, &[at], (reason, message), sink),
        }
    }

    for ((_, reason, message), components) in by_source {
        let failure = (reason, message);
        report(linked, &observed, &cascades, &components, failure, sink);
    }
}

fn report(
    linked: &Linked<'_>,
    observed: &Observed<'_>,
    cascades: &CascadingFailures,
    components: &[usize],
    (reason, message): (&str, &str),
    sink: &mut Sink<'_>,
) {
    let Some(component) = components.first().and_then(|at| linked.component(*at)) else {
        return;
    };

    let names = phrases::components(linked, components);
    let is = if components.len() == 1 { "is" } else { "are" };
    let mut report = sink
        .report(
            components.iter().copied(),
            message!(
                "{names} {is} not ready in the cluster ({reason}), and no finding explains why"
            ),
        )
        .key(legacy::o001(linked, components, reason))
        .at(component.span());

    let mut previous: Option<EcoString> = None;
    for at in components {
        if let Some(state) = observed.of(linked, *at) {
            let tried = match &state.revision {
                Some(revision) => eco_format!(" at {revision}"),
                None => EcoString::new(),
            };
            let status = eco_format!("cluster status{tried}: {}", shortened(message));
            // Do not repeat an identical status.
            if previous.as_ref() != Some(&status) {
                report = report.detail_of(status.clone(), state.span, *at);
                previous = Some(status);
            }
        }

        let caused_by = cascades.caused_by(*at);
        if !caused_by.is_empty() {
            let waits = if caused_by.len() == 1 { "is" } else { "are" };
            let names = phrases::components(linked, &caused_by);
            report = report.detail(eco_format!("{names} {waits} blocked by this failure"));
        }
    }

    report
        .help(
            "check that the cluster is at this commit, then look for a cause outside Git \
             (image, network, quota, credentials); if the cause is in Git, report it as a \
             fluxlint bug",
        )
        .done();
}

/// Collapses a message to one line and truncates it.
fn shortened(message: &str) -> EcoString {
    let words: Vec<&str> = message.split_whitespace().collect();
    let line = words.join(" ");
    match line.char_indices().nth(SHOWN) {
        Some((end, _)) => eco_format!("{} …", line.get(..end).unwrap_or_default()),
        None => line.into(),
    }
}
