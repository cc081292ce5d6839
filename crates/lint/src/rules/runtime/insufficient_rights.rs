//! FL-R024: a component's ServiceAccount may not apply its objects.

use ecow::{EcoString, eco_format};
use link::{ApiRequest, Event, Linked, Phase, field_span};

use crate::premise::Premise;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R024",
    name: "insufficient-rights",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a component's ServiceAccount may not apply its objects",
    check,
};

/// The number of forbidden requests that get a note.
const MAX_NOTES: usize = 5;

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for denial in &linked.runtime.denials {
        let at = denial.component.index();
        let Some(component) = linked.component(at) else {
            continue;
        };
        let mut resources: Vec<_> = denial
            .requests
            .iter()
            .map(|request| request.resource.as_str())
            .collect();
        resources.sort_unstable();
        resources.dedup();
        let (name, account) = (
            linked.name(at),
            eco_format!("{}/{}", component.key.namespace, denial.account),
        );
        let message = eco_format!(
            "`{name}` impersonates ServiceAccount `{account}`, which lacks permissions for {}",
            phrases::list(&resources)
        );
        let mut report = sink
            .report([at], message)
            .key(name)
            .at(field_span(component, &["spec", "serviceAccountName"]));
        for resource in resources {
            report = report.member(at, None, resource);
        }
        for request in denial.requests.iter().take(MAX_NOTES) {
            let error = forbidden(request);
            report = match request.object.and_then(|id| linked.world.object(id)) {
                Some(object) => report.detail_at(
                    eco_format!("{}: {error}", phrases::object(&object.identity)),
                    object.node.span,
                ),
                None => report.detail(eco_format!("Helm's release storage: {error}")),
            };
        }
        report
            .blocks(
                denial
                    .doubt
                    .is_none()
                    .then_some(Event::Component(at, Phase::Applied)),
            )
            .premise(denial.doubt.clone().map(Premise::Unknown))
            .premise(Premise::Entrypoint)
            .help("bind a role with these permissions, or move the objects to another component")
            .done();
    }
}

/// Formats a request as the API server's error does.
fn forbidden(request: &ApiRequest) -> EcoString {
    let ApiRequest {
        verb,
        resource,
        group,
        ..
    } = request;
    let scope = match request.namespace.as_str() {
        "" => "at the cluster scope".into(),
        namespace => eco_format!("in the namespace \"{namespace}\""),
    };
    eco_format!("cannot {verb} resource \"{resource}\" in API group \"{group}\" {scope}")
}
