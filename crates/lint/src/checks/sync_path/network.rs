//! Evaluates the network policies for the connections that a commit takes.
//!
//! No setting of the controllers names these connections, and Git often lacks their Deployments,
//! so the inferred traffic does not have them.

use catalog::Resource;
use link::Deployed;
use model::Object;
use netpol::internal::{Access, End, Flow, POLICY_KINDS, Policies, Purpose};
use netpol::{Network, Port, Reason, Workload};
use serde_json::json;
use transition::internal::Sides;
use yaml::{Node, Span};

use super::members::{KUSTOMIZE_CONTROLLER, Member, Role, SOURCE_CONTROLLER, SyncPath};
use super::{Hazard, edits, installation};
use crate::ChangeSet;
use crate::message::message;

/// The indexes of the workloads.
const SOURCE: usize = 0;
const KUSTOMIZE: usize = 1;
const DNS: usize = 2;

/// Returns the edited policy that may deny a connection of the path, if there is one.
pub(super) fn denials<'a>(
    change: &ChangeSet<'a>,
    paths: Sides<&SyncPath<'a>>,
) -> Option<(Member<'a>, Vec<Hazard>)> {
    let is_near = |object: &Deployed<'_>| is_near(*object, paths.head);
    let edited: Vec<_> = change.edited().filter(is_near).collect();
    let deleted: Vec<_> = change.deletions().filter(is_near).collect();
    let loses_default = has_default_policy(paths.base) && !has_default_policy(paths.head);
    if edited.is_empty() && deleted.is_empty() && !loses_default {
        return None;
    }

    let flows = flows(paths.head);
    let (old, new) = (
        Evaluation::new(paths.base, &flows)?,
        Evaluation::new(paths.head, &flows)?,
    );
    let edited = edited.into_iter().find(|policy| {
        let earlier = change.earlier(*policy);
        (new.may_select(*policy) || old.may_select(*policy))
            && earlier.is_none_or(|earlier| may_narrow(earlier.object, policy.object))
    });
    let deleted = deleted.into_iter().find(|policy| old.may_select(*policy));

    let (member, span) = match (edited, deleted) {
        (Some(policy), _) => (Member::new(Role::Policy, policy), policy.span(&["spec"])),
        (_, Some(policy)) => (Member::new(Role::Policy, policy), Span::NONE),
        _ if loses_default => {
            let instance = paths.head.with_role(Role::Instance).next()?;
            (instance, instance.object.node.span)
        }
        _ => return None,
    };

    // An undecided connection worked through some rule, which the change may have taken away.
    let loses_rules = deleted.is_some() || edited.is_some_and(|it| change.earlier(it).is_some());
    let mut hazards = Vec::new();
    for (flow, access) in flows.iter().zip(old.access.iter().zip(&new.access)) {
        let verb = match access {
            (Access::Allowed | Access::Unknown, Access::Denied(_)) => "cuts",
            (Access::Allowed, Access::Unknown) => "may cut",
            (Access::Unknown, Access::Unknown) if loses_rules => "may cut",
            _ => continue,
        };
        hazards.push(Hazard::new(message!("{verb} {}", flow.reason.text), span));
    }

    // One connection makes the point, and a policy that isolates denies them all.
    hazards.truncate(1);
    Some((member, hazards))
}

/// Whether an object is a policy in the namespace of the controllers, or for all namespaces.
fn is_near(object: Deployed<'_>, path: &SyncPath<'_>) -> bool {
    let identity = object.identity();
    let is_global = ["Cluster", "Global", "Admin"]
        .iter()
        .any(|word| identity.kind.contains(word));

    POLICY_KINDS.contains(&(identity.group.as_str(), identity.kind.as_str()))
        && object.cluster().is_empty()
        && (is_global || object.namespace() == path.namespace)
}

/// Whether an edit of a policy does more than add rules that allow to those that it has.
fn may_narrow(old: &Object, new: &Object) -> bool {
    let only_allows = matches!(
        new.identity.group.as_str(),
        "networking.k8s.io" | "cilium.io"
    );

    edits::between(&old.node, &new.node)
        .iter()
        .any(|edit| match edit.path.as_slice() {
            ["spec", "ingress" | "egress"] => {
                !(only_allows && edit.old.is_some() && edit.only_adds())
            }
            ["apiVersion" | "metadata", ..] | ["spec", "description"] => false,
            _ => true,
        })
}

/// Whether the Flux Operator creates its policy, which allows all connections of the path.
fn has_default_policy(path: &SyncPath<'_>) -> bool {
    path.instance().is_some_and(|spec| {
        spec.path(&["cluster", "networkPolicy"])
            .and_then(Node::as_bool)
            != Some(false)
    })
}

