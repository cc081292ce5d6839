//! FL-R014: the credentials, decryption key or kubeconfig of a Flux object do not exist.

use link::{AssumptionBasis, Cause, Import, ImportState, Linked, Phase};

use crate::{Evidence, FindingSource, Rule, Severity, Sink, broken_reference};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R014",
    name: "source-credentials",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a source's credentials, a decryption key or a kubeconfig is missing from its namespace",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let imports = linked.imports.iter().filter(|import| {
        matches!(import.cause, Cause::Credentials | Cause::Decryption | Cause::KubeConfig)
            // A source that its component waits for imports its credentials twice.
            && import.phase != Phase::Ready
            && (linked.is_missing(import) || is_misspelled(linked, import))
    });
    broken_reference::report_flux_imports(linked, sink, imports, effect);
}

/// Whether credentials are assumed to be created by hand, although Git has nearly the same name.
fn is_misspelled(linked: &Linked<'_>, import: &Import) -> bool {
    let (_, name) = import.place.item.namespaced_name();
    matches!(linked.state(import), ImportState::Assumed(evidence) if evidence.basis == AssumptionBasis::Credentials)
        && linked
            .near_match(&import.place)
            .is_some_and(|near| link::is_typo(name, near))
}

fn effect(import: &Import) -> &'static str {
    match import.cause {
        Cause::Credentials => {
            "the controller cannot authenticate (\"not found\"), so nothing is fetched"
        }
        _ => "the controller cannot read it (\"not found\"), so nothing is applied",
    }
}
