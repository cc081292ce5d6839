//! FL-D002: a change modifies an immutable field.

use crate::checks::{operator_validation, validation_pass};
use crate::framework::package_advice::PackageAdvice;
use crate::{Evidence, FindingSource, Rule, Severity};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D002",
    name: "immutable-change",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::CoreSchema,
    summary: "a change modifies an immutable field",
    check: |linked, sink| {
        validation_pass::report(linked, sink);
        sink.check_change(operator_validation::check_updates);
    },
};

pub(crate) const IN_PACKAGES: PackageAdvice = PackageAdvice::HelpFor(|finding| {
    // The advice for these kinds is to keep the pods or the data, and names nothing of Flux.
    let keeps_advice = finding.object.as_ref().is_some_and(|object| {
        matches!(
            object.kind.as_str(),
            "StatefulSet"
                | "PersistentVolumeClaim"
                | "PersistentVolume"
                | "CustomResourceDefinition"
        )
    });
    let help = "keep the old value; if the object holds no data, the annotation \
                `kix.run/recreate: \"true\"` replaces it";
    (!keeps_advice).then(|| help.into())
});
