//! The semantics of CiliumNetworkPolicy and CiliumClusterwideNetworkPolicy.
//! The namespace of a cluster-wide policy is empty.

use kubeapi::internal::selector::{Label, matches_with};
use kubeapi::internal::workload::known;
use yaml::Node;

use super::identity::{Cluster, Identity};
use super::logic::{all, any, perhaps};
use super::{Packet, Services, field, kubernetes, list};
use crate::generate::Direction;
use crate::selector::{NAMESPACE_NAME, items};
use crate::traffic::End;

pub(super) const NAMESPACE: &str = "io.kubernetes.pod.namespace";
const NAMESPACE_LABELS: &str = "io.cilium.k8s.namespace.labels.";

/// Returns a label's key without the source that all labels of a pod have.
pub(super) fn bare(key: &str) -> &str {
    key.strip_prefix("k8s:")
        .or(key.strip_prefix("any:"))
        .unwrap_or(key)
}

/// Whether a key is one of the pod's own labels.
pub(super) fn is_pod_label(key: &str) -> bool {
    !key.contains(':') && !key.starts_with("io.cilium.") && key != NAMESPACE
}

fn label<'a>(pod: Identity<'a>, key: &str) -> Label<'a> {
    match bare(key) {
        NAMESPACE => pod.namespace_label(NAMESPACE_NAME),
        "io.cilium.k8s.policy.serviceaccount" => pod.account.map_or(Label::Present, Label::Value),
        key if is_pod_label(key) => pod.label(key),
        key if key.starts_with("reserved:") => Label::Absent,
        key => key
            .strip_prefix(NAMESPACE_LABELS)
            .map_or(Label::Possible, |it| pod.namespace_label(it)),
    }
}

/// Iterates over the keys of a selector, without their source.
pub(super) fn keys(selector: &Node) -> impl Iterator<Item = &str> {
    let pairs = selector
        .get("matchLabels")
        .into_iter()
        .flat_map(Node::entries);
    let tests = items(selector, &["matchExpressions"])
        .iter()
        .filter_map(|it| it.get("key"));
    pairs
        .map(|it| &it.key)
        .chain(tests)
        .filter_map(Node::as_str)
        .map(bare)
}

/// Whether a rule selects a pod of its namespace. One with a `nodeSelector` selects none.
pub(super) fn selects(spec: &Node, pod: Identity<'_>) -> Option<bool> {
    field(spec, "endpointSelector")
        .map_or(Some(false), |it| matches_with(it, |key| label(pod, key)))
}

/// Whether a selector of peers names namespaces. If not, it is limited to that of its policy.
pub(super) fn has_scope(selector: &Node) -> bool {
    keys(selector).any(|key| key == NAMESPACE || key.starts_with(NAMESPACE_LABELS))
}

/// Whether an item of `fromEndpoints` or `toEndpoints` selects a pod.
pub(super) fn selects_peer(namespace: &str, selector: &Node, pod: Identity<'_>) -> Option<bool> {
    let is_in_scope = if namespace.is_empty() || has_scope(selector) {
        Some(true)
    } else {
        pod.is_in(namespace)
    };
    all([is_in_scope, matches_with(selector, |key| label(pod, key))])
}

/// Returns why the agent rejects a policy with this `spec`, and the part at fault.
pub(super) fn rejection(spec: &Node) -> Option<(&'static str, &Node)> {
    let mut rules = Vec::new();
    for name in ["ingress", "ingressDeny", "egress", "egressDeny"] {
        rules.extend(list(spec, name)?);
    }

    if rules.is_empty() {
        return Some((
            "it has no rule; a default deny needs one empty rule, `- {}`",
            spec,
        ));
    }

    rules.into_iter().find_map(|rule| {
        let used = rule
            .entries()
            .iter()
            .filter(|it| !it.value.items().is_empty());
        let names = used
            .filter_map(|it| it.key.as_str())
            .filter(|it| !it.ends_with("Requires"));
        let (ports, peers): (Vec<_>, Vec<_>) =
            names.partition(|it| matches!(*it, "toPorts" | "icmps"));
        match (peers.len(), ports.len()) {
            (2.., _) => Some((
                "one rule combines two kinds of peer; give each its own rule",
                rule,
            )),
            (_, 2) => Some((
                "one rule combines `icmps` and `toPorts`; give each its own rule",
                rule,
            )),
            _ => items(rule, &["toPorts"])
                .iter()
                .find_map(proxied_port_without_tcp)
                .map(|port| {
                    (
                        "set `protocol: TCP` on this port (\"L7 rules can only apply to TCP\")",
                        port,
                    )
                }),
        }
    })
}

