//! FL-D005: a change removes a CRD or a version that is still in use.

use ecow::{EcoString, eco_format};
use link::Linked;
use model::ComponentId;
use validation::Diagnostic;

use crate::checks::{flux_installation, validation_pass};
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D005",
    name: "crd-version-removed",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Crd,
    summary: "a change removes a CRD or a version that is still in use",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let change = sink.change();
    validation_pass::report_with_causes(linked, &|it| common_cause(change?, it), sink);
    sink.check_change(flux_installation::storage::check);
}

/// Names the component that deletes the CRD of a custom resource. An operator's CRDs go together.
fn common_cause(change: &ChangeSet<'_>, diagnostic: &Diagnostic) -> Option<EcoString> {
    let user = change.head.deployed(diagnostic.object?)?;
    let (group, kind) = (&user.identity().group, &user.identity().kind);
    let crds = change.base.exports.crds(user.cluster(), group, kind);
    let export = &crds.first()?.export;

    let owner = change.base.name(export.component);
    change
        .is_deleted(ComponentId::new(export.component).object(export.object?))
        .then(|| eco_format!("`{owner}` deletes CRDs that are in use"))
}
