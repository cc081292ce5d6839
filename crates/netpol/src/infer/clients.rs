//! Finds the workloads that may have clients which no connection shows.

use std::collections::{BTreeMap, BTreeSet};

use ecow::eco_format;
use kubeapi::internal::words::METRICS_PORTS;
use kubeapi::internal::workload::Container;
use yaml::Span;

use super::{Inference, Origin};
use crate::generate::Direction;
use crate::network::{Connection, Peer};
use crate::selector::{is_known, items};
use crate::service::Port;
use crate::unknown::{Cause, Doubt};
use crate::workload::Workload;

/// A port on which a workload listens.
struct Listener {
    span: Span,
    serves_only_metrics: bool,
}

type Listeners = BTreeMap<Port, Listener>;

/// A connection to a workload from another peer.
#[derive(Clone, Copy)]
struct Incoming<'c> {
    connection: &'c Connection,
    is_scrape: bool,
}

impl Inference<'_> {
    /// Doubts the ingress of the workloads that may have further clients.
    pub(super) fn check_clients(&mut self, opaque: &BTreeSet<usize>) {
        let mut doubts = self.uncertain_listeners(opaque);
        doubts.extend(self.uncertain_backends());

        for (at, Doubt { cause, text, span }) in doubts {
            self.doubt(at, Direction::Ingress, cause, text, span);
        }
    }

    /// Returns the workloads with a port whose clients are not all known.
    fn uncertain_listeners(&self, opaque: &BTreeSet<usize>) -> Vec<(usize, Doubt)> {
        let workloads = self.network.workloads();
        let dns = self.network.dns_connections();
        let incoming = self.incoming(&dns);

        // The address scopes in which some pod may have addresses that no manifest shows.
        let mut hidden: BTreeSet<_> = opaque.iter().map(|at| self.address_scope(*at)).collect();
        if matches!(
            self.origin,
            Origin::Flux {
                has_unknown_pods: true
            }
        ) {
            hidden.insert(None);
        }

        // A front end that shows no address probably has the short names of its backends built in.
        let mut built_in = BTreeSet::new();
        for (at, workload) in workloads.iter().enumerate() {
            let is_backend = incoming[at]
                .iter()
                .any(|call| !call.is_scrape && matches!(call.connection.from, Peer::Workload(_)));
            if !is_backend
                && self
                    .egress_causes(at)
                    .any(|cause| cause == Cause::NoAddress)
            {
                built_in.insert((self.address_scope(at), &workload.namespace));
            }
        }

        let mut doubts = Vec::new();
        for (at, listeners) in self.listeners().iter().enumerate() {
            let scope = self.address_scope(at);
            let may_hide =
                hidden.contains(&scope) || built_in.contains(&(scope, &workloads[at].namespace));

            let doubt = if self.manifest_of(at).is_authored {
                unused_service(listeners, &incoming[at])
            } else {
                listeners.iter().find_map(|(port, listener)| {
                    uncertain_port(port, listener, &incoming[at], may_hide)
                })
            };
            doubts.extend(doubt.map(|doubt| (at, doubt)));
        }
        doubts
    }

    /// Groups the connections, followed by `dns`, by the workload that receives them.
    fn incoming<'c>(&'c self, dns: &'c [Connection]) -> Vec<Vec<Incoming<'c>>> {
        let mut incoming = vec![Vec::new(); self.network.workloads().len()];
        for (position, connection) in self.network.connections().iter().chain(dns).enumerate() {
            if let Peer::Workload(server) = connection.to
                && connection.from != connection.to
            {
                let is_scrape = self.scrapes.contains(&position);
                incoming[server].push(Incoming {
                    connection,
                    is_scrape,
                });
            }
        }
        incoming
    }

    /// Returns the instance to which the hidden addresses of a workload are confined. Between
    /// instances only outputs pass addresses, whereas a repository has no such rule.
    fn address_scope(&self, workload: usize) -> Option<usize> {
        (self.origin == Origin::Packages).then(|| self.manifest_of(workload).unit)
    }

    /// Returns the workloads that may be behind a Service with an unknown selector or port.
    fn uncertain_backends(&self) -> Vec<(usize, Doubt)> {
        let workloads = self.network.workloads();

        let mut doubts = Vec::new();
        for (at, service) in &self.services {
            let manifest = self.manifests[*at].node;
            let has_unknown_selector = !service.selector.values().all(|value| is_known(value));
            let has_unknown_port = service.ports.len() < items(manifest, &["spec", "ports"]).len();

            let candidates = if has_unknown_selector {
                (0..workloads.len())
                    .filter(|workload| workloads[*workload].namespace == service.namespace)
                    .collect()
            } else if has_unknown_port {
                self.servers(*at)
            } else {
                continue;
            };

            let doubt = Doubt {
                cause: Cause::UnknownValue,
                text: eco_format!(
                    "may be behind Service `{}`, whose pods or ports are unknown",
                    service.name
                ),
                span: manifest.span,
            };
            doubts.extend(
                candidates
                    .into_iter()
                    .map(|workload| (workload, doubt.clone())),
            );
        }
        doubts
    }

    /// Returns the ports of each workload, according to Services, the catalog and its containers.
    fn listeners(&self) -> Vec<Listeners> {
        let workloads = self.network.workloads();
        let mut all: Vec<_> = workloads.iter().map(|_| Listeners::new()).collect();

        for (at, service) in &self.services {
            let span = self.manifests[*at].node.span;
            for server in self.servers(*at) {
                for port in &service.ports {
                    if let Some(target) = workloads[server].resolve(&port.target) {
                        listen(&mut all[server], target, &port.name, span);
                    }
                }
            }
        }

        for (at, listeners) in all.iter_mut().enumerate() {
            for port in self
                .operands
                .get(&at)
                .into_iter()
                .flat_map(|operand| &operand.ports)
            {
                listen(listeners, Port::tcp(*port), "", workloads[at].span);
            }

            // The clients of a package's template read the address of a Service.
            if let Some(pod) = self.pod(at)
                && !self.manifest_of(at).is_authored
            {
                for container in pod.main_first() {
                    add_container_ports(listeners, container, &workloads[at]);
                }
            }
        }
        all
    }
}

