//! FL-G006: a custom resource uses a version its CRD does not serve.

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use link::{CrdExport, Linked, apply_policy};
use model::Object;
use yaml::Node;

use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-G006",
    name: "unserved-version",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a custom resource uses an API version that its CRD or Flux does not serve",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    crate::checks::validation_pass::report(linked, sink);
    sink.check_change(crate::checks::flux_installation::upgrade::check_opened_range);

    for (at, component) in linked.world.components.iter().enumerate() {
        let mut found: BTreeMap<(&str, &str, &str), Vec<&Object>> = BTreeMap::new();
        for object in component.objects() {
            let identity = &object.identity;
            let crds = linked
                .exports
                .crds(&component.cluster, &identity.group, &identity.kind);
            let is_served = crds.iter().any(|crd| crd.crd.serves(&identity.version));
            if !crds.is_empty() && !is_served && apply_policy(object).applied {
                found
                    .entry((&identity.group, &identity.kind, &identity.version))
                    .or_default()
                    .push(object);
            }
        }

        for ((group, kind, version), objects) in found {
            let crds = linked.exports.crds(&component.cluster, group, kind);
            report(linked, at, crds, version, &objects, sink);
        }
    }
}

fn report(
    linked: &Linked<'_>,
    component: usize,
    crds: &[CrdExport],
    version: &str,
    objects: &[&Object],
    sink: &mut Sink<'_>,
) {
    let (Some(first), Some(crd)) = (objects.first(), crds.first()) else {
        return;
    };

    let group = &crd.crd.group;
    let more = match objects.len() - 1 {
        0 => EcoString::new(),
        more => eco_format!(" and {}", phrases::count(more, "other object")),
    };
    let message = message!(
        "{}{more} of `{}` {} `{}`, which the CRD does not serve",
        phrases::object(&first.identity),
        linked.name(component),
        if objects.len() == 1 { "uses" } else { "use" },
        phrases::api_version(group, version),
    );

    let written = first
        .node
        .get("apiVersion")
        .map_or(first.node.span, |node: &Node| node.span);
    let mut report = sink
        .report([component], message)
        .key(&first.identity)
        .key(linked.name(component))
        .key(phrases::api_version(group, version))
        .object(&first.identity)
        .affects_values(
            version,
            objects.iter().map(|it| (&it.identity, yaml::Span::NONE)),
        )
        .at(written);

    let served: Vec<&EcoString> = crd.crd.served().collect();
    for known in crds {
        let versions: Vec<&EcoString> = known.crd.served().collect();
        report = report.detail_of(
            eco_format!(
                "the CRD that `{}` installs serves {}",
                linked.name(known.export.component),
                if versions.is_empty() {
                    "no version".into()
                } else {
                    phrases::list(&versions)
                }
            ),
            known.export.span,
            known.export.component,
        );
    }

    for object in objects.iter().skip(1).take(5) {
        report = report.detail_at(
            eco_format!("also {}", phrases::object(&object.identity)),
            object.node.span,
        );
    }

    report = report.detail(eco_format!(
        "the apply fails with: no matches for kind \"{}\" in version \"{group}/{version}\"",
        first.identity.kind
    ));

    let mut stable = served
        .iter()
        .filter(|it| !it.contains("alpha") && !it.contains("beta"));
    if let ([one], ..) | (_, Some(one), None) = (served.as_slice(), stable.next(), stable.next()) {
        let right = phrases::api_version(group, one);
        let objects = objects.iter().map(|object| (*object, right.as_str()));
        // Any other version is alpha or a typo, and so its meaning is unknown.
        report = report.propose(crate::advice::fix::migrate(
            objects,
            version.contains("beta"),
        ));
    }

    match served.as_slice() {
        [one] => {
            let right = phrases::api_version(group, one);
            report.help(eco_format!("set `apiVersion: {right}`"))
        }
        [] => report.help("set `served: true` on a version in the CRD"),
        _ => report.help(eco_format!(
            "change `apiVersion` to one of the served versions: {}",
            phrases::list(&served)
        )),
    }
    .done();
}