fn flows(path: &SyncPath<'_>) -> Vec<Flow> {
    let flow = |from, to, ports, purpose, text: &str| Flow {
        from: End::Workload(from),
        to,
        ports,
        purpose,
        reason: Reason::new(text, Span::NONE),
    };

    let (server, ports) =
        server(path).unwrap_or((End::World(None), vec![Port::tcp(22), Port::tcp(443)]));
    let mut flows = vec![
        flow(
            SOURCE,
            server,
            ports,
            Purpose::External,
            "source-controller off from the repository",
        ),
        flow(
            KUSTOMIZE,
            End::Workload(SOURCE),
            vec![Port::tcp(9090)],
            Purpose::Address,
            "kustomize-controller off from its artifacts",
        ),
    ];

    for controller in [SOURCE, KUSTOMIZE] {
        let api = vec![Port::tcp(443), Port::tcp(6443)];
        let dns = vec![Port {
            protocol: "UDP".into(),
            ..Port::tcp(53)
        }];
        flows.push(flow(
            controller,
            End::ApiServer,
            api,
            Purpose::ApiServer,
            "Flux off from the API server",
        ));
        flows.push(flow(
            controller,
            End::Workload(DNS),
            dns,
            Purpose::Dns,
            "Flux off from DNS",
        ));
    }
    flows
}

/// Returns the host and the port of the root's source, if Git shows them.
fn server(path: &SyncPath<'_>) -> Option<(End, Vec<Port>)> {
    let url = match path.with_role(Role::Source).next() {
        Some(source) => source.object.node.str_at(&["spec", "url"]),
        None => path.instance()?.str_at(&["sync", "url"]),
    };
    let (scheme, rest) = url.filter(|url| link::is_literal(url))?.split_once("://")?;
    let authority = rest.split('/').next()?.rsplit('@').next()?;

    let (host, port) = match (authority.rsplit_once(':'), scheme) {
        (Some((host, port)), _) => (host, port.parse().ok()?),
        (None, "ssh") => (authority, 22),
        (None, "http") => (authority, 80),
        (None, _) => (authority, 443),
    };
    Some((End::World(Some(host.into())), vec![Port::tcp(port)]))
}

/// The answers of the policies of one revision.
struct Evaluation<'a> {
    access: Vec<Access>,
    /// The policies that may select a controller.
    selecting: Vec<Deployed<'a>>,
}

impl<'a> Evaluation<'a> {
    fn new(path: &SyncPath<'a>, flows: &[Flow]) -> Option<Self> {
        let mut objects = Vec::new();
        for (group, kind) in POLICY_KINDS {
            objects.extend(
                path.linked
                    .local_objects(group, kind)
                    .filter(|it| is_near(*it, path)),
            );
        }
        objects.extend(path.linked.local_objects("", "Namespace"));

        let default = installation::object(&json!({
            "apiVersion": "networking.k8s.io/v1",
            "kind": "NetworkPolicy",
            "metadata": {"name": "allow-egress", "namespace": path.namespace},
            "spec": {"podSelector": {}, "egress": [{}], "ingress": [{"from": [{"podSelector": {}}]}]},
        }))?;
        let mut resources: Vec<_> = objects.iter().map(|it| resource(it.object)).collect();
        if has_default_policy(path) {
            resources.push(resource(&default));
        }

        let network = Network::new(workloads(path)?);
        let policies = Policies::new(&network, &resources)
            .enforced(link::internal::enforcement(path.linked, ""));
        let selecting = policies
            .of_workload(SOURCE)
            .chain(policies.of_workload(KUSTOMIZE));
        Some(Evaluation {
            access: flows
                .iter()
                .map(|flow| policies.access(&network, flow))
                .collect(),
            selecting: selecting
                .filter_map(|(index, _)| objects.get(index).copied())
                .collect(),
        })
    }

    fn may_select(&self, policy: Deployed<'_>) -> bool {
        let is_modelled = matches!(
            policy.identity().group.as_str(),
            "networking.k8s.io" | "cilium.io"
        );
        !is_modelled
            || self
                .selecting
                .iter()
                .any(|it| it.identity() == policy.identity())
    }
}

/// Returns the two controllers, as Git has them or as they are released, and the DNS server.
fn workloads(path: &SyncPath<'_>) -> Option<Vec<Workload>> {
    let controller =
        |name| match path
            .linked
            .find_object("", "apps", "Deployment", path.namespace, name)
        {
            Some(rendered) => Workload::from_object(&rendered.object.node),
            None => Workload::from_object(&installation::deployment(path.namespace, name)?.node),
        };
    let dns = installation::object(&json!({
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "dns", "namespace": "kube-system", "labels": {"k8s-app": "kube-dns"}},
        "spec": {"containers": [{"ports": [{"name": "dns", "containerPort": 53, "protocol": "UDP"}]}]},
    }))?;

    Some(vec![
        controller(SOURCE_CONTROLLER)?,
        controller(KUSTOMIZE_CONTROLLER)?,
        Workload::from_object(&dns.node)?,
    ])
}

fn resource(object: &Object) -> Resource<'_> {
    let identity = &object.identity;
    Resource {
        group: &identity.group,
        kind: &identity.kind,
        namespace: &identity.namespace,
        name: &identity.name,
        node: &object.node,
    }
}
