//! FL-R022: two Services request the same address or node port.

use std::collections::BTreeMap;
use std::fmt::Display;

use ecow::{EcoString, eco_format};
use link::{Deployed, Linked};
use yaml::{Node, Span};

use crate::finding::Subject;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R022",
    name: "contested-address",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "two Services request the same address or node port",
    check,
};

/// The conditions under which two Services can use one address.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Sharing {
    DistinctPorts,
    KeyAndDistinctPorts,
    /// The API server allocates it.
    Never,
}

struct Claim<'a> {
    service: Deployed<'a>,
    /// The address or port as the Service has it.
    value: EcoString,
    span: Span,
    sharing: Sharing,
}

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let mut claimed: BTreeMap<_, Vec<Claim<'_>>> = BTreeMap::new();
    for service in linked.objects_of_kind("", "Service") {
        for (address, claim) in claims(linked, service) {
            let earlier = claimed
                .entry((service.cluster(), address.clone()))
                .or_default();
            if let Some((other, help)) = earlier
                .iter()
                .find_map(|other| Some((other, remedy(linked, other, &claim)?)))
            {
                report(&address, &claim, other, help, sink);
            }
            earlier.push(claim);
        }
    }
}

fn claims<'a>(linked: &Linked<'_>, service: Deployed<'a>) -> BTreeMap<EcoString, Claim<'a>> {
    let mut claims = BTreeMap::new();
    let mut add = |noun: &str, value: &dyn Display, span, sharing| {
        claims
            .entry(eco_format!("{noun} {value}"))
            .or_insert(Claim {
                service,
                value: eco_format!("{value}"),
                span,
                sharing,
            });
    };

    for value in service
        .field(&["spec", "clusterIP"])
        .into_iter()
        .chain(service.items(&["spec", "clusterIPs"]))
    {
        if let Some(Ok(address)) = value.as_str().map(str::parse::<std::net::IpAddr>) {
            add("cluster IP", &address, value.span, Sharing::Never);
        }
    }

    let service_type = service.string(&["spec", "type"]);
    if matches!(service_type, Some("NodePort" | "LoadBalancer")) {
        let ports = service
            .items(&["spec", "ports"])
            .iter()
            .filter_map(|port| port.get("nodePort"));
        for value in ports.chain(service.field(&["spec", "healthCheckNodePort"])) {
            if let Some(port @ 1..) = value.as_i64() {
                add("node port", &port, value.span, Sharing::Never);
            }
        }
    }

    if service_type == Some("LoadBalancer") {
        let has_pool = link::internal::catalog(linked)
            .keyed_address_pools()
            .flat_map(|pool| linked.objects_of_kind(pool.group, pool.kind))
            .any(|pool| pool.cluster() == service.cluster());
        for request in link::internal::catalog(linked).requested_addresses(&service.object.node) {
            let sharing = if request.requires_key || has_pool {
                Sharing::KeyAndDistinctPorts
            } else {
                Sharing::DistinctPorts
            };
            add(
                "load balancer address",
                &request.address,
                request.span,
                sharing,
            );
        }
    }

    claims
}

/// Returns the edit that resolves a conflict, or `None` if the claims are compatible.
fn remedy(linked: &Linked<'_>, one: &Claim<'_>, other: &Claim<'_>) -> Option<&'static str> {
    let catalog = link::internal::catalog(linked);
    let keys = catalog
        .sharing_key(&one.service.object.node)
        .zip(catalog.sharing_key(&other.service.object.node));
    match one.sharing.max(other.sharing) {
        Sharing::Never => Some("change one of the values, or omit it to have one allocated"),
        _ if ports(one.service).any(|port| ports(other.service).any(|other| other == port)) => {
            Some("change one of the addresses; Services with a common port cannot share one")
        }
        Sharing::KeyAndDistinctPorts if keys.is_none_or(|(a, b)| a != b) => {
            Some("change one of the addresses, or give both Services the same sharing key")
        }
        _ => None,
    }
}

fn ports(service: Deployed<'_>) -> impl Iterator<Item = (i64, &str)> {
    let ports = service.items(&["spec", "ports"]).iter();
    ports.filter_map(|port| {
        Some((
            port.get("port").and_then(Node::as_i64)?,
            port.str_at(&["protocol"]).unwrap_or("TCP"),
        ))
    })
}

fn report(address: &str, second: &Claim<'_>, first: &Claim<'_>, help: &str, sink: &mut Sink<'_>) {
    let (severity, evidence, note) = match second.sharing {
        Sharing::Never => (
            Severity::Error,
            Evidence::Authoritative,
            "the API server rejects the later one (\"is already allocated\")",
        ),
        _ => (
            RULE.severity,
            RULE.evidence,
            "the external IP of the later one stays `<pending>`",
        ),
    };

    let (one, other) = (second.service, first.service);
    let message = message!(
        "{} and {} both request {address}",
        phrases::object(one.identity()),
        phrases::object(other.identity())
    );
    sink.report([one.owner(), other.owner()], message)
        .key(one.identity())
        .key(address)
        .object(one.identity())
        .severity(severity)
        .evidence(evidence)
        .at(second.span)
        .about(Subject::Part(second.value.clone()))
        .detail_of("the other request", first.span, other.owner())
        .detail(note)
        .help(help)
        .done();
}
