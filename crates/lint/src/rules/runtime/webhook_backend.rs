//! FL-R004: nothing answers for an admission webhook or APIService.

use ecow::eco_format;
use link::{Backend, BackendFault, Linked};

use crate::advice::premise::Premise;
use crate::finding::Absence;
use crate::framework::supersession::Topic;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R004",
    name: "webhook-backend",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "nothing answers for an admission webhook or APIService",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for webhook in &linked.runtime.webhooks {
        let topic = webhook
            .fails_closed
            .then(|| Topic::WebhookService(webhook.service.clone()));
        let (Backend::Unavailable { fault, is_certain }, Some(configuration)) =
            (&webhook.backend, linked.deployed(webhook.configuration))
        else {
            if let Some(topic) = topic {
                sink.coverage.add_cleared(topic);
            }
            continue;
        };

        let (problem, help) = match fault {
            BackendFault::NoService => (
                "nothing creates".into(),
                "correct the name and namespace, or add the Service",
            ),
            BackendFault::NoPort(port) => (
                eco_format!("has no port {port}"),
                "set `service.port` to a port of the Service",
            ),
            BackendFault::NoPods => (
                "selects no pods".into(),
                "match the Service's selector to the labels of the pods",
            ),
            BackendFault::ScaledToZero => (
                "has only workloads with zero replicas".into(),
                "scale the workload up, or remove this object",
            ),
        };

        let is_idle = link::internal::matches_no_served_kind(linked, webhook);
        let consequence = match (configuration.identity().kind.as_str(), webhook.fails_closed) {
            ("APIService", _) => {
                "discovery of the API fails, which also blocks the deletion of namespaces"
            }
            _ if is_idle => "its rules match no resource that the cluster is known to serve",
            (_, true) => {
                "the API server rejects every matching request (\"failed calling webhook\")"
            }
            (_, false) => "the webhook fails open, so the API server skips it",
        };
        let is_absent = matches!(fault, BackendFault::NoService | BackendFault::NoPods);
        let (name, service) = (phrases::object(configuration.identity()), &webhook.service);
        sink.report_object(
            configuration,
            message!("{name} calls {service}, which {problem}"),
        )
        .key(eco_format!("{service}"))
        .severity(if webhook.fails_closed && !is_idle {
            Severity::Error
        } else {
            Severity::Info
        })
        .absence(is_absent.then_some(Absence::Suspicious))
        .covers(topic)
        .at(webhook.span)
        .detail(consequence)
        .premise(if *is_certain {
            Premise::Entrypoint
        } else {
            Premise::Unknown("an operator or the platform may create the backend".into())
        })
        .help(help)
        .done();
    }
}
