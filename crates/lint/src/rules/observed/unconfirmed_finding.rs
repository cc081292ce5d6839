//! FL-O002: an error about components that are ready in the cluster.

use ecow::eco_format;
use link::Linked;
use observed::State;

use crate::compat::legacy;
use crate::finding::Diagnostic;
use crate::message::message;
use crate::query::cluster::Observed;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-O002",
    name: "unconfirmed-finding",
    severity: Severity::Info,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "an error is reported for components that are ready in the cluster",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(observed) = sink.observed() else {
        return;
    };
    for finding in observed.diagnostics {
        if finding.severity == Severity::Error {
            report(linked, &observed, finding, sink);
        }
    }
}

/// Reports an error none of whose components fails, and some of which are ready.
fn report(linked: &Linked<'_>, observed: &Observed<'_>, finding: &Diagnostic, sink: &mut Sink<'_>) {
    let mut ready = Vec::new();
    for key in &finding.components {
        let Some(at) = linked.find("", key) else {
            continue;
        };
        match observed.of(linked, at).map(|state| &state.state) {
            Some(State::Ready) => ready.push(at),
            Some(State::Failing { .. }) => return,
            Some(State::Undecided | State::Suspended) | None => {}
        }
    }

    if ready.is_empty() {
        return;
    }

    let names = phrases::components(linked, &ready);
    let is = if ready.len() == 1 { "is" } else { "are" };
    let mut report = sink
        .report(
            ready.iter().copied(),
            message!(
                "{names} {is} ready in the cluster, although {} ({}) predicts a failure",
                finding.rule,
                finding.name
            ),
        )
        .key(legacy::o002(linked, &ready, finding.rule, finding.name));

    if let Some(object) = &finding.object {
        report = report.object(object);
    }
    if let Some(span) = finding.location() {
        report = report.at(span);
    }

    report
        .detail(eco_format!("{}: {}", finding.rule, finding.message))
        .help(
            "the error may occur only when bootstrapping an empty cluster; if a resource \
             created outside Git prevents it, declare that under `externals` in the fluxlint \
             configuration",
        )
        .done();
}
