//! Decides whether the policies of a cluster admit a connection. Whatever is not modelled makes the
//! answer unknown, never a denial.

mod cilium;
pub(crate) mod identity;
pub(crate) mod kubernetes;
mod logic;
mod remedy;
mod selections;

use std::collections::{BTreeMap, BTreeSet};

use catalog::Resource;
use ecow::EcoString;
use kubeapi::internal::workload::known;
use yaml::{Node, Span};

use crate::generate::Direction;
use crate::network::Network;
use crate::selector::{is_known, is_runtime_label, items};
use crate::service::Port;
use crate::traffic::{End, Flow};
use crate::workload::Workload;
use identity::{Cluster, Identity, Namespaces};
use logic::{all, any};
pub use selections::Selection;

/// The groups and kinds of all policies that can allow traffic.
pub const POLICY_KINDS: [(&str, &str); 12] = [
    ("networking.k8s.io", "NetworkPolicy"),
    ("cilium.io", "CiliumNetworkPolicy"),
    ("cilium.io", "CiliumClusterwideNetworkPolicy"),
    ("crd.antrea.io", "NetworkPolicy"),
    ("crd.antrea.io", "ClusterNetworkPolicy"),
    ("crd.projectcalico.org", "NetworkPolicy"),
    ("crd.projectcalico.org", "GlobalNetworkPolicy"),
    ("projectcalico.org", "NetworkPolicy"),
    ("projectcalico.org", "GlobalNetworkPolicy"),
    ("networking.gke.io", "FQDNNetworkPolicy"),
    ("policy.networking.k8s.io", "AdminNetworkPolicy"),
    ("policy.networking.k8s.io", "ClusterNetworkPolicy"),
];

/// The pods for which the network plugin drops what no rule allows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Enforcement {
    /// Those that a policy selects, as Kubernetes specifies.
    Selected,
    /// All pods.
    Always,
    /// None: policies are ignored, or only logged.
    Never,
}

/// The answer for a connection.
#[derive(Clone, Debug)]
pub enum Access {
    /// Both ends admit it.
    Allowed,
    /// That depends on something unknown.
    Unknown,
    /// One end or both deny it.
    Denied(Vec<Blocker>),
}

/// The reason why one end denies a connection.
#[derive(Clone, Debug)]
pub struct Blocker {
    /// The direction at that end.
    pub direction: Direction,
    /// The manifests of the policies that isolate it, or of the one with a deny rule. There may be
    /// none under [`Enforcement::Always`].
    pub policies: Vec<usize>,
    /// The deny rule that matches.
    pub deny_rule: Option<Span>,
}

/// One port of a connection, as one of its ends sees it.
#[derive(Clone, Copy)]
pub(crate) struct Packet<'a> {
    pub direction: Direction,
    pub peer: &'a End,
    /// `None` if it is unknown.
    pub port: Option<&'a Port>,
    pub server: Option<&'a Workload>,
}

/// A NetworkPolicy, or one of the `specs` of a Cilium policy.
struct Policy {
    manifest: usize,
    /// Empty if it is cluster-wide.
    namespace: EcoString,
    is_cilium: bool,
    spec: Node,
}

/// The `LabelSelector` of each Service that has one, by namespace and name.
type Services = BTreeMap<(EcoString, EcoString), Node>;

/// The policies of a cluster.
pub struct Policies {
    all: Vec<Policy>,
    /// The mode of the network plugin.
    pub enforcement: Enforcement,
    /// Whether there are Cilium policies, and so Cilium also enforces the NetworkPolicies.
    has_cilium: bool,
    /// The manifests that Cilium ignores as a whole, each with the cause and the part at fault.
    pub rejected: Vec<(usize, &'static str, Node)>,
    namespaces: Namespaces,
    services: Services,
    /// The namespaces with a kind of policy that is not modelled. An empty name stands for all.
    unmodelled: BTreeSet<EcoString>,
    /// For each workload, the policies that select it or may do so.
    selecting: Vec<Vec<(usize, Option<bool>)>>,
}

impl Policy {
    fn selector(&self) -> Option<&Node> {
        field(
            &self.spec,
            if self.is_cilium {
                "endpointSelector"
            } else {
                "podSelector"
            },
        )
    }

    fn selects(&self, pod: Identity<'_>) -> Option<bool> {
        if self.is_cilium {
            cilium::selects(&self.spec, pod)
        } else {
            kubernetes::selects(&self.spec, pod)
        }
    }

    fn isolates(&self, direction: Direction) -> Option<bool> {
        if self.is_cilium {
            cilium::isolates(&self.spec, direction)
        } else {
            Some(kubernetes::isolates(&self.spec, direction))
        }
    }

