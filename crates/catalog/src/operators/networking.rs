//! Services, Ingress and the Gateway API.

use yaml::Node;

use crate::entry::{Entry, Fact, Field, SECRET, SERVICE};
use crate::fields::{get, list, name_or, named};
use crate::references::{Part, Reference, Usage};
use crate::types::{GroupKind, Resource};

/// The API group of the Gateway API.
pub const GATEWAY_GROUP: &str = "gateway.networking.k8s.io";
const GATEWAY: GroupKind = GroupKind::new(GATEWAY_GROUP, "Gateway");

pub(super) const ENTRIES: &[Entry] = &[
    Entry::Kinds(
        "networking.k8s.io",
        &["Ingress"],
        &[Fact::References(ingress_backends)],
    ),
    Entry::Kinds(
        GATEWAY_GROUP,
        &["HTTPRoute", "GRPCRoute", "TLSRoute", "TCPRoute", "UDPRoute"],
        &[
            Fact::References(route_parents),
            Fact::References(route_backends),
        ],
    ),
    Entry::Reference(Field::Name(&["serviceName"]), SERVICE),
    Entry::Reference(Field::Object("service"), SERVICE),
    Entry::Reference(Field::List(&["backendRefs"]), SERVICE),
    Entry::Reference(Field::List(&["certificateRefs"]), SECRET),
    Entry::Reference(Field::List(&["parentRefs"]), GATEWAY),
    Entry::Reference(
        Field::Name(&["gatewayClassName"]),
        GroupKind::new(GATEWAY_GROUP, "GatewayClass"),
    ),
    Entry::Reference(
        Field::Name(&["ingressClassName", "ingressClass"]),
        GroupKind::new("networking.k8s.io", "IngressClass"),
    ),
];

fn ingress_backends(ingress: Resource<'_>) -> Vec<Reference> {
    list(ingress.node, "spec.rules")
        .iter()
        .flat_map(|rule| list(rule, "http.paths"))
        .filter_map(|path| get(path, "backend.service"))
        .chain(get(ingress.node, "spec.defaultBackend.service"))
        // For the AWS Load Balancer Controller, this names an action instead of a Service.
        .filter(|service| service.str_at(&["port", "name"]) != Some("use-annotation"))
        .filter_map(|service| {
            let port = Part::at(service, "port.number").or_else(|| Part::at(service, "port.name"));
            Some(
                Reference::new(
                    Usage::Backend,
                    SERVICE,
                    ingress.namespace,
                    named(service, "name")?,
                )
                .with_part(port),
            )
        })
        .collect()
}

fn route_backends(route: Resource<'_>) -> Vec<Reference> {
    list(route.node, "spec.rules")
        .iter()
        .flat_map(|rule| list(rule, "backendRefs"))
        .filter(|backend| backend.get("weight").and_then(Node::as_i64) != Some(0))
        .filter_map(|backend| route_reference(route, backend, Usage::Backend, SERVICE))
        .collect()
}

fn route_parents(route: Resource<'_>) -> Vec<Reference> {
    list(route.node, "spec.parentRefs")
        .iter()
        .filter_map(|parent| route_reference(route, parent, Usage::Parent, GATEWAY))
        .collect()
}

/// Reads an entry of `backendRefs` or `parentRefs`, if it refers to its default kind.
fn route_reference(
    route: Resource<'_>,
    entry: &Node,
    usage: Usage,
    default: GroupKind,
) -> Option<Reference> {
    if name_or(entry, "kind", default.kind) != default.kind
        || name_or(entry, "group", default.group) != default.group
    {
        return None;
    }
    let namespace = name_or(entry, "namespace", route.namespace);
    let part = Part::at(entry, "sectionName").or_else(|| Part::at(entry, "port"));
    Some(Reference::new(usage, default, &namespace, named(entry, "name")?).with_part(part))
}
