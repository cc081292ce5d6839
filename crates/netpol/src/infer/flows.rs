//! Records the connections and addresses of an inference as [`Traffic`].

use std::collections::BTreeSet;

use yaml::{Node, Span};

use super::destination::{Destination, stored_hosts};
use super::references::{INSTALLERS, settings};
use super::{Activity, Inference, MAX_CONNECTIONS, anyone, describe, is_custom, own_dns_policy};
use crate::hint::is_external_name;
use crate::network::{Peer, Reason};
use crate::selector::{is_known, items};
use crate::service::Port;
use crate::strings::{Host, Hosts};
use crate::traffic::{Call, End, Flow, Outcome, Purpose, Traffic, Written};
use crate::words::{LINK_KEYS, UNCALLED_KEYS};

impl<'a> Inference<'a> {
    /// Records the addresses in the values of a release that is not rendered, and whose pods run in `namespace`.
    pub fn add_values(&mut self, release: usize, namespace: &str, values: &Node, is_secret: bool) {
        let first = self.calls.len();
        for (key, value) in settings(values) {
            let hosts = stored_hosts(key, value, false, false);
            self.record_calls(release, namespace, &hosts, is_secret, key, value);
        }

        let pods = End::Release(describe(self.resources[release]), namespace.into());
        self.activity = Some(Activity::new(Purpose::Address, vec![pods]));

        // Without the client's namespace, no policy can be evaluated for it.
        if namespace.is_empty() {
            return;
        }

        for at in first..self.calls.len() {
            let call = &self.calls[at];
            if let Outcome::Reaches(target) = call.outcome
                && !UNCALLED_KEYS.matches(&call.key)
            {
                let reason = Reason::new("an address in its values", call.value.span);
                self.call(&anyone("its pods"), target, call.port, &reason);
            }
        }
    }

    /// Adds the connections and addresses that the manifests show.
    pub fn finish_traffic(mut self) -> Traffic {
        self.is_traffic = true;
        self.add_outbound();
        self.add_inbound();
        self.add_scraping();

        for at in 0..self.resources.len() {
            // Its controller is the client, in a namespace that is not known.
            if self.configures_controller(at) {
                self.add_values(at, "", self.resources[at].node, false);
            }
        }
        self.add_lookups();

        // A host that the cluster itself serves is not outside it.
        let served = self.served_hosts();
        let mut flows = std::mem::take(&mut self.flows);
        flows.retain(
            |flow| !matches!(&flow.to, End::World(Some(host)) if served.contains(host.as_str())),
        );
        flows.retain(|flow| !self.is_idle(&flow.from) && !self.is_idle(&flow.to));

        flows.sort_by(|a, b| {
            (a.purpose, &a.from, &a.to, &a.ports).cmp(&(b.purpose, &b.from, &b.to, &b.ports))
        });
        flows.dedup_by(|a, b| (&a.from, &a.to, &a.ports) == (&b.from, &b.to, &b.ports));

        Traffic {
            network: self.network,
            workloads: self.objects,
            flows,
            calls: self.calls,
        }
    }

    /// Whether the addresses in a manifest are for a controller to call.
    fn configures_controller(&self, at: usize) -> bool {
        let object = self.resources[at];
        let has_controller =
            object.kind == "Ingress" || is_custom(object) || kubeapi::is_flux(object.group);
        // The addresses in alerts and dashboards are for people.
        let has_only_links = matches!(object.kind, "PrometheusRule" | "GrafanaDashboard");
        let is_read_by_pods = self.mounted.contains(&at) || self.workload_of(at).is_some();

        has_controller && !INSTALLERS.contains(&object.group) && !has_only_links && !is_read_by_pods
    }

