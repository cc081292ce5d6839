//! FL-R014: the credentials, decryption key or kubeconfig of a Flux object are missing or incomplete.

use link::{Cause, Import, Linked, Phase};

use crate::checks::{broken_reference, flux_fields};
use crate::{Evidence, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R014",
    name: "source-credentials",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a source's credentials, a decryption key or a kubeconfig is missing or incomplete",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let imports = linked.imports.iter().filter(|import| {
        matches!(import.cause, Cause::Credentials | Cause::Decryption | Cause::KubeConfig)
            // A source that its component waits for imports its credentials twice.
            && import.phase != Phase::Ready
            && linked.is_missing(import)
    });
    broken_reference::report_flux_imports(linked, sink, imports, effect);

    flux_fields::report_credentials(linked, sink);
}

fn effect(import: &Import) -> &'static str {
    match import.cause {
        Cause::Credentials => {
            "the controller cannot authenticate (\"not found\"), so nothing is fetched"
        }
        _ => "the controller cannot read it (\"not found\"), so nothing is applied",
    }
}