/// Returns a port in an item of `toPorts` that has layer 7 rules and is not TCP. The default
/// protocol is `ANY`, which only DNS rules may have.
fn proxied_port_without_tcp(entry: &Node) -> Option<&Node> {
    let has_rules = |kind: &str| !items(entry, &["rules", kind]).is_empty();
    if !["http", "kafka", "l7"].into_iter().any(has_rules) {
        return None;
    }

    items(entry, &["ports"])
        .iter()
        .find(|port| match field(port, "protocol") {
            Some(protocol) => known(protocol).is_some_and(|it| !it.eq_ignore_ascii_case("TCP")),
            None => port.is_map(),
        })
}

pub(super) fn deny_field(direction: Direction) -> &'static str {
    ["ingressDeny", "egressDeny"][direction as usize]
}

pub(super) fn isolates(spec: &Node, direction: Direction) -> Option<bool> {
    let has_rules = !list(spec, direction.field())?.is_empty()
        || !list(spec, deny_field(direction))?.is_empty();
    match spec
        .get("enableDefaultDeny")
        .and_then(|it| field(it, direction.field()))
    {
        None => Some(has_rules),
        Some(flag) => all([Some(has_rules), flag.as_bool()]),
    }
}

/// Whether a policy sends lookups through the DNS proxy, from which `toFQDNs` learns addresses.
pub(super) fn inspects_dns(spec: &Node) -> bool {
    let mut ports = items(spec, &["egress"])
        .iter()
        .flat_map(|it| items(it, &["toPorts"]));
    ports.any(|it| !items(it, &["rules", "dns"]).is_empty())
}

/// The surroundings of a rule.
pub(super) struct Context<'a> {
    pub cluster: Cluster<'a>,
    pub services: &'a Services,
    pub namespace: &'a str,
    /// Whether any policy of the pod [`inspects_dns`].
    pub has_dns_proxy: bool,
}

impl Context<'_> {
    /// Whether an allow or deny rule matches a packet.
    pub fn matches(&self, rule: &Node, packet: Packet<'_>) -> Option<bool> {
        let (ports, icmp) = (list(rule, "toPorts")?, list(rule, "icmps")?);
        let mut peers = Vec::new();
        for entry in rule.entries().iter().filter(|it| !it.value.is_null()) {
            let name = entry.key.as_str()?;
            if !matches!(name, "toPorts" | "icmps" | "authentication") {
                let kind = name.strip_prefix(packet.direction.peer_field())?;
                let entries = list(rule, name)?;
                if !entries.is_empty() {
                    peers.push(any(entries
                        .iter()
                        .map(|it| self.has_peer(kind, it, packet.peer))));
                } else if matches!(
                    kind,
                    "Endpoints" | "Nodes" | "Entities" | "CIDR" | "CIDRSet"
                ) {
                    return Some(false);
                }
            }
        }

        // A rule with only ports is for all peers, and an empty one for none.
        let has_peer = if peers.is_empty() {
            Some(!ports.is_empty())
        } else {
            any(peers)
        };

        let has_port = if ports.is_empty() {
            Some(icmp.is_empty())
        } else {
            any(ports.iter().map(|it| has_port(it, packet)))
        };
        all([has_peer, has_port])
    }

    fn has_peer(&self, kind: &str, entry: &Node, peer: &End) -> Option<bool> {
        let is_pod = matches!(peer, End::Workload(_) | End::Pods(..) | End::Release(..));
        match (kind, peer) {
            ("Endpoints", _) if !is_pod && keys(entry).any(|it| it.contains(':')) => None,
            ("Endpoints", _) => self
                .cluster
                .matches(peer, |pod| selects_peer(self.namespace, entry, pod)),
            ("Entities", _) => is_entity(known(entry)?, peer),
            ("Services", _) => self.is_behind(entry.get("k8sService")?, peer),
            ("FQDNs", End::World(Some(host))) => Some(self.has_dns_proxy && has_name(entry, host)?),
            // Cilium identifies a pod only by its labels.
            ("CIDR" | "CIDRSet" | "FQDNs" | "Groups" | "Nodes", _) if is_pod => Some(false),
            _ => None,
        }
    }

    fn is_behind(&self, reference: &Node, peer: &End) -> Option<bool> {
        let [namespace, name] = ["namespace", "serviceName"].map(|it| known(reference.get(it)?));
        if (namespace?, name?) == ("default", "kubernetes") {
            // It stands for addresses, which match no node by default.
            return perhaps(Some(*peer == End::ApiServer));
        }

        let Some(selector) = self.services.get(&(namespace?.into(), name?.into())) else {
            // It may have endpoints outside the cluster, but no pods of another namespace.
            return perhaps(
                self.cluster
                    .identity(self.cluster.workload(peer)?)
                    .is_in(namespace?),
            );
        };

        self.cluster.matches(peer, |pod| {
            all([
                pod.is_in(namespace?),
                matches_with(selector, |key| pod.label(key)),
            ])
        })
    }
}

