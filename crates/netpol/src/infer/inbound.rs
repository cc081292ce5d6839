//! Infers the connections from proxies, the API server, operators, replicas and outside the cluster.

use std::collections::{BTreeMap, BTreeSet};

use catalog::internal::Link;
use catalog::{Resource, Usage};
use ecow::{EcoString, eco_format};
use yaml::{Node, Span};

use super::{Activity, Inference, Manifest, anyone, describe};
use crate::generate::Direction;
use crate::network::{Peer, Reason};
use crate::selector::items;
use crate::service::{Port, port_number};
use crate::traffic::{End, Purpose};
use crate::unknown::Cause;

const EXTERNAL: &str = "external clients";

const DEFAULT_CLASS: &str = "ingressclass.kubernetes.io/is-default-class";

fn annotation<'a>(object: &'a Node, key: &str) -> Option<&'a str> {
    object.str_at(&["metadata", "annotations", key])
}

fn reason(object: Resource<'_>, span: Span) -> Reason {
    Reason::new(describe(object), span)
}

/// Returns the field that makes a Service reachable from outside the cluster.
fn exposing_field(service: &Node) -> Option<&Node> {
    // An unknown type may be one that exposes it.
    let kind = service.path(&["spec", "type"]);
    match kind.and_then(Node::as_str) {
        None | Some("" | "ClusterIP" | "ExternalName") => {
            items(service, &["spec", "externalIPs"]).first()
        }
        Some(_) => kind,
    }
}

