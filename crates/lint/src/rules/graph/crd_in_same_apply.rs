//! FL-G007: a component applies a CRD together with its custom resources.

use ecow::{EcoString, eco_format};
use link::{Cause, Export, Import, Linked};
use model::Spec;

use crate::advice::deadlock::own_templated_crd;
use crate::compat::legacy;
use crate::framework::package_advice::PackageAdvice;
use crate::framework::supersession::Topic;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-G007",
    name: "crd-in-same-apply",
    severity: Severity::Info,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a component applies a CRD together with its custom resources",
    check,
};

pub(crate) const IN_PACKAGES: PackageAdvice =
    PackageAdvice::Help("move the CRD to a package of its own, and add that to `needs`");

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for (at, component) in linked.world.components.iter().enumerate() {
        // Unlike kustomize-controller, Helm does not apply templated CRDs first.
        if matches!(component.spec, Spec::HelmRelease(_)) {
            check_release(linked, at, sink);
            continue;
        }

        let own: Vec<_> = linked
            .imports_of(at)
            .map(|(_, import)| import)
            .filter(|import| import.cause == Cause::CustomResource)
            .filter_map(|import| {
                let exports = linked.exports.producers(&import.place);
                let export = exports.into_iter().find(|export| export.component == at)?;
                Some((import, export))
            })
            .collect();
        let Some((first, crd)) = own.first() else {
            continue;
        };

        let kinds: Vec<EcoString> = own
            .iter()
            .filter_map(|(import, _)| linked.objects(import).next())
            .map(|object| object.identity.kind.clone())
            .collect();
        let mut report = sink
            .report(
                [at],
                message!(
                    "`{}` applies the CRD for {} together with its custom resources",
                    linked.name(at),
                    phrases::list(&kinds)
                ),
            )
            .key(linked.name(at))
            .key(legacy::names(&kinds))
            .at(first.span)
            .detail_of("the CRD is defined here", crd.span, at);
        if let Some(object) = linked.objects(first).next() {
            report = report.object(&object.identity);
        }

        report
            .detail(
                "this works in Flux, which applies CRDs first, but the first `kubectl apply` \
                 fails with \"no matches for kind\"",
            )
            .help(
                "no change is needed for Flux; to support other tools, move the custom resources to \
                 a child Kustomization",
            )
            .done();
    }
}

/// Checks a chart. Helm resolves all kinds in the templates before it creates any object.
fn check_release(linked: &Linked<'_>, at: usize, sink: &mut Sink<'_>) {
    let mut own: Vec<(&Import, &Export)> = Vec::new();
    let mut topics = Vec::new();
    for (index, import) in linked.imports_of(at) {
        if let Some(crd) = own_templated_crd(linked, import) {
            own.push((import, crd));
            topics.push(Topic::BlockedImport(index));
        }
    }

    let Some((first, crd)) = own.first() else {
        return;
    };
    let mut kinds: Vec<EcoString> = own
        .iter()
        .filter_map(|(import, _)| linked.objects(import).next())
        .map(|object| object.identity.kind.clone())
        .collect();
    kinds.dedup();
    let name = linked.name(at);
    let mut report = sink
        .report(
            [at],
            message!(
                "the chart of `{name}` has both the CRD for {} and its custom resources in \
                 `templates/`",
                phrases::list(&kinds)
            ),
        )
        .key(&name)
        .key(legacy::names(&kinds))
        .covers(topics)
        .severity(Severity::Error)
        .rebuild_only(
            !own.iter()
                .any(|(import, _)| link::internal::is_added(linked, &import.place)),
        )
        .at(first.span);
    for (what, object) in [
        ("the CRD", crd.object),
        ("the custom resource", first.objects.first().copied()),
    ] {
        let object = object.and_then(|object| linked.component(at)?.objects().get(object));
        if let Some(template) = object.and_then(|object| object.template.as_ref()) {
            report = report.detail(eco_format!(
                "{what} comes from template `{}`",
                template.path
            ));
        }
    }
    if let Some(object) = linked.objects(first).next() {
        report = report.object(&object.identity);
    }
    report
        .detail(
            "Helm resolves every kind before it creates any object, so the install always fails \
             on a cluster without the CRD (\"ensure CRDs are installed first\")",
        )
        .help(
            "install the CRD in a component that is applied earlier, or disable the custom \
             resources in `spec.values`; if you own the chart, move the CRD to `crds/`",
        )
        .done();
}
