//! FL-C001: the repository does not provide what a contract requires.

use std::collections::BTreeSet;

use config::Spanned;
use ecow::{EcoString, eco_format};
use link::{Keys, Linked, Phase, Requirement, ResourceRef};
use yaml::Span;

use crate::advice::dependency;
use crate::checks::container_contract;
use crate::framework::package_advice::{ADD_DEPENDENCY, PackageAdvice};
use crate::message::message;
use crate::{Evidence, FindingBuilder, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-C001",
    name: "contract-unmet",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "the repository does not provide what a component's contract requires",
    check,
};

pub(crate) const IN_PACKAGES: PackageAdvice = PackageAdvice::HelpFor(|finding| {
    (finding.rebuild_only && finding.cause.is_none()).then(|| ADD_DEPENDENCY.into())
});

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    // Several contracts of a component may repeat a requirement.
    let mut seen = BTreeSet::new();
    for requirement in linked.requirements() {
        let import = requirement.import;
        let mut is_new =
            |part: &str| seen.insert((import.component, &import.place, EcoString::from(part)));
        if is_new("") {
            check_resource(linked, &requirement, sink);
        }

        for key in requirement.item.keys.iter().filter(|key| is_new(key)) {
            check_key(linked, &requirement, key, sink);
        }

        if let Some(version) = requirement.item.version.filter(|version| is_new(version)) {
            check_version(linked, &requirement, version, sink);
        }
    }
    container_contract::check(linked, sink);
}

fn check_resource(linked: &Linked<'_>, requirement: &Requirement<'_>, sink: &mut Sink<'_>) {
    let import = requirement.import;
    let item = &import.place.item;
    if linked.is_missing(import) {
        let mut finding = report(
            linked,
            requirement,
            import.span,
            eco_format!("{item}, which nothing provides"),
            sink,
        );
        if let Some(namespace) = linked.other_namespace(&import.place) {
            finding = finding.detail(eco_format!("it exists in namespace `{namespace}`"));
        }
        finding = finding.help("add it to the repository, or declare it under `externals` if it is created outside Git");

        if import.optional {
            finding.need(&[import]).done();
        } else {
            finding.missing(&[import]).done();
        }
    } else if let Some(producer) = requirement.unordered_producer
        // The order makes no difference to a component that never becomes ready.
        && linked.reaches(import.component, Phase::Ready)
    {
        let name = linked.name(producer);
        let edge = dependency::between(linked, import.component, producer);
        let help = match &edge {
            Some(edge) => dependency::help(linked, edge),
            None => eco_format!(
                "move it to a component that can be applied first; depending on `{name}` would create a cycle"
            ),
        };

        report(
            linked,
            requirement,
            import.span,
            eco_format!("{item}, but nothing orders it after `{name}`"),
            sink,
        )
        .key("order")
        .key(name)
        .severity(Severity::Warning)
        .detail(
            "in an empty cluster, the workload may start first and fail until the resource exists",
        )
        .rebuild_only(true)
        .help(help)
        .propose(edge.and_then(|edge| dependency::fix(linked, &edge)))
        .done();
    }
}

fn check_key(
    linked: &Linked<'_>,
    requirement: &Requirement<'_>,
    key: &Spanned<String>,
    sink: &mut Sink<'_>,
) {
    let (resource, name) = (&requirement.import.place, key.as_str());
    if let Keys::Known(keys) = linked.keys_of(resource)
        && !keys.iter().any(|known| known == name)
    {
        let mut finding = report(
            linked,
            requirement,
            key.span,
            eco_format!("key `{name}`, which {} does not have", resource.item),
            sink,
        );

        if let Some(export) = linked
            .exports
            .producers(resource)
            .first()
            .filter(|_| !keys.is_empty())
        {
            finding = finding.detail_of(
                eco_format!("it has {}", phrases::list(&keys)),
                export.span,
                export.component,
            );
        }

        finding
            .key(name)
            .help(eco_format!("add `{name}` to {}", resource.item))
            .done();
    }
}

fn check_version(
    linked: &Linked<'_>,
    requirement: &Requirement<'_>,
    version: &Spanned<String>,
    sink: &mut Sink<'_>,
) {
    let (resource, name) = (&requirement.import.place, version.as_str());
    let ResourceRef::Crd { group, kind } = &resource.item else {
        return;
    };

    let producers = linked.exports.producers(resource);
    let crds = linked.exports.crds(&resource.cluster, group, kind);
    // A rendered CRD takes precedence over what a contract claims.
    let served: Option<Vec<&str>> = match crds {
        [] => producers
            .iter()
            .flat_map(|export| linked.contracts_of(export.component))
            .flat_map(|contract| contract.provided())
            .filter(|item| item.resource == resource.item)
            .map(|item| Some(item.version?.as_str()))
            .collect(),
        _ => Some(
            crds.iter()
                .flat_map(|crd| crd.crd.served())
                .map(EcoString::as_str)
                .collect(),
        ),
    };

    if let (Some(mut served), Some(export)) = (served, producers.first())
        && !served.contains(&name)
    {
        served.sort_unstable();
        served.dedup();
        report(
            linked,
            requirement,
            version.span,
            eco_format!("version `{name}`, which {} does not serve", resource.item),
            sink,
        )
        .key(name)
        .detail_of(
            eco_format!("served versions: {}", phrases::list(&served)),
            export.span,
            export.component,
        )
        .help("install a release of the CRD that serves this version")
        .done();
    }
}

/// Starts a finding at an entry of the contract, or at the repository's reference to a remote one.
fn report<'s, 'a>(
    linked: &Linked<'_>,
    requirement: &Requirement<'_>,
    span: Span,
    problem: EcoString,
    sink: &'s mut Sink<'a>,
) -> FindingBuilder<'s, 'a> {
    let import = requirement.import;
    let name = linked.name(import.component);
    let finding = sink
        .report(
            [import.component],
            message!("the contract of `{name}` requires {problem}"),
        )
        .key(name);

    let finding = match &import.place.item {
        ResourceRef::Namespace(name) => finding.key(name),
        ResourceRef::Crd { group, kind } => finding.key(group).key(kind),
        ResourceRef::Object {
            kind,
            namespace,
            name,
            ..
        } => finding.key(kind).key(namespace).key(name),
    };

    match requirement.contract.source.reference {
        Some(reference) => finding.at(reference).detail_at("required here", span),
        None => finding.at(span),
    }
}