impl Inference<'_> {
    pub(super) fn add_inbound(&mut self) {
        self.add_routes();

        self.activity = Some(Activity::new(Purpose::Exposure, vec![End::World(None)]));
        self.add_exposed();

        self.activity = Some(Activity::new(Purpose::Callback, vec![End::ApiServer]));
        self.add_callbacks();
    }

    /// Adds the API server's connections to webhooks and aggregated APIs.
    fn add_callbacks(&mut self) {
        for kind in [
            "MutatingWebhookConfiguration",
            "ValidatingWebhookConfiguration",
        ] {
            for object in self.of_kind("admissionregistration.k8s.io", kind) {
                for webhook in items(object.node, &["webhooks"]) {
                    self.add_callback(object, webhook.path(&["clientConfig", "service"]));
                }
            }
        }

        for object in self.of_kind("apiregistration.k8s.io", "APIService") {
            self.add_callback(object, object.node.path(&["spec", "service"]));
        }

        for object in self.of_kind("apiextensions.k8s.io", "CustomResourceDefinition") {
            let path = ["spec", "conversion", "webhook", "clientConfig", "service"];
            self.add_callback(object, object.node.path(&path));
        }
    }

    fn add_exposed(&mut self) {
        for at in Vec::from_iter(self.services.keys().copied()) {
            let service = self.resources[at];
            if let Some(field) = exposing_field(service.node) {
                self.call(&anyone(EXTERNAL), at, None, &reason(service, field.span));
            }
        }

        for at in 0..self.objects.len() {
            for port in self.pod(at).into_iter().flat_map(|pod| pod.ports()) {
                if port.get("hostPort").and_then(port_number).is_some() {
                    let ports = Vec::from_iter(Port::read(port, "containerPort"));
                    let reason = Reason::new("hostPort", port.span);
                    self.connect(anyone(EXTERNAL), Peer::Workload(at), ports, &reason);
                }
            }
        }
    }

    /// Adds the API server's connection to a `ServiceReference`.
    fn add_callback(&mut self, object: Resource<'_>, reference: Option<&Node>) {
        let Some(reference) = reference else { return };
        let namespace = reference.str_at(&["namespace"]).unwrap_or_default();
        let name = reference.str_at(&["name"]).unwrap_or_default();
        let port = reference.get("port").map_or(Some(443), port_number);

        if let Some(target) = self.find("Service", namespace, name) {
            let reason = reason(object, reference.span);
            self.call(&anyone("the API server"), target, port, &reason);
        }
    }

    fn add_routes(&mut self) {
        let catalog = self.catalog;
        let is_cluster_scoped = |group: &str, kind: &str| catalog.is_cluster_scoped(group, kind);
        let mut controllers = BTreeMap::new();

        for route in self.resources.clone() {
            if !catalog.may_route(route.group, route.kind) {
                continue;
            }

            for link in catalog.links(route, &is_cluster_scoped) {
                if link.usage != Some(Usage::Backend) {
                    continue;
                }
                let namespace = link.target.namespace.as_deref().unwrap_or_default();
                let Some(target) = self.find("Service", namespace, &link.target.name) else {
                    continue;
                };

                let controllers = controllers
                    .entry((route.group, route.kind))
                    .or_insert_with(|| self.roles.controllers(route));
                let clients = self.unidentified_proxies(route, namespace, controllers);
                self.activity =
                    (!clients.is_empty()).then(|| Activity::new(Purpose::Exposure, clients));

                let port = self.backend_port(&link, target);
                for proxy in self.proxies(route, controllers) {
                    self.call(&proxy, target, port, &reason(route, link.target.span));
                }
            }
        }
    }

    /// Returns the port of a Service that a route selects by name or number.
    fn backend_port(&self, link: &Link<'_>, service: usize) -> Option<u16> {
        let wanted = &link.parts.first()?.name;
        let mut ports = self.services.get(&service)?.ports.iter();
        let found = ports.find(|port| port.name == *wanted || wanted.parse() == Ok(port.port))?;
        Some(found.port)
    }

    /// Describes the proxies of a route to a Service in `namespace`. Each runs beside its Gateway
    /// or its controller.
    fn unidentified_proxies(
        &self,
        route: Resource<'_>,
        namespace: &str,
        controllers: &[usize],
    ) -> Vec<End> {
        if route.group != catalog::GATEWAY_GROUP {
            let name = match route.node.str_at(&["spec", "ingressClassName"]) {
                Some(class) => eco_format!("the Ingress controller `{class}`"),
                None => eco_format!("the {} proxy", route.kind),
            };
            return vec![self.unidentified_proxy(name, None, namespace, controllers)];
        }

        let mut proxies = Vec::new();
        for parent in items(route.node, &["spec", "parentRefs"]) {
            // A Service is the parent in a mesh.
            let kind = parent.str_at(&["kind"]).unwrap_or("Gateway");
            if kind == "Service" {
                continue;
            }
            let Some(name) = parent.str_at(&["name"]) else {
                continue;
            };

            let parent_namespace = parent.str_at(&["namespace"]).unwrap_or(route.namespace);
            let name = eco_format!("{kind} `{parent_namespace}/{name}`");
            let gateway_namespace = (kind == "Gateway").then_some(parent_namespace);
            proxies.push(self.unidentified_proxy(name, gateway_namespace, namespace, controllers));
        }
        proxies
    }

    fn unidentified_proxy(
        &self,
        name: EcoString,
        gateway_namespace: Option<&str>,
        backend_namespace: &str,
        controllers: &[usize],
    ) -> End {
        let homes = controllers.iter().map(|at| self.resource_of(*at).namespace);
        let homes = BTreeSet::from_iter(homes.chain(gateway_namespace));
        let outside = (!homes.contains(backend_namespace)).then(|| backend_namespace.into());

        // The controller of an Ingress may be another than those that are rendered.
        let within = if gateway_namespace.is_some() && !controllers.is_empty() {
            homes.into_iter().map(Into::into).collect()
        } else {
            Default::default()
        };

        End::Unplaced {
            name,
            outside,
            within,
        }
    }

    /// Returns the controllers that are installed together with the class of an Ingress, or else
    /// an unidentified proxy.
    fn proxies(&self, route: Resource<'_>, controllers: &[usize]) -> Vec<Peer> {
        let controllers = controllers.iter().copied();

        if let Some(class) = self.proxying_class(route) {
            let installed = controllers
                .clone()
                .filter(|at| self.manifest_of(*at).unit == class.unit);
            let proxies: Vec<_> = installed.map(Peer::Workload).collect();
            if !proxies.is_empty() {
                return proxies;
            }
        }

        // A controller may be the proxy, which matters if it gets an egress policy.
        controllers
            .filter(|at| self.declares_egress(*at))
            .map(Peer::Workload)
            .chain([anyone(&format!("the {} proxy", route.kind))])
            .collect()
    }

    /// Returns the class of an Ingress, if the pods of its controller carry the traffic. Other
    /// controllers only configure a load balancer.
    fn proxying_class(&self, route: Resource<'_>) -> Option<Manifest<'_>> {
        if route.kind != "Ingress" {
            return None;
        }

        let name = route.node.str_at(&["spec", "ingressClassName"]);
        let name = name.or(annotation(route.node, "kubernetes.io/ingress.class"));
        let classes = self.by_kind.get(&("networking.k8s.io", "IngressClass"))?;
        let class = classes
            .iter()
            .map(|at| self.manifests[*at])
            .find(|class| match name {
                Some(name) => class.resource().name == name,
                None => annotation(class.node, DEFAULT_CLASS) == Some("true"),
            })?;

        let controller = class.node.str_at(&["spec", "controller"])?;
        self.catalog.is_ingress_proxy(controller).then_some(class)
    }

    /// Lets replicas reach each other, and operators their pods. Their ports are not declared.
    pub(super) fn add_cooperation(&mut self) {
        let headless = self
            .services
            .iter()
            .filter(|(_, service)| service.is_headless);
        let discoverable: BTreeSet<_> = headless.flat_map(|(at, _)| self.servers(*at)).collect();
        let mut operators = BTreeMap::new();

        for at in 0..self.objects.len() {
            let object = self.resource_of(at);
            let workload = &self.network.workloads()[at];
            let (span, is_operand) = (workload.span, workload.is_custom());

            // The author of a package would have written the address of the other replicas.
            let may_have_peers = is_operand
                || discoverable.contains(&at)
                || object.kind == "StatefulSet"
                || (workload.is_replicated && !self.manifest_of(at).is_authored);
            if may_have_peers {
                let reason = Reason::new("its replicas", span);
                self.connect(Peer::Workload(at), Peer::Workload(at), Vec::new(), &reason);
            }

            if is_operand {
                let operators = operators
                    .entry((object.group, object.kind))
                    .or_insert_with(|| self.roles.controllers(object));
                self.add_operators(at, operators, span);
            }
        }
    }

    /// Connects operators to the pods of a custom resource, and doubts that those are all its clients.
    fn add_operators(&mut self, at: usize, operators: &[usize], span: Span) {
        let object = self.resource_of(at);
        let reason = Reason::new(eco_format!("the operator of {}", describe(object)), span);
        for operator in operators {
            self.connect(
                Peer::Workload(*operator),
                Peer::Workload(at),
                Vec::new(),
                &reason,
            );
        }

        // Each operator has its own field for the type of its Services.
        let mut is_exposed = false;
        object.node.each_scalar(&mut |_, value| {
            is_exposed |= matches!(value.as_str(), Some("LoadBalancer" | "NodePort"));
        });

        let problem = if !self.operands.contains_key(&at) {
            "has clients that only its operator knows"
        } else if operators.is_empty() {
            "has an operator that was not found"
        } else if is_exposed {
            "may be exposed by its operator"
        } else {
            return;
        };
        self.doubt(at, Direction::Ingress, Cause::Operand, problem, span);
    }
}