fn is_entity(entity: &str, peer: &End) -> Option<bool> {
    match (entity.trim_end_matches("-mesh"), peer) {
        ("all", _) | ("cluster", End::Workload(_) | End::Pods(..) | End::Release(..)) => Some(true),
        ("cluster" | "kube-apiserver", End::ApiServer) | ("world", End::World(Some(_))) => {
            Some(true)
        }
        ("none" | "health" | "init" | "unmanaged", _) => Some(false),
        (
            "host" | "remote-node" | "kube-apiserver" | "ingress" | "world" | "world-ipv4"
            | "world-ipv6",
            End::Workload(_) | End::Pods(..) | End::Release(..),
        ) => Some(false),
        (
            "cluster" | "host" | "remote-node" | "kube-apiserver" | "ingress",
            End::World(Some(_)),
        ) => Some(false),
        // A node may translate the address of a client, or run the proxy or the API server.
        _ => None,
    }
}

/// Whether an item of `toPorts` covers a packet.
fn has_port(rule: &Node, packet: Packet<'_>) -> Option<bool> {
    let covers = |entry: &Node| {
        let protocol = entry
            .str_at(&["protocol"])
            .filter(|it| !matches!(*it, "" | "ANY"));
        kubernetes::has_port(entry, protocol.unwrap_or(&packet.port?.protocol), packet)
    };
    let result = any(list(rule, "ports")?.iter().map(covers));

    let allows_all_names = items(rule, &["rules", "dns"])
        .iter()
        .any(|it| it.str_at(&["matchPattern"]) == Some("*"));
    // The requests that a proxy admits are not modelled.
    if rule.entries().len() > 1 && !allows_all_names {
        perhaps(result)
    } else {
        result
    }
}

/// Whether an item of `toFQDNs` matches a host.
fn has_name(entry: &Node, host: &str) -> Option<bool> {
    let pattern = known(field(entry, "matchName").or(field(entry, "matchPattern"))?)?;
    let pattern = pattern.trim_end_matches('.').to_ascii_lowercase();
    let (mut wanted, mut labels) = (pattern.rsplit('.'), host.rsplit('.'));
    // `*` stays within a label, unless it is the whole pattern. `**.` stands for any subdomains.
    loop {
        match (wanted.next(), labels.next()) {
            _ if pattern == "*" => break,
            (None, None) => break,
            (Some("**"), Some(_)) if wanted.clone().next().is_none() => break,
            (Some(wanted), Some(label)) if catalog::internal::matches_pattern(wanted, label) => {}
            _ => return Some(false),
        }
    }
    Some(true)
}
