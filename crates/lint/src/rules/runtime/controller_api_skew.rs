//! FL-R032: a controller uses an API version that the CRDs do not serve.

use std::collections::{BTreeMap, BTreeSet};

use catalog::internal::{Demand, RequiredApi};
use ecow::{EcoString, eco_format};
use link::Linked;
use model::Spec;

use crate::message::message;
use crate::query::installed::{self, Installed};
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases, words};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R032",
    name: "controller-api-skew",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a controller's release uses an API version that the CRDs do not serve",
    check,
};

/// The number of a group's CRDs from which Git evidently installs the group, and does not merely
/// add to what a platform provides.
const MIN_CRDS: usize = 3;

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let mut reported = BTreeSet::new();
    let mut completeness = BTreeMap::new();
    for installed in installed::find(linked) {
        let (cluster, group) = (installed.cluster, installed.controller.group());
        let is_complete = *completeness
            .entry((cluster, group))
            .or_insert_with(|| has_all_crds(linked, cluster, group));
        let mut by_effect: BTreeMap<_, Vec<&RequiredApi<'_>>> = BTreeMap::new();
        for api in &installed.apis {
            let identity = (installed.component, group, api.kind, api.version);
            if is_unmet(linked, &installed, api, is_complete) && reported.insert(identity) {
                by_effect.entry(api.effect).or_default().push(api);
            }
        }

        for (effect, apis) in by_effect {
            report(linked, &installed, &apis, effect, sink);
        }
    }
}

/// Whether a kind of the group that has no rendered CRD does not exist.
fn has_all_crds(linked: &Linked<'_>, cluster: &str, group: &str) -> bool {
    let catalog = link::internal::catalog(linked);
    let mut unrendered = linked
        .world
        .components
        .iter()
        .filter(|component| component.cluster == cluster && !component.is_rendered());
    linked.is_known(cluster)
        && linked.exports.kinds_of_group(cluster, group).len() >= MIN_CRDS
        && !unrendered.any(|component| match &component.spec {
            Spec::HelmRelease(spec) => [&component.key.name]
                .into_iter()
                .chain(&spec.chart)
                .chain(spec.source.as_ref().map(|source| &source.name))
                .any(|name| {
                    words::CRD_RELEASES.matches(name) || catalog.installs_group(name, group)
                }),
            _ => true,
        })
}

fn is_unmet(
    linked: &Linked<'_>,
    installed: &Installed<'_>,
    api: &RequiredApi<'_>,
    is_complete: bool,
) -> bool {
    let group = installed.controller.group();
    let crds = linked.exports.crds(installed.cluster, group, api.kind);
    let mut listed = crds.iter().flat_map(|export| &export.crd.versions);
    let is_unserved = !crds.iter().any(|export| export.crd.serves(api.version));
    is_unserved
        && match api.demand {
            Demand::Always => !crds.is_empty() || is_complete,
            Demand::IfListed => listed.any(|version| version.name == api.version),
            Demand::IfUsed => {
                let mut objects = linked.objects_of_kind(group, api.kind);
                !crds.is_empty() && objects.any(|object| object.cluster() == installed.cluster)
            }
        }
}

fn report(
    linked: &Linked<'_>,
    installed: &Installed<'_>,
    apis: &[&RequiredApi<'_>],
    effect: Option<&str>,
    sink: &mut Sink<'_>,
) {
    let (name, group) = (&installed.controller.name, installed.controller.group());
    let names = apis
        .iter()
        .map(|it| eco_format!("{} `{}`", it.kind, it.version));
    let message = message!(
        "{name} {} uses {}, which the CRDs of `{group}` do not serve",
        installed.release,
        phrases::join(&names.collect::<Vec<_>>()),
    );
    let mut report = sink
        .report([installed.component], message)
        .key(linked.name(installed.component))
        .key(EcoString::from(group))
        .at(installed.span);

    for api in apis {
        report = report.key(eco_format!("{}/{}", api.kind, api.version));
        report = match linked.exports.crds(installed.cluster, group, api.kind) {
            [] => report.detail(eco_format!("nothing installs the CRD of {}", api.kind)),
            [known, ..] => {
                let served: Vec<&EcoString> = known.crd.served().collect();
                let served = if served.is_empty() {
                    "no version".into()
                } else {
                    phrases::list(&served)
                };
                let note = eco_format!("the CRD of {} serves {served}", api.kind);
                report.detail_of(note, known.export.span, known.export.component)
            }
        };
    }

    if let Some(effect) = effect {
        report = report.detail(effect);
    }

    report
        .help(eco_format!(
            "install the release and channel of the CRDs that this version of {name} supports, or change both together"
        ))
        .done();
}