    /// Iterates over the labels that a selected pod has in its template.
    fn required_labels(&self) -> impl Iterator<Item = [&str; 2]> {
        let pairs = self
            .selector()
            .and_then(|it| it.get("matchLabels"))
            .into_iter()
            .flat_map(Node::entries);
        let pairs = pairs.filter_map(|it| Some([cilium::bare(known(&it.key)?), known(&it.value)?]));
        pairs.filter(|[key, _]| cilium::is_pod_label(key) && !is_runtime_label(key))
    }
}

impl Policies {
    /// Reads the policies, Namespaces and Services among the manifests of a network.
    pub fn new(network: &Network, manifests: &[Resource<'_>]) -> Self {
        let of_kind = |kind| {
            manifests
                .iter()
                .filter(move |it| (it.group, it.kind) == ("", kind))
        };

        let services = of_kind("Service").filter_map(|it| {
            let labels = it
                .node
                .path(&["spec", "selector"])
                .filter(|it| !it.entries().is_empty())?;
            Some((
                (it.namespace.into(), it.name.into()),
                Node::map([("matchLabels", labels.clone())]),
            ))
        });

        let mut policies = Policies {
            all: Vec::new(),
            enforcement: Enforcement::Selected,
            has_cilium: manifests.iter().any(|it| it.group == "cilium.io"),
            rejected: Vec::new(),
            namespaces: Namespaces::new(of_kind("Namespace").map(|it| it.node)),
            services: services.collect(),
            unmodelled: BTreeSet::new(),
            selecting: Vec::new(),
        };

        for (manifest, object) in manifests.iter().enumerate() {
            if POLICY_KINDS.contains(&(object.group, object.kind)) {
                policies.add(manifest, *object);
            }
        }
        policies.selecting = policies.index(network);
        policies
    }

    /// Sets the mode of the network plugin.
    pub fn enforced(self, enforcement: Enforcement) -> Self {
        Policies {
            enforcement,
            ..self
        }
    }

    fn add(&mut self, manifest: usize, object: Resource<'_>) {
        // Kustomize also sets the namespace of cluster-scoped custom resources.
        let is_namespaced = matches!(
            object.kind,
            "NetworkPolicy" | "CiliumNetworkPolicy" | "FQDNNetworkPolicy"
        );
        let namespace = EcoString::from(if is_namespaced { object.namespace } else { "" });
        if is_namespaced && namespace.is_empty() {
            return;
        }

        let specs = field(object.node, "spec")
            .into_iter()
            .chain(items(object.node, &["specs"]));
        if object.group == "cilium.io"
            && let Some((cause, part)) = specs.clone().find_map(cilium::rejection)
        {
            return self.rejected.push((manifest, cause, part.clone()));
        }

        for spec in specs {
            let mut spec = spec.clone();
            // Cilium overwrites this label with the policy's own namespace.
            if is_namespaced {
                spec.remove_path(&[
                    "endpointSelector",
                    "matchLabels",
                    "k8s:io.kubernetes.pod.namespace",
                ]);
            }

            if spec.is_map() && matches!(object.group, "networking.k8s.io" | "cilium.io") {
                self.all.push(Policy {
                    manifest,
                    namespace: namespace.clone(),
                    is_cilium: object.group == "cilium.io",
                    spec,
                });
            } else {
                self.unmodelled.insert(namespace.clone());
            }
        }
    }

    fn cluster<'a>(&'a self, network: &'a Network) -> Cluster<'a> {
        Cluster {
            network,
            namespaces: &self.namespaces,
        }
    }

    /// Finds the policies of each workload, without testing each policy against a whole namespace.
    fn index(&self, network: &Network) -> Vec<Vec<(usize, Option<bool>)>> {
        const ALL: [&str; 2] = ["", ""];
        const UNDECIDED: [&str; 2] = ["", "?"];

        let workloads = network.workloads();
        let scopes = BTreeSet::from_iter(self.all.iter().map(|it| it.namespace.as_str()));
        let mut by_label: BTreeMap<_, Vec<usize>> = BTreeMap::new();
        for (at, workload) in workloads.iter().enumerate() {
            for scope in ["", &workload.namespace]
                .into_iter()
                .filter(|it| scopes.contains(it))
            {
                let mut add = |label| by_label.entry((scope, label)).or_default().push(at);
                add(ALL);
                if workload.is_custom() || !workload.labels.values().all(|it| is_known(it)) {
                    add(UNDECIDED);
                } else {
                    workload
                        .labels
                        .iter()
                        .for_each(|(key, value)| add([key, value]));
                }
            }
        }

        let mut selecting = vec![Vec::new(); workloads.len()];
        for (at, policy) in self.all.iter().enumerate() {
            let with = |label| {
                by_label
                    .get(&(policy.namespace.as_str(), label))
                    .map_or(&[][..], Vec::as_slice)
            };
            let rarest = policy.required_labels().map(with).min_by_key(|it| it.len());
            for workload in rarest
                .map_or([with(ALL), &[]], |it| [it, with(UNDECIDED)])
                .concat()
            {
                let result = policy.selects(self.cluster(network).identity(&workloads[workload]));
                if result != Some(false) {
                    selecting[workload].push((at, result));
                }
            }
        }

        selecting
    }

    /// Iterates over the manifests of the policies that may select a workload, each with whether it does.
    pub fn of_workload(&self, workload: usize) -> impl Iterator<Item = (usize, Option<bool>)> {
        self.selecting[workload]
            .iter()
            .map(|(at, selects)| (self.all[*at].manifest, *selects))
    }

    /// Evaluates a connection. It is denied only if each of its ports is.
    pub fn access(&self, network: &Network, flow: &Flow) -> Access {
        if self.enforcement == Enforcement::Never {
            return Access::Allowed;
        }

        let cluster = self.cluster(network);
        // Plugins differ for the host network.
        if [&flow.from, &flow.to]
            .iter()
            .any(|end| cluster.workload(end).is_some_and(|it| it.host_network))
        {
            return Access::Unknown;
        }

        let mut blockers: Vec<Blocker> = Vec::new();
        let ports = flow
            .ports
            .iter()
            .map(Some)
            .chain(flow.ports.is_empty().then_some(None));
        let result = any(ports.map(|port| {
            all(Direction::BOTH.map(|direction| {
                let (own, peer) = flow.ends(direction);
                let server = cluster.workload(&flow.to);
                let outcome = self.admits(
                    cluster,
                    own,
                    Packet {
                        direction,
                        peer,
                        port,
                        server,
                    },
                );

                outcome.unwrap_or_else(|blocker| {
                    if blockers.iter().all(|it| it.direction != direction) {
                        blockers.push(blocker);
                    }
                    Some(false)
                })
            }))
        }));

        match result {
            Some(true) => Access::Allowed,
            Some(false) => Access::Denied(blockers),
            None => Access::Unknown,
        }
    }

    /// Returns `Some(true)` if one end certainly admits a packet, and the cause if it certainly does not.
    fn admits(
        &self,
        cluster: Cluster<'_>,
        own: &End,
        packet: Packet<'_>,
    ) -> Result<Option<bool>, Blocker> {
        let (End::Workload(at), Some(workload)) = (own, cluster.workload(own)) else {
            return Ok(matches!(own, End::ApiServer | End::World(_)).then_some(true));
        };
        if self.unmodelled.contains("") || self.unmodelled.contains(&workload.namespace) {
            return Ok(None);
        }

        let direction = packet.direction;
        let policies = self.selecting[*at]
            .iter()
            .map(|(at, selects)| (&self.all[*at], *selects));
        let has_dns_proxy = matches!(packet.peer, End::World(_))
            && policies
                .clone()
                .any(|(it, _)| cilium::inspects_dns(&it.spec));

        let (mut allowed, mut may_be_denied) = (Some(false), false);
        let mut isolated = Some(self.enforcement == Enforcement::Always);
        let mut isolating = Vec::new();
        for (policy, selects) in policies {
            let context = cilium::Context {
                cluster,
                services: &self.services,
                namespace: &policy.namespace,
                has_dns_proxy,
            };

            // Cilium applies the rules of a direction even if `policyTypes` omits it.
            let is_forced = self.has_cilium
                && !policy.is_cilium
                && !items(&policy.spec, &[direction.field()]).is_empty();
            let isolates = any([Some(is_forced), policy.isolates(direction)]);
            let matches = |rule| {
                if policy.is_cilium {
                    all([selects, context.matches(rule, packet)])
                } else {
                    all([
                        selects,
                        isolates,
                        kubernetes::allows(cluster, &policy.namespace, rule, packet),
                    ])
                }
            };

            for rule in items(&policy.spec, &[cilium::deny_field(direction)])
                .iter()
                .filter(|_| policy.is_cilium)
            {
                // Cilium does not resolve the Services of a deny rule.
                let result = matches(rule).filter(|_| rule.get("toServices").is_none());
                may_be_denied |= result.is_none();
                if result == Some(true) {
                    return Err(Blocker {
                        direction,
                        policies: vec![policy.manifest],
                        deny_rule: Some(rule.span),
                    });
                }
            }

            let rules = list(&policy.spec, direction.field());
            allowed = any([allowed, rules.and_then(|it| any(it.iter().map(matches)))]);
            isolated = any([isolated, all([selects, isolates])]);
            isolating.extend((all([selects, isolates]) == Some(true)).then_some(policy.manifest));
        }

        match any([allowed, isolated.map(|it| !it)]) {
            Some(false) => Err(Blocker {
                direction,
                policies: isolating,
                deny_rule: None,
            }),
            result => Ok(result.filter(|_| !may_be_denied)),
        }
    }
}

impl Flow {
    /// Returns the end that a policy selects, then the other end.
    pub fn ends(&self, direction: Direction) -> (&End, &End) {
        match direction {
            Direction::Ingress => (&self.to, &self.from),
            Direction::Egress => (&self.from, &self.to),
        }
    }
}

pub(crate) fn field<'a>(node: &'a Node, name: &str) -> Option<&'a Node> {
    node.get(name).filter(|value| !value.is_null())
}

/// Returns the items of a list, or `None` if an unknown value stands for it or for its parent.
fn list<'a>(node: &'a Node, name: &str) -> Option<&'a [Node]> {
    match field(node, name) {
        Some(list) => list.is_seq().then(|| list.items()),
        None => (node.is_map() || node.is_null()).then_some(&[]),
    }
}
