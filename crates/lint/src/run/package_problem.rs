//! Reports the diagnostics of the package compiler as findings.

use link::Linked;
use rustc_hash::FxHashSet;
use yaml::{SourceMap, Span};

use crate::advice::fix::Editors;
use crate::finding::{Diagnostic, Proposal};
use crate::message::Message;
use crate::rules::ids::{BUILD_FAILED, PACKAGE_WARNING, UNTRACKED_ADDRESS};
use crate::{FindingKey, Severity, Sink, find};

/// An error or a warning in the packages of a cluster file.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct PackageProblem {
    /// Whether it fails the build (FL-G008). Otherwise it is a warning (FL-R018 or FL-G014).
    pub is_error: bool,
    /// The compiler's identifier of the problem.
    pub code: &'static str,
    /// The problem.
    pub message: String,
    /// Its location.
    pub span: Span,
    /// Notes, with their location or [`Span::NONE`].
    pub notes: Vec<(Span, String)>,
    /// The remedy.
    pub help: Option<String>,
    /// The misspelt key or word at `span`, and its correction. This field is not part of the API.
    #[doc(hidden)]
    pub respelling: Option<(String, String)>,
}

impl PackageProblem {
    fn rule(&self) -> &'static str {
        match self.code {
            _ if self.is_error => BUILD_FAILED,
            "untracked-literal" => UNTRACKED_ADDRESS,
            _ => PACKAGE_WARNING,
        }
    }

    fn proposal(&self, source_map: &SourceMap) -> Option<Proposal> {
        let (old, new) = self.respelling.as_ref()?;
        [Proposal::key, Proposal::word, Proposal::respelt]
            .map(|propose| propose(self.span, old, new))
            .into_iter()
            .find(|proposal| Editors::default().apply(proposal, source_map).is_ok())
    }
}

/// Adds a finding per problem. It replaces the rule's own finding on that line, whose advice is
/// for Flux objects.
pub(crate) fn merge(
    linked: &Linked<'_>,
    problems: &[PackageProblem],
    source_map: &SourceMap,
    diagnostics: &mut Vec<Diagnostic>,
) {
    if problems.is_empty() {
        return;
    }

    let line = |span| source_map.location(span).map(|at| (at.file, at.line));
    let replaced: FxHashSet<_> = problems
        .iter()
        .map(|problem| (problem.rule(), line(problem.span)))
        .collect();
    diagnostics.retain(|diagnostic| {
        !replaced.contains(&(diagnostic.rule, diagnostic.location().and_then(line)))
    });

    for problem in problems {
        let Some(rule) = find(problem.rule()).filter(|rule| !rule.is_off(linked.config)) else {
            continue;
        };
        let message = Message::from(problem.message.as_str());
        let names = FindingKey::new(message.quoted());

        let mut sink = Sink::new(linked, rule);
        let mut report = sink
            .report([0], message)
            .key(problem.code)
            .key(names)
            .at(problem.span);

        if !problem.is_error {
            report = report.severity(Severity::Warning);
        }

        for (span, note) in &problem.notes {
            report = report.detail_at(note.as_str(), *span);
        }

        if let Some(help) = &problem.help {
            report = report.help(help.as_str());
        }
        report.propose(problem.proposal(source_map)).done();
        diagnostics.extend(sink.into_diagnostics());
    }
}
