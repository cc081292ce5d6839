//! Reads the RBAC permissions of workloads to infer which controllers they run.

use std::ops::Range;

use catalog::pods;
use ecow::{EcoString, EcoVec};
use model::{Component, Object, RenderedEntrypoint};
use rustc_hash::FxHashMap;
use yaml::{Node, Span};

use crate::types::{ServiceAccountKey, apply_policy, by_identity, resource};

const RBAC_GROUP: &str = "rbac.authorization.k8s.io";

/// The permissions that a role's rule grants on one API group.
#[derive(Clone, Debug)]
pub(crate) struct Grant {
    /// The API group. Never `*`, which identifies no controller.
    pub group: EcoString,
    /// Resources and subresources.
    resources: EcoVec<EcoString>,
    /// `resourceNames`; empty for all objects.
    names: EcoVec<EcoString>,
    /// Whether the rule allows `update` or `patch`.
    writes: bool,
    /// Whether the rule allows `create`.
    creates: bool,
    /// The namespace of the RoleBinding, or `None` for the whole cluster.
    pub namespace: Option<EcoString>,
    /// The location of the rule.
    pub span: Span,
}

impl Grant {
    fn manages_pods(&self) -> bool {
        self.resources
            .iter()
            .any(|resource| match (self.group.as_str(), resource.as_str()) {
                ("", "pods" | "*") => self.creates || self.writes,
                ("apps", "deployments" | "statefulsets" | "daemonsets" | "*") => self.creates,
                _ => false,
            })
    }

    /// Whether the rule allows editing the pods of a namespace.
    pub(crate) fn edits_pods(&self, namespace: &str) -> bool {
        self.writes
            && self.group.is_empty()
            && self.resources.iter().any(|it| it == "pods" || it == "*")
            && self.namespace.as_ref().is_none_or(|own| own == namespace)
    }

    /// Whether `resourceNames` has a name.
    pub(crate) fn lists(&self, name: &str) -> bool {
        self.names.iter().any(|known| known == name)
    }

    /// Whether the rule allows creating objects of a resource.
    fn may_create(&self, group: &str, plural: &str) -> bool {
        self.creates
            && self.group == group
            && self
                .resources
                .iter()
                .any(|resource| resource == plural || resource == "*")
    }

    /// Whether the rule allows writing the status of a kind, as its controller does.
    fn writes_status(&self, group: &str, plural: &str) -> bool {
        // A wildcard on the whole group does not imply a controller.
        let is_status = |resource: &EcoString| {
            resource
                .strip_suffix("/status")
                .is_some_and(|of| of == plural || of == "*")
        };
        self.writes && self.group == group && self.resources.iter().any(is_status)
    }
}

/// A workload and the permissions of its ServiceAccount.
#[derive(Clone, Debug)]
pub(crate) struct Workload {
    /// The component.
    pub component: usize,
    /// The workload, by position in [`Component::objects`].
    pub object: usize,
    /// The location of its `serviceAccountName`.
    pub span: Span,
    /// The permissions of its ServiceAccount.
    pub grants: Vec<Grant>,
}

impl Workload {
    /// Returns its permissions on CRDs.
    fn definitions(&self) -> impl Iterator<Item = &Grant> {
        let of_definitions = |grant: &&Grant| {
            let mut resources = grant.resources.iter();
            grant.group == "apiextensions.k8s.io"
                && resources.any(|of| of == "customresourcedefinitions" || of == "*")
        };
        self.grants.iter().filter(of_definitions)
    }
}

