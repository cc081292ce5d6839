//! FL-G013: namespaced objects without a namespace.

use ecow::{EcoString, eco_format};

use link::{Event, Linked, Phase};
use model::Object;

use crate::advice::premise::Premise;
use crate::framework::package_advice::PackageAdvice;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-G013",
    name: "namespace-unset",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a namespaced object has no namespace, and its Kustomization has no `targetNamespace`",
    check,
};

pub(crate) const IN_PACKAGES: PackageAdvice =
    PackageAdvice::Help("set `metadata.namespace` in the template");

/// The maximum number of further objects listed in notes.
const MAX_LISTED: usize = 8;

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for (at, component) in linked.world.components.iter().enumerate() {
        let mut without = linked.without_namespace(component);
        without.sort_by(|a, b| a.identity.cmp(&b.identity));
        if let Some((first, rest)) = without.split_first() {
            report(linked, at, first, rest, sink);
        }
    }
}

fn report(linked: &Linked<'_>, at: usize, first: &Object, rest: &[&Object], sink: &mut Sink<'_>) {
    let name = linked.name(at);
    let more = match rest.len() {
        0 => EcoString::new(),
        more => eco_format!(" and {}", phrases::count(more, "other object")),
    };
    let mut report = sink
        .report(
            [at],
            message!(
                "{}{more} of `{name}` {} no namespace",
                phrases::object(&first.identity),
                if rest.is_empty() { "has" } else { "have" },
            ),
        )
        .key(&first.identity)
        .key(&name)
        .object(&first.identity)
        .affects([first].iter().chain(rest).map(|object| &object.identity))
        .at(first.node.span)
        .detail(
            "unlike kubectl, kustomize-controller has no default namespace, so the apply fails \
             (\"namespace not specified\")",
        );

    for object in rest.iter().take(MAX_LISTED) {
        report = report.detail_at(
            eco_format!("also {}", phrases::object(&object.identity)),
            object.node.span,
        );
    }

    report
        .premise(Premise::Entrypoint)
        .blocks([Event::Component(at, Phase::Applied)])
        .help(eco_format!(
            "set `metadata.namespace` on the object, or `spec.targetNamespace` on `{name}`"
        ))
        .done();
}
