//! The workloads of a cluster and the connections between them.

use std::collections::{BTreeMap, BTreeSet};

use ecow::{EcoString, eco_format};
use yaml::Span;

use crate::selector::{Labels, is_known, is_runtime_label};
use crate::service::{Port, Service};
use crate::workload::Workload;

/// One end of a connection.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Peer {
    /// An index into [`Network::workloads`].
    Workload(usize),
    /// Pods without a manifest.
    Pods {
        /// Their namespace.
        namespace: EcoString,
        /// Their labels.
        selector: Labels,
    },
    /// A range of IP addresses.
    Cidr(EcoString),
    /// A peer that no selector describes, such as "the API server". Its rule restricts only ports.
    Unidentified(EcoString),
}

/// The cause of a connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reason {
    /// A short description. It is printed, so it must not contain Secret values.
    pub text: EcoString,
    /// The location.
    pub span: Span,
}

impl Reason {
    /// Creates a reason.
    pub fn new(text: impl Into<EcoString>, span: Span) -> Self {
        Reason {
            text: text.into(),
            span,
        }
    }
}

/// Traffic that must be allowed.
#[derive(Clone, Debug)]
pub struct Connection {
    /// The client.
    pub from: Peer,
    /// The server.
    pub to: Peer,
    /// The ports of the server; empty for all ports.
    pub ports: Vec<Port>,
    /// The cause.
    pub reason: Reason,
}

/// The category of a [`Gap`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum GapKind {
    /// A rule allows more than the connection needs.
    BroadRule,
    /// A host outside the cluster.
    ExternalHost,
    /// A workload on the node's network.
    HostNetwork,
    /// Pods or ports that cannot be selected.
    Unresolved,
    /// A value or component that may contain further addresses.
    UnknownValue,
}

impl GapKind {
    /// Returns the name in reports.
    pub fn name(self) -> &'static str {
        match self {
            GapKind::BroadRule => "broad-rule",
            GapKind::ExternalHost => "external-host",
            GapKind::HostNetwork => "host-network",
            GapKind::Unresolved => "unresolved",
            GapKind::UnknownValue => "unknown-value",
        }
    }
}

/// Traffic that the generated policies do not describe exactly.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Gap {
    /// The category.
    pub kind: GapKind,
    /// The problem and its consequence.
    pub message: EcoString,
    /// The location.
    pub span: Span,
}

/// The workloads of a cluster and the connections between them.
#[derive(Clone, Debug, Default)]
pub struct Network {
    /// The DNS Service, if its pods are not `k8s-app: kube-dns` in `kube-system`.
    pub dns: Option<Service>,
    workloads: Vec<Workload>,
    connections: Vec<Connection>,
    gaps: BTreeMap<(GapKind, EcoString), Gap>,
    /// Workloads by namespace, label key and label value.
    by_label: BTreeMap<[EcoString; 3], Vec<usize>>,
    /// Custom resources by namespace.
    custom: BTreeMap<EcoString, Vec<usize>>,
}

impl Network {
    /// Creates a network without connections.
    pub fn new(workloads: Vec<Workload>) -> Self {
        let mut network = Network::default();
        for (at, workload) in workloads.iter().enumerate() {
            for (key, value) in &workload.labels {
                let label = [&workload.namespace, key, value].map(Clone::clone);
                network.by_label.entry(label).or_default().push(at);
            }
            if workload.is_custom() && workload.is_selectable() {
                network
                    .custom
                    .entry(workload.namespace.clone())
                    .or_default()
                    .push(at);
            }
        }
        network.workloads = workloads;
        for at in 0..network.workloads.len() {
            network.check_selector(at);
        }
        network
    }

    /// Returns the workloads, in the order given to [`Network::new`].
    pub fn workloads(&self) -> &[Workload] {
        &self.workloads
    }

    /// Returns the connections, without DNS.
    pub fn connections(&self) -> &[Connection] {
        &self.connections
    }

    /// Returns the gaps, by kind and message.
    pub fn gaps(&self) -> impl Iterator<Item = &Gap> {
        self.gaps.values()
    }

    /// Records a gap, unless one has the same message.
    pub fn add_gap(&mut self, kind: GapKind, message: EcoString, span: Span) {
        self.gaps.entry((kind, message.clone())).or_insert(Gap {
            kind,
            message,
            span,
        });
    }

    /// Returns the workload that a peer refers to.
    pub fn workload(&self, peer: &Peer) -> Option<&Workload> {
        match peer {
            Peer::Workload(at) => self.workloads.get(*at),
            _ => None,
        }
    }

    /// Names a peer in a message.
    pub fn describe(&self, peer: &Peer) -> EcoString {
        match peer {
            Peer::Workload(_) => self
                .workload(peer)
                .map(|found| eco_format!("{found}"))
                .unwrap_or_default(),
            Peer::Pods {
                namespace,
                selector,
            } => {
                let pairs: Vec<_> = selector
                    .iter()
                    .map(|(key, value)| format!("{key}={value}"))
                    .collect();
                eco_format!("pods `{}` in `{namespace}`", pairs.join(","))
            }
            Peer::Cidr(text) | Peer::Unidentified(text) => text.clone(),
        }
    }

