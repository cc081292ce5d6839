//! FL-G005: custom resources whose CRD is never installed.

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use link::internal::{self, Gap};
use link::{Cause, Import, Linked, ResourceRef};
use validation::internal::is_slip;

use crate::compat::legacy;
use crate::finding::Absence;
use crate::framework::package_advice::PackageAdvice;
use crate::framework::supersession::Topic;
use crate::message::message;
use crate::{Evidence, External, FindingSource, Rule, Severity, Sink, nearest, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-G005",
    name: "unknown-crd",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "no component installs the CRD of a custom resource",
    check,
};

pub(crate) const IN_PACKAGES: PackageAdvice = PackageAdvice::HelpFor(|finding| {
    // A finding that suggests another name has no external, and keeps its advice.
    let help = "add an instance of its operator; if the CRD is installed elsewhere, add a `crdRef` \
                to `resources`";
    finding.external.as_ref().map(|_| help.into())
});

/// The maximum number of components listed in notes.
const MAX_LISTED: usize = 4;

/// A cluster, an API group, and whether any CRD of that group is rendered.
type Group<'a> = (&'a EcoString, &'a EcoString, bool);

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let mut groups: BTreeMap<(Group<'_>, bool), Vec<&Import>> = BTreeMap::new();
    for (at, import) in linked.imports.iter().enumerate() {
        let ResourceRef::Crd { group, .. } = &import.place.item else {
            continue;
        };

        if import.cause == Cause::CustomResource
            && !sink.superseding.is_reported(&Topic::BlockedImport(at))
            && let Some(missing) = internal::missing(linked, import)
        {
            let cluster = &import.place.cluster;
            let partly = !linked.exports.kinds_of_group(cluster, group).is_empty();
            // A new kind that a guess satisfies must not share the status or severity of others.
            let is_guessed = matches!(missing.gap, Gap::Guessed(_));
            groups
                .entry(((cluster, group, partly), is_guessed))
                .or_default()
                .push(import);
        }
    }

    for ((group, _), imports) in groups {
        report(linked, group, &imports, sink);
    }
}

fn report(
    linked: &Linked<'_>,
    (cluster, group, partly): Group<'_>,
    imports: &[&Import],
    sink: &mut Sink<'_>,
) {
    let Some(first) = imports.first() else { return };
    let mut kinds: Vec<&EcoString> = imports.iter().filter_map(|import| kind(import)).collect();
    kinds.sort();
    kinds.dedup();

    let mut users: Vec<EcoString> = imports
        .iter()
        .map(|import| linked.name(import.component))
        .collect();
    users.dedup();

    let message = message!(
        "no component installs {} for {} in API group `{group}`, which {} {}",
        if kinds.len() == 1 {
            "the CRD"
        } else {
            "the CRDs"
        },
        phrases::list(&kinds),
        phrases::list(&users),
        if users.len() == 1 { "uses" } else { "use" },
    );

    let mut report = sink
        .report(imports.iter().map(|import| import.component), message)
        .key(legacy::names(&kinds))
        .key(group)
        .key(legacy::names(&users))
        .at(first.span);
    if let Some(object) = linked.objects(first).next() {
        report = report.object(&object.identity);
    }

    for import in imports.iter().take(MAX_LISTED) {
        if let Some(object) = linked.objects(import).next() {
            report = report.detail_of(
                eco_format!(
                    "`{}` applies {}",
                    linked.name(import.component),
                    phrases::object(&object.identity)
                ),
                import.span,
                import.component,
            );
        }
    }

    if let Some(kind) = kinds.first() {
        report = report.detail(eco_format!(
            "without the CRD, the apply fails with: no matches for kind \"{kind}\""
        ));
    }

    let installed = linked.exports.kinds_of_group(cluster, group);
    if partly {
        let names = phrases::list(&installed);
        report = report.detail(eco_format!("this API group has CRDs for {names}"));
    }

    let of_platforms = internal::catalog(linked).platform_kinds(group);
    let near = kinds.first().and_then(|kind| {
        let is_listed = of_platforms.contains(&kind.as_str());
        let mut listed = of_platforms.iter().copied();
        nearest(kind, installed.iter().map(|kind| kind.as_str()))
            .or_else(|| listed.find(|own| !is_listed && is_slip(kind, own)))
            .or_else(|| linked.near_match(&first.place))
    });

    let help = match near {
        Some(near) => eco_format!("did you mean `{near}`?"),
        None => eco_format!(
            "add the CRD or its operator to the repository; if it is installed outside Git, \
             list `{group}` under `externals.crdGroups` in the fluxlint configuration"
        ),
    };

    let is_outside = near.is_none() && !partly;
    report
        .help(help)
        .external(is_outside.then(|| External::CrdGroup(group.clone())))
        .absence((!is_outside).then_some(Absence::Suspicious))
        .need(imports)
        .cause(group.clone())
        .done();
}

fn kind(import: &Import) -> Option<&EcoString> {
    match &import.place.item {
        ResourceRef::Crd { kind, .. } => Some(kind),
        _ => None,
    }
}