    /// Returns the host names of Ingresses and routes.
    fn served_hosts(&self) -> BTreeSet<&'a str> {
        let mut served = BTreeSet::new();
        for object in &self.resources {
            let rules = items(object.node, &["spec", "rules"]).iter();
            let hosts = rules.filter_map(|rule| rule.get("host"));
            let hostnames = items(object.node, &["spec", "hostnames"]);
            served.extend(hosts.chain(hostnames).filter_map(Node::as_str));
        }
        served
    }

    /// Whether an end is a workload that runs no pods.
    fn is_idle(&self, end: &End) -> bool {
        matches!(end, End::Workload(at) if !catalog::internal::is_active(self.resource_of(*at)))
    }

    /// Adds a DNS flow for each workload that calls a host by name or is a stateless CronJob, unless
    /// it has its own DNS policy.
    fn add_lookups(&mut self) {
        let mut clients = Vec::new();
        for flow in &self.flows {
            let is_by_name = match &flow.to {
                End::World(Some(host)) => host.contains(char::is_alphabetic),
                _ => matches!(flow.purpose, Purpose::Address | Purpose::External),
            };
            if is_by_name && let End::Workload(at) = flow.from {
                clients.push((at, flow.reason.span));
            }
        }

        for at in 0..self.objects.len() {
            if self.is_stateless_cron_job(at) {
                clients.push((at, self.manifest_of(at).node.span));
            }
        }

        let (servers, ports) = self.dns_servers();
        for (at, span) in clients {
            if self.pod(at).and_then(own_dns_policy).is_none() {
                let reason = Reason::new("it calls other hosts", span);
                self.add_flow(at, servers.clone(), ports.clone(), Purpose::Dns, reason);
            }
        }
    }

    /// Whether a CronJob has neither a claim nor a role, and so nothing to work on but other hosts.
    fn is_stateless_cron_job(&self, at: usize) -> bool {
        self.resource_of(at).kind == "CronJob"
            && self
                .pod(at)
                .is_some_and(|pod| pod.volumes.iter().all(|volume| volume.claim().is_none()))
            && !self.roles.is_bound(at)
    }

    /// Returns the destination of DNS queries, and its ports.
    fn dns_servers(&self) -> (End, Vec<Port>) {
        let workloads = self.network.workloads().iter();
        let mut labels = workloads.flat_map(|workload| workload.labels.values());
        let has_cache = labels.any(|value| self.catalog.is_dns_cache(value));
        let is_openshift = self
            .by_kind
            .keys()
            .any(|(group, _)| group.ends_with("openshift.io"));

        // The labels and the port of the servers vary between distributions.
        if has_cache || is_openshift {
            return (End::of(&anyone("DNS")), Vec::new());
        }

        let service = self.network.dns_service();
        let port = Port {
            protocol: "UDP".into(),
            ..Port::tcp(53)
        };
        (End::Pods(service.namespace, service.selector), vec![port])
    }

    pub(super) fn add_flow(
        &mut self,
        client: usize,
        to: End,
        ports: Vec<Port>,
        purpose: Purpose,
        reason: Reason,
    ) {
        let from = End::Workload(client);
        self.flows.push(Flow {
            from,
            to,
            ports,
            purpose,
            reason,
        });
    }

    /// Records a connection of the current activity, unless it is only a precaution.
    pub(super) fn record_flow(&mut self, from: &Peer, to: &Peer, ports: &[Port], reason: &Reason) {
        let Some(activity) = &self.activity else {
            return;
        };

        // Many programs are told their own address, and do not call it.
        if from == to || matches!(to, Peer::Unidentified(_)) {
            return;
        }

        let own = End::of(from);
        let is_described = matches!(from, Peer::Unidentified(_)) && !activity.clients.is_empty();
        let clients = if is_described {
            activity.clients.as_slice()
        } else {
            std::slice::from_ref(&own)
        };

        for client in clients {
            // Each published port has its own clients.
            let groups = if *client == End::World(None) && !ports.is_empty() {
                ports.chunks(1).collect()
            } else {
                vec![ports]
            };

            for ports in groups {
                self.flows.push(Flow {
                    from: client.clone(),
                    to: End::of(to),
                    ports: ports.to_vec(),
                    purpose: activity.purpose,
                    reason: reason.clone(),
                });
            }
        }
    }

    /// Records the hosts in one setting of a manifest, as pods in the namespace `own` resolve them.
    pub(super) fn record_calls(
        &mut self,
        client: usize,
        own: &str,
        hosts: &Hosts,
        is_secret: bool,
        key: &str,
        value: &Node,
    ) {
        if hosts.list.is_empty() {
            return;
        }

        let text = value.as_str().unwrap_or_default();
        let written = if is_secret {
            Written::Secret
        } else if text.trim().contains('\n') {
            Written::File
        } else {
            Written::Setting
        };

        // The key of `--url=...` is its flag. No part of a Secret's value may become a key, which is printed.
        let key = match text.strip_prefix('-').and_then(|flag| flag.split_once('=')) {
            Some((flag, _)) if !is_secret => flag,
            _ => key,
        };

        for host in &hosts.list {
            if self.calls.len() + self.flows.len() >= 2 * MAX_CONNECTIONS {
                return;
            }
            let Some(outcome) = self.outcome(host, own) else {
                continue;
            };

            if outcome == Outcome::NoService
                && self.is_external(host, own)
                && is_called(host, key, written)
            {
                self.add_external_flow(client, host, is_secret, value.span);
            }

            let (namespace, name, _) = host.service(own);
            if !namespace.is_empty() && is_known(namespace) {
                self.calls.push(Call {
                    client,
                    key: key.into(),
                    value: value.clone(),
                    written,
                    host: host.name.clone(),
                    port: host.port,
                    has_scheme: host.scheme.is_some(),
                    service: (namespace.into(), name.into()),
                    outcome,
                });
            }
        }
    }

    /// Whether a host that is no known Service is outside the cluster.
    fn is_external(&self, host: &Host, own: &str) -> bool {
        // `api.dev` is a missing Service if there is a namespace `dev`.
        let (namespace, _, is_qualified) = host.service(own);
        !is_qualified
            && is_external_name(&host.name)
            && self.find("Namespace", "", namespace).is_none()
    }

    /// Records a flow to an external host, if the manifest `client` has a pod template.
    fn add_external_flow(&mut self, client: usize, host: &Host, is_secret: bool, span: Span) {
        let Some(workload) = self.workload_of(client) else {
            return;
        };
        if self.pod(workload).is_none() {
            return;
        }

        // A host or port from a Secret must not appear in a finding.
        let (name, port) = if is_secret {
            (None, None)
        } else {
            (Some(host.name.clone()), host.effective_port())
        };

        let ports = Vec::from_iter(port.map(Port::tcp));
        let reason = Reason::new("an address", span);
        self.add_flow(workload, End::World(name), ports, Purpose::External, reason);
    }

    /// Returns `None` for the pod itself and for the API server.
    fn outcome(&self, host: &Host, own: &str) -> Option<Outcome> {
        // With a wrong port, `resolve` would take a short name for an image.
        let name = Host {
            name: host.name.clone(),
            port: None,
            scheme: None,
            has_unknown_port: true,
        };
        let target = match self.resolve(&name, own) {
            Destination::ApiServer | Destination::Local => return None,
            Destination::Unknown(_) => return Some(Outcome::NoService),
            Destination::Manifest(target, _) => target,
        };

        // A port is only wrong if the Service forwards the traffic itself, and all of its ports are known.
        let manifest = self.manifests[target].node;
        if let Some((service, port)) = self.services.get(&target).zip(host.effective_port())
            && !service.is_headless
            && manifest.path(&["spec", "externalName"]).is_none()
            && service.ports.len() == items(manifest, &["spec", "ports"]).len()
            && service.ports.iter().all(|own| own.port != port)
        {
            return Some(Outcome::NoPort(target, port));
        }

        Some(Outcome::Reaches(target))
    }
}

/// Whether a program evidently connects to an external host in one of its settings.
fn is_called(host: &Host, key: &str, written: Written) -> bool {
    let is_address = match written {
        Written::Setting => true,
        // A random password may look like a host, but not like a URL.
        Written::Secret => host.scheme.is_some() && host.name.contains(char::is_alphabetic),
        // Files are full of links that nothing follows.
        Written::File => false,
    };

    is_address && !UNCALLED_KEYS.matches(key) && !LINK_KEYS.matches(key)
}
