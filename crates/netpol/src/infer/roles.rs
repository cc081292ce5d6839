//! The RBAC rules of workloads, which show the controllers among them.

use std::collections::BTreeMap;

use catalog::Resource;
use kubeapi::internal::workload::Pod;
use yaml::Node;

use super::Manifest;
use crate::selector::items;

/// For each workload that is bound to a role, the rules of its rendered roles.
pub(super) struct Roles<'a>(BTreeMap<usize, Vec<&'a [Node]>>);

/// Returns the field that names the ServiceAccount of a pod.
pub(super) fn account(pod: &Pod) -> Option<&Node> {
    (["serviceAccountName", "serviceAccount"].into_iter())
        .filter_map(|field| pod.spec.get(field))
        .find(|name| name.as_str().is_some_and(|name| !name.is_empty()))
}

/// Whether a list in a rule has an item that satisfies a condition.
pub(super) fn lists(rule: &Node, field: &str, is_wanted: impl Fn(&str) -> bool) -> bool {
    (items(rule, &[field]).iter()).any(|item| item.as_str().is_some_and(&is_wanted))
}

/// Returns the namespace and name of a subject. The name is empty for a whole namespace.
fn principal<'a>(subject: &'a Node, own: &'a str) -> Option<(&'a str, &'a str)> {
    let name = subject.str_at(&["name"])?;
    match subject.str_at(&["kind"])? {
        "ServiceAccount" => Some((subject.str_at(&["namespace"]).unwrap_or(own), name)),
        "User" => name.strip_prefix("system:serviceaccount:")?.split_once(':'),
        _ => Some((name.strip_prefix("system:serviceaccounts:")?, "")),
    }
}

impl<'a> Roles<'a> {
    pub(super) fn new(
        manifests: &[Manifest<'a>],
        resources: &[Resource<'a>],
        workloads: &[usize],
    ) -> Self {
        let (bindings, roles): (Vec<_>, Vec<_>) = (resources.iter().copied())
            .filter(|object| object.group == "rbac.authorization.k8s.io")
            .partition(|object| object.kind.ends_with("Binding"));
        let key = |kind, namespace, name| ((kind == "Role").then_some(namespace), name);
        let roles: BTreeMap<_, _> = (roles.iter())
            .map(|role| {
                (
                    key(role.kind, role.namespace, role.name),
                    items(role.node, &["rules"]),
                )
            })
            .collect();
        let mut bound: BTreeMap<_, Vec<&[Node]>> = BTreeMap::new();
        for Resource {
            node, namespace, ..
        } in bindings
        {
            let [kind, name] =
                ["kind", "name"].map(|field| node.str_at(&["roleRef", field]).unwrap_or_default());
            let rules = roles.get(&key(kind, namespace, name)).copied();
            let subjects = items(node, &["subjects"]).iter();
            for principal in subjects.filter_map(|subject| principal(subject, namespace)) {
                bound.entry(principal).or_default().extend(rules);
            }
        }
        let rules = workloads.iter().enumerate().filter_map(|(workload, at)| {
            let namespace = resources[*at].namespace;
            let name = account(manifests[*at].pod?).and_then(Node::as_str);
            let found = [name.unwrap_or("default"), ""].map(|name| bound.get(&(namespace, name)));
            let rules = found.into_iter().flatten().flatten().copied();
            (found.iter().any(Option::is_some)).then(|| (workload, rules.collect()))
        });
        Roles(rules.collect())
    }

    pub(super) fn is_bound(&self, workload: usize) -> bool {
        self.0.contains_key(&workload)
    }

    /// Returns the workloads with a rule that satisfies a condition.
    pub(super) fn holders(&self, is_wanted: impl Fn(&Node) -> bool) -> Vec<usize> {
        let all = self.0.iter();
        let found = all.filter(|(_, roles)| roles.iter().copied().flatten().any(&is_wanted));
        found.map(|(workload, _)| *workload).collect()
    }

    /// Returns the workloads that can write the status of a kind.
    pub(super) fn controllers(&self, object: Resource<'_>) -> Vec<usize> {
        let kind = object.kind.to_ascii_lowercase();
        let is_status = |resource: &str| {
            let ending = (resource.strip_suffix("/status"))
                .and_then(|plural| plural.strip_prefix(kind.trim_end_matches('y')));
            matches!(ending, Some("s" | "es" | "ys" | "ies"))
                || matches!(resource, "*" | "*/status")
        };
        self.holders(|rule| {
            lists(rule, "apiGroups", |group| group == object.group)
                && lists(rule, "resources", is_status)
                && lists(rule, "verbs", |verb| {
                    matches!(verb, "update" | "patch" | "*")
                })
        })
    }
}