/// The workloads whose ServiceAccounts are bound to roles.
#[derive(Clone, Debug, Default)]
pub(crate) struct Permissions {
    by_cluster: FxHashMap<EcoString, Vec<Workload>>,
    /// The range of each component among the workloads of its cluster.
    ranges: FxHashMap<usize, Range<usize>>,
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct RoleKey {
    kind: EcoString,
    namespace: EcoString,
    name: EcoString,
}

#[derive(Default)]
struct Rbac {
    roles: FxHashMap<RoleKey, Vec<Grant>>,
    /// Each ServiceAccount with a role bound to it, and the namespace of a RoleBinding.
    bindings: Vec<(ServiceAccountKey, RoleKey, Option<EcoString>)>,
}

impl Permissions {
    pub(crate) fn of(world: &RenderedEntrypoint, ranked: &[usize]) -> Permissions {
        let mut rbac: FxHashMap<EcoString, Rbac> = FxHashMap::default();
        for (component, object) in rbac_objects(world) {
            let cluster = rbac.entry(component.cluster.clone()).or_default();
            cluster.read(&component.cluster, object);
        }

        let mut by_account: FxHashMap<ServiceAccountKey, Vec<Grant>> = FxHashMap::default();
        for rbac in rbac.values() {
            for (account, role, namespace) in &rbac.bindings {
                let grants = rbac.roles.get(role).into_iter().flatten();
                let grants = grants.map(|grant| Grant {
                    namespace: namespace.clone(),
                    ..grant.clone()
                });
                by_account
                    .entry(account.clone())
                    .or_default()
                    .extend(grants);
            }
        }

        let mut permissions = Permissions::default();
        for at in ranked {
            if let Some(component) = world.components.get(*at) {
                permissions.add(*at, component, &by_account);
            }
        }

        permissions
    }

    fn add(
        &mut self,
        at: usize,
        component: &Component,
        by_account: &FxHashMap<ServiceAccountKey, Vec<Grant>>,
    ) {
        for (position, object) in by_identity(component) {
            let Some((name, span)) =
                pods::template(resource(object)).and_then(|pods| pods::service_account(pods.spec))
            else {
                continue;
            };

            let cluster = component.cluster.clone();
            let account = ServiceAccountKey::new(&cluster, &object.identity.namespace, name);
            if let Some(grants) = by_account
                .get(&account)
                .filter(|_| apply_policy(object).applied)
            {
                let workloads = self.by_cluster.entry(cluster).or_default();
                self.ranges
                    .entry(at)
                    .or_insert(workloads.len()..workloads.len())
                    .end += 1;
                workloads.push(Workload {
                    component: at,
                    object: position,
                    span,
                    grants: grants.clone(),
                });
            }
        }
    }

    /// Returns the workloads that can write the status of a kind, and thus run its controller.
    pub(crate) fn controllers(&self, cluster: &str, group: &str, plural: &str) -> Vec<&Workload> {
        let workloads = self.by_cluster.get(cluster).into_iter().flatten();
        workloads
            .filter(|workload| {
                workload
                    .grants
                    .iter()
                    .any(|g| g.writes_status(group, plural))
            })
            .collect()
    }

    /// Returns the components with a workload that can create the named CRD. If its roles list
    /// `resourceNames`, it is assumed to create only those.
    pub(crate) fn possible_crd_creators(&self, cluster: &str, name: &str) -> Vec<usize> {
        let workloads = self.by_cluster.get(cluster).into_iter().flatten();
        let mut found: Vec<usize> = workloads
            .filter(|workload| {
                let grants: Vec<&Grant> = workload.definitions().collect();
                let mut names = grants.iter().flat_map(|grant| &grant.names).peekable();
                grants.iter().any(|grant| grant.creates)
                    && (names.peek().is_none() || names.any(|known| known == name))
            })
            .map(|workload| workload.component)
            .collect();
        found.dedup();
        found
    }

    /// Iterates over the permissions to create a resource, each with its workload.
    pub(crate) fn creators(
        &self,
        cluster: &str,
        group: &str,
        plural: &str,
    ) -> impl Iterator<Item = (&Workload, &Grant)> {
        let workloads = self.by_cluster.get(cluster).into_iter().flatten();
        workloads
            .flat_map(|workload| workload.grants.iter().map(move |grant| (workload, grant)))
            .filter(move |(_, grant)| grant.may_create(group, plural))
    }

    /// Returns the workloads that can create or relabel pods.
    pub(crate) fn pod_managers(&self) -> impl Iterator<Item = &Workload> {
        let workloads = self.by_cluster.values().flatten();
        workloads.filter(|workload| workload.grants.iter().any(Grant::manages_pods))
    }

