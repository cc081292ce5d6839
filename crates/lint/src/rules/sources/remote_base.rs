//! FL-X005: a kustomization uses a remote base.

use std::collections::BTreeMap;

use ecow::EcoString;
use link::Linked;
use model::Problem;
use yaml::Span;

use crate::compat::legacy;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-X005",
    name: "remote-base",
    severity: Severity::Info,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "a kustomization fetches a remote base on every reconciliation",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    // Components that share the reference share one finding.
    let mut found: BTreeMap<(Span, &EcoString), (Vec<usize>, bool, bool)> = BTreeMap::new();
    for (at, component) in linked.world.components.iter().enumerate() {
        for problem in &component.problems {
            if let Problem::RemoteBase {
                url,
                pinned,
                available,
                span,
            } = problem
            {
                let entry = found
                    .entry((*span, url))
                    .or_insert_with(|| (Vec::new(), *pinned, *available));
                entry.0.push(at);
            }
        }
    }

    for ((span, url), (users, pinned, available)) in found {
        let names: Vec<EcoString> = users.iter().map(|at| linked.name(*at)).collect();
        let mut report = sink
            .report(
                users,
                message!(
                    "remote base `{url}` is fetched on every reconciliation of {}",
                    phrases::list(&names)
                ),
            )
            .key(legacy::names(&names))
            .key(url)
            .at(span);

        if !pinned {
            report = report.severity(Severity::Warning).detail(
                "the URL is not pinned, so its content can change without a commit to this \
                 repository",
            );
        }

        if !available {
            report =
                report.detail("the remote base is unavailable, so its objects were not checked");
        }

        report
            .help(if pinned {
                "copy it into the repository, or apply it from a GitRepository or \
                 OCIRepository, which Flux caches"
            } else {
                "pin it with `?ref=<tag or commit>`, or copy it into the repository"
            })
            .done();
    }
}
