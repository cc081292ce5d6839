//! FL-C002: a contract cannot be used.

use std::collections::BTreeMap;

use link::{BoundContract, Linked};
use yaml::Span;

use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-C002",
    name: "contract-invalid",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "a contract is malformed, so its requirements cannot be checked",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let mut invalid = BTreeMap::new();
    for (component, source) in &linked.world.contracts {
        if let Err(error) = &source.contract {
            let (_, _, users) = invalid.entry((&source.file, &error.message)).or_insert((
                source,
                error,
                Vec::new(),
            ));
            users.push(component.index());
        }
    }

    for (source, error, users) in invalid.into_values() {
        let mut finding = sink
            .report(
                users,
                message!("invalid contract `{}`: {error}", source.file),
            )
            .key(&source.file)
            .at(error.span.unwrap_or(Span::NONE));
        if let Some(reference) = source.reference {
            finding = finding.detail_at(
                "the file is not in this repository; it is included from here",
                reference,
            );
        }

        finding
            .help(
                error
                    .help
                    .as_deref()
                    .unwrap_or("`fluxlint contract schema` prints the format"),
            )
            .done();
    }

    for bound in linked.contracts() {
        check_namespaces(linked, bound, sink);
    }
}

fn check_namespaces(linked: &Linked<'_>, bound: &BoundContract<'_>, sink: &mut Sink<'_>) {
    let (requires, provides) = (&bound.contract.requires, &bound.contract.provides);
    let mut entries = [
        &requires.secrets,
        &requires.config_maps,
        &provides.secrets,
        &provides.config_maps,
    ]
    .into_iter()
    .flatten();

    // If a workload is rendered but has no namespace, the fault is not in the contract.
    if bound.namespaces.is_empty()
        && bound.workloads.is_empty()
        && let Some(component) = linked.component(bound.component)
        && let Some(entry) = entries.find(|entry| entry.namespace.is_none())
    {
        sink.report([bound.component], message!("the namespace of `{}` is unknown, because the contract describes no rendered workload", entry.name.value))
            .key(&bound.source.file)
            .key(linked.name(bound.component))
            .severity(if component.is_rendered() { Severity::Error } else { Severity::Warning })
            .at(entry.name.span)
            .help("set `namespace` in this entry")
            .done();
    }
}