    /// Returns the permissions of a component's workloads.
    pub(crate) fn grants(&self, component: &Component, at: usize) -> impl Iterator<Item = &Grant> {
        let workloads = self
            .ranges
            .get(&at)
            .and_then(|range| self.by_cluster.get(&component.cluster)?.get(range.clone()));
        workloads
            .into_iter()
            .flatten()
            .flat_map(|workload| &workload.grants)
    }
}

fn rbac_objects(world: &RenderedEntrypoint) -> impl Iterator<Item = (&Component, &Object)> {
    let components = world.components.iter();
    let objects = components.flat_map(|component| {
        let objects = component.objects().iter();
        objects.map(move |object| (component, object.as_ref()))
    });
    objects
        .filter(|(_, object)| object.identity.group == RBAC_GROUP && apply_policy(object).applied)
}

impl Rbac {
    fn read(&mut self, cluster: &EcoString, object: &Object) {
        let identity = &object.identity;
        match identity.kind.as_str() {
            "Role" | "ClusterRole" => {
                let namespace = match identity.kind.as_str() {
                    "Role" => identity.namespace.clone(),
                    _ => EcoString::new(),
                };
                let name = RoleKey {
                    kind: identity.kind.clone(),
                    namespace,
                    name: identity.name.clone(),
                };
                let rules = list(&object.node, "rules").iter().flat_map(grants);
                self.roles.entry(name).or_default().extend(rules);
            }
            "RoleBinding" | "ClusterRoleBinding" => self.binding(cluster, object),
            _ => {}
        }
    }

    fn binding(&mut self, cluster: &EcoString, object: &Object) {
        let node = &object.node;
        let (Some(kind), Some(name)) = (
            node.str_at(&["roleRef", "kind"]),
            node.str_at(&["roleRef", "name"]),
        ) else {
            return;
        };
        let own = &object.identity.namespace;

        // The role is built in. It identifies no controller, but lets an operator register its CRDs.
        if (kind, name) == ("ClusterRole", "cluster-admin") {
            let key = RoleKey {
                kind: kind.into(),
                namespace: EcoString::new(),
                name: name.into(),
            };
            self.roles.entry(key).or_insert_with(|| {
                vec![Grant {
                    group: "apiextensions.k8s.io".into(),
                    resources: EcoVec::from(["*".into()]),
                    names: EcoVec::new(),
                    writes: true,
                    creates: true,
                    namespace: None,
                    span: node.span,
                }]
            });
        }

        let namespace = match kind {
            "Role" => own.clone(),
            _ => EcoString::new(),
        };
        let role = RoleKey {
            kind: kind.into(),
            namespace,
            name: name.into(),
        };

        for subject in list(node, "subjects") {
            if subject.str_at(&["kind"]) != Some("ServiceAccount") {
                continue;
            }
            if let Some(name) = subject.str_at(&["name"]) {
                let namespace = subject.str_at(&["namespace"]).map(EcoString::from);
                let account =
                    ServiceAccountKey::new(cluster, namespace.as_ref().unwrap_or(own), name);
                let scope = (object.identity.kind == "RoleBinding").then(|| own.clone());
                self.bindings.push((account, role.clone(), scope));
            }
        }
    }
}

fn grants(rule: &Node) -> Vec<Grant> {
    let resources = strings(rule, "resources");
    let verbs = strings(rule, "verbs");
    let allows = |required: &[&str]| verbs.iter().any(|verb| required.contains(&verb.as_str()));
    let (writes, creates) = (allows(&["update", "patch", "*"]), allows(&["create", "*"]));
    let names = strings(rule, "resourceNames");
    strings(rule, "apiGroups")
        .into_iter()
        .filter(|group| group != "*")
        .map(|group| Grant {
            group,
            resources: resources.clone(),
            names: names.clone(),
            writes,
            creates,
            namespace: None,
            span: rule.span,
        })
        .collect()
}

/// Whether a role's rule allows creating or relabelling pods.
pub(crate) fn manages_pods(rule: &Node) -> bool {
    grants(rule).iter().any(Grant::manages_pods)
}

fn strings(node: &Node, key: &str) -> EcoVec<EcoString> {
    let listed = list(node, key).iter();
    listed.filter_map(|item| item.text().cloned()).collect()
}

fn list<'a>(node: &'a Node, key: &str) -> &'a [Node] {
    node.get(key).map_or(&[], Node::items)
}