    /// Adds a connection.
    pub fn connect(&mut self, connection: Connection) {
        let Connection {
            from, to, reason, ..
        } = &connection;
        for (own, other) in [(from, to), (to, from)] {
            if !self.workload(own).is_some_and(Workload::is_selectable) {
                continue;
            }
            let (kind, consequence) = match other {
                Peer::Unidentified(_) => {
                    (GapKind::BroadRule, "has a rule that restricts only ports")
                }
                _ if self.is_expressible(other) => continue,
                _ => (
                    GapKind::Unresolved,
                    "has no rule, because one end cannot be selected",
                ),
            };
            let message = eco_format!(
                "traffic from {} to {} {consequence}",
                self.describe(from),
                self.describe(to)
            );
            self.add_gap(kind, message, reason.span);
        }
        self.connections.push(connection);
    }

    /// Connects a client to the pods behind one port of a Service, or behind all its ports.
    pub fn call(&mut self, from: Peer, service: &Service, port: Option<u16>, reason: Reason) {
        let mut targets = service.targets(port);
        targets.retain(|port| is_known(&port.to_string()));
        let backends = self.backends(service);
        let lack = if backends.is_empty() {
            "no known pod selector"
        } else {
            "no matching port"
        };
        let before = self.connections.len();
        for to in backends {
            let ports = match self.workload(&to) {
                Some(server) => targets
                    .iter()
                    .filter_map(|port| server.resolve(port))
                    .collect(),
                None => targets.clone(),
            };
            if !ports.is_empty() {
                self.connect(Connection {
                    from: from.clone(),
                    to,
                    ports,
                    reason: reason.clone(),
                });
            }
        }
        if self.connections.len() == before {
            let message = eco_format!(
                "traffic from {} to Service `{}/{}` has no rule, because the Service has {lack}",
                self.describe(&from),
                service.namespace,
                service.name
            );
            self.add_gap(GapKind::Unresolved, message, reason.span);
        }
    }

    /// Connects a workload to the usual ports of the API server.
    pub fn call_api_server(&mut self, workload: usize, reason: Reason) {
        self.connect(Connection {
            from: Peer::Workload(workload),
            to: Peer::Unidentified("the API server".into()),
            ports: vec![Port::tcp(443), Port::tcp(6443)],
            reason,
        });
    }

    pub(crate) fn is_expressible(&self, peer: &Peer) -> bool {
        self.workload(peer).is_none_or(Workload::is_selectable)
    }

    /// Returns the workloads that a Service selects, or else its pods.
    pub fn backends(&self, service: &Service) -> Vec<Peer> {
        let Service {
            namespace,
            selector,
            ..
        } = service;
        if selector.is_empty() || !selector.values().all(|value| is_known(value)) {
            return Vec::new();
        }
        let mut found: BTreeSet<usize> = self.select(namespace, selector).collect();
        // An operator adds labels, such as the role of a replica, to the declared ones.
        let custom = self.custom.get(namespace).into_iter().flatten();
        found.extend(custom.filter(|at| {
            self.workloads[**at]
                .labels
                .iter()
                .all(|(key, value)| selector.get(key) == Some(value))
        }));
        if found.is_empty() {
            return vec![Peer::Pods {
                namespace: namespace.clone(),
                selector: selector.clone(),
            }];
        }
        found.into_iter().map(Peer::Workload).collect()
    }

    /// Returns the workloads whose pods may have all labels of a non-empty selector.
    pub(crate) fn select(
        &self,
        namespace: &EcoString,
        selector: &Labels,
    ) -> impl Iterator<Item = usize> {
        let lists = selector.iter().filter_map(|(key, value)| {
            match self
                .by_label
                .get(&[namespace, key, value].map(Clone::clone))
            {
                None if is_runtime_label(key) => None,
                found => Some(found.map_or(&[][..], Vec::as_slice)),
            }
        });
        let lists: Vec<&[usize]> = lists.collect();
        let rarest = lists
            .iter()
            .copied()
            .min_by_key(|list| list.len())
            .unwrap_or_default();
        rarest
            .iter()
            .copied()
            .filter(move |at| lists.iter().all(|list| list.binary_search(at).is_ok()))
    }

    fn check_selector(&mut self, at: usize) {
        let workload = &self.workloads[at];
        let other = self
            .select(&workload.namespace, &workload.selector)
            .find(|other| *other != at);
        let (kind, problem) = if workload.host_network {
            (
                GapKind::HostNetwork,
                "uses the host network, so it has no policy".into(),
            )
        } else if !workload.is_selectable() {
            (
                GapKind::Unresolved,
                "has no known pod labels or namespace, so it has no policy".into(),
            )
        } else if let Some(other) = other {
            (
                GapKind::BroadRule,
                eco_format!(
                    "shares its rules with {}, which its selector also matches",
                    self.workloads[other]
                ),
            )
        } else {
            return;
        };
        self.add_gap(kind, eco_format!("{workload} {problem}"), workload.span);
    }
}