fn listen(listeners: &mut Listeners, port: Port, name: &str, span: Span) {
    let listener = listeners.entry(port).or_insert(Listener {
        span,
        serves_only_metrics: false,
    });
    listener.serves_only_metrics |= METRICS_PORTS.matches(name);
}

fn add_container_ports(listeners: &mut Listeners, container: &Container, workload: &Workload) {
    let probed: Vec<_> = container
        .handlers()
        .filter(|(name, _)| name.ends_with("Probe"))
        .flat_map(|(_, probe)| probe.entries())
        .filter_map(|action| workload.resolve(&Port::read(&action.value, "port")?))
        .collect();

    for entry in container.ports() {
        let Some(port) = Port::read(entry, "containerPort") else {
            continue;
        };

        // A probed port that no Service has is for the kubelet, which is exempt from policies.
        if listeners.contains_key(&port) || !probed.contains(&port) {
            let name = entry.str_at(&["name"]).unwrap_or_default();
            listen(listeners, port, name, entry.span);
        }
    }
}

/// Checks a template of a package, whose clients read its address. It is enough that one does.
fn unused_service(listeners: &Listeners, incoming: &[Incoming<'_>]) -> Option<Doubt> {
    let listener = listeners
        .values()
        .find(|listener| !listener.serves_only_metrics)?;
    if incoming.iter().any(|call| !call.is_scrape) {
        return None;
    }

    Some(Doubt {
        cause: Cause::NoClient,
        text: "has a Service without a known client".into(),
        span: listener.span,
    })
}

/// Checks that a port is open to everyone, or that all of its clients are known. `may_hide` is
/// set if some pod may have its address without showing it.
fn uncertain_port(
    port: &Port,
    listener: &Listener,
    incoming: &[Incoming<'_>],
    may_hide: bool,
) -> Option<Doubt> {
    let mut calls = incoming.iter().filter(|call| {
        let ports = &call.connection.ports;
        ports.is_empty() || ports.contains(port)
    });

    // The rule for an unidentified client admits everyone.
    if calls
        .clone()
        .any(|call| matches!(call.connection.from, Peer::Unidentified(_)))
    {
        return None;
    }

    // A scraper does not explain a port that serves more than metrics.
    let has_client = calls.any(|call| listener.serves_only_metrics || !call.is_scrape);
    let (cause, text) = if !has_client {
        (
            Cause::NoClient,
            eco_format!("has no known client on port {port}"),
        )
    } else if may_hide && !listener.serves_only_metrics {
        (
            Cause::HiddenClients,
            eco_format!("may have clients on port {port} that show no address"),
        )
    } else {
        return None;
    };

    Some(Doubt {
        cause,
        text,
        span: listener.span,
    })
}
