//! FL-R024: a component's ServiceAccount may not apply its objects.

use ecow::{EcoString, eco_format};
use link::internal::{Escalation, escalation};
use link::{ApiRequest, Event, Linked, Phase, field_span};

use crate::advice::premise::Premise;
use crate::framework::package_advice::PackageAdvice;
use crate::message::{Message, message};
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

pub(crate) const IN_PACKAGES: PackageAdvice =
    PackageAdvice::Help("bind a role with these permissions to the account that Flux uses");

/// The number of forbidden requests that get a note.
const MAX_NOTES: usize = 5;

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let base = sink.change().map(|change| change.base);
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
        let message = message!(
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
            let error = explain(linked, request);
            report = match request.object.and_then(|id| linked.world.object(id)) {
                Some(object) => report.detail_at(
                    eco_format!("{}: {error}", phrases::object(&object.identity)),
                    object.node.span,
                ),
                None => report.detail(eco_format!("Helm's release storage: {error}")),
            };
        }

        let staged: Option<Vec<_>> = denial
            .requests
            .iter()
            .map(|request| match escalation(request)? {
                Escalation::SameStage(role) => linked.deployed(*role),
                Escalation::NotHeld(_) => None,
            })
            .collect();

        let mut help =
            "bind a role with these permissions, or move the objects to another component";
        if let Some(roles) = staged {
            help = "apply the role in an earlier Kustomization, allow the account to `bind` roles, or \
                    run the controller with `--custom-apply-stage-kinds=rbac.authorization.k8s.io/Role`";
            if base.is_some_and(|base| roles.iter().all(|role| exists_in(base, *role))) {
                report = report.severity(Severity::Warning).rebuild_only(true);
            }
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
            .help(help)
            .done();
    }
}

/// Whether the base revision has applied a role.
fn exists_in(base: &Linked<'_>, role: link::Deployed<'_>) -> bool {
    let it = role.identity();
    base.find_object("", &it.group, &it.kind, &it.namespace, &it.name)
        .is_some_and(|old| base.reaches(old.owner(), Phase::Applied))
}

fn explain(linked: &Linked<'_>, request: &ApiRequest) -> EcoString {
    match escalation(request) {
        None => forbidden(request),
        Some(Escalation::NotHeld(lacked)) => eco_format!(
            "\"attempting to grant RBAC permissions not currently held\": the account {}",
            forbidden(lacked)
        ),
        Some(Escalation::SameStage(role)) => eco_format!(
            "the account may not `bind`, so the dry run looks up {}, which does not exist yet \
             (\"not found\")",
            linked
                .world
                .object(*role)
                .map_or_else(Message::default, |it| phrases::object(&it.identity))
        ),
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
