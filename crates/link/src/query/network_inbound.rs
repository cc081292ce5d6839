//! Infers the connections from proxies, the API server and clients outside the cluster.

use catalog::Usage;
use ecow::eco_format;
use netpol::{GapKind, Peer, Reason, Service};
use yaml::{Node, Span};

use crate::build::linked::Linked;
use crate::query::network::InferredNetwork;
use crate::types::{Cause, Deployed, Import, ResourceRef, object_id};

/// The Ingress controllers that proxy traffic in their own pods.
const PROXIES: [&str; 3] = ["nginx", "traefik", "haproxy"];

impl InferredNetwork<'_> {
    pub(crate) fn add_inbound(&mut self, linked: &Linked<'_>) {
        for import in &linked.imports {
            if import.cause == Cause::Reference(Usage::Backend) && import.place.cluster.is_empty() {
                self.add_backend(linked, import);
            }
        }
        for object in linked.local_objects("", "Service") {
            if matches!(
                object.string(&["spec", "type"]),
                Some("LoadBalancer" | "NodePort")
            ) || !object.items(&["spec", "externalIPs"]).is_empty()
            {
                let service = Service::from_object(&object.object.node);
                self.network.call(
                    Peer::Unidentified("external clients".into()),
                    &service,
                    None,
                    reason(object, object.span(&["spec", "type"])),
                );
            }
        }
        for kind in [
            "MutatingWebhookConfiguration",
            "ValidatingWebhookConfiguration",
        ] {
            for object in linked.local_objects("admissionregistration.k8s.io", kind) {
                for webhook in object.items(&["webhooks"]) {
                    self.add_callback(linked, object, webhook.path(&["clientConfig", "service"]));
                }
            }
        }
        for object in linked.local_objects("apiregistration.k8s.io", "APIService") {
            self.add_callback(linked, object, object.field(&["spec", "service"]));
        }
        for object in linked.local_objects("apiextensions.k8s.io", "CustomResourceDefinition") {
            self.add_callback(
                linked,
                object,
                object.field(&["spec", "conversion", "webhook", "clientConfig", "service"]),
            );
        }
    }

    /// Adds the API server's connection to a `ServiceReference`.
    fn add_callback(
        &mut self,
        linked: &Linked<'_>,
        object: Deployed<'_>,
        reference: Option<&Node>,
    ) {
        let Some(reference) = reference else { return };
        let [namespace, name] =
            ["namespace", "name"].map(|field| reference.str_at(&[field]).unwrap_or_default());
        let port = reference
            .get("port")
            .and_then(|port| port.text()?.parse().ok())
            .or(Some(443));
        self.network.call(
            Peer::Unidentified("the API server".into()),
            &service(linked, namespace, name),
            port,
            reason(object, reference.span),
        );
    }

    fn add_backend(&mut self, linked: &Linked<'_>, import: &Import) {
        let (namespace, name) = import.place.item.namespaced_name();
        let service = service(linked, namespace, name);
        let port = import.part.as_ref().and_then(|part| {
            service
                .ports
                .iter()
                .find(|port| port.name == part.name || part.name.parse() == Ok(port.port))
        });
        for route in import
            .objects
            .iter()
            .filter_map(|at| linked.deployed(object_id(import.component, *at)))
        {
            let mut proxies = self.proxies(linked, route);
            if proxies.is_empty() {
                let name = eco_format!("the {} proxy", route.identity().kind);
                let message = eco_format!(
                    "{name} was not identified, so it has no egress rules for its backends"
                );
                self.network
                    .add_gap(GapKind::Unresolved, message, import.span);
                proxies.push(Peer::Unidentified(name));
            }
            for proxy in proxies {
                self.network.call(
                    proxy,
                    &service,
                    port.map(|port| port.port),
                    reason(route, import.span),
                );
            }
        }
    }

    /// Returns the controllers that are installed together with the class of an Ingress.
    fn proxies(&self, linked: &Linked<'_>, route: Deployed<'_>) -> Vec<Peer> {
        let name = route
            .string(&["spec", "ingressClassName"])
            .or(route.object.annotation("kubernetes.io/ingress.class"));
        let class = linked
            .local_objects("networking.k8s.io", "IngressClass")
            .find(|class| match name {
                Some(name) => class.identity().name == name,
                None => {
                    class
                        .object
                        .annotation("ingressclass.kubernetes.io/is-default-class")
                        == Some("true")
                }
            });
        let Some(class) = class.filter(|_| route.identity().kind == "Ingress") else {
            return Vec::new();
        };
        let controller = class.string(&["spec", "controller"]).unwrap_or_default();
        let candidates =
            linked
                .exports
                .permissions
                .controllers("", "networking.k8s.io", "ingresses");
        candidates
            .into_iter()
            .filter(|found| {
                found.component == class.owner()
                    && PROXIES.iter().any(|proxy| controller.contains(proxy))
            })
            .filter_map(|found| {
                self.positions
                    .get(&object_id(found.component, found.object))
            })
            .map(|at| Peer::Workload(*at))
            .collect()
    }
}

fn reason(object: Deployed<'_>, span: Span) -> Reason {
    Reason::new(eco_format!("{}", ResourceRef::of(object.identity())), span)
}

/// Looks up a Service. One that is not rendered has no selector.
fn service(linked: &Linked<'_>, namespace: &str, name: &str) -> Service {
    match linked.find_object("", "", "Service", namespace, name) {
        Some(found) => Service::from_object(&found.object.node),
        None => Service {
            namespace: namespace.into(),
            name: name.into(),
            ..Service::default()
        },
    }
}
