//! Finds the objects of the sync path in one revision.

use std::collections::{BTreeMap, BTreeSet};

use catalog::SOURCE_GROUP;
use link::{Deployed, Linked, items_at};
use model::{Component, ComponentKey, ComponentKind, Identity, Object, State};
use validation::Blocks;
use yaml::Node;

use crate::checks::removal::flux::installs_flux;

pub(super) const SOURCE_CONTROLLER: &str = "source-controller";
pub(super) const KUSTOMIZE_CONTROLLER: &str = "kustomize-controller";
pub(super) const HELM_CONTROLLER: &str = "helm-controller";
pub(super) const OPERATOR: &str = "flux-operator";
pub(super) const RBAC_GROUP: &str = "rbac.authorization.k8s.io";

/// The controllers that fetch or apply. The others only notify, or write to Git.
const CONTROLLERS: [&str; 4] = [
    SOURCE_CONTROLLER,
    KUSTOMIZE_CONTROLLER,
    HELM_CONTROLLER,
    OPERATOR,
];

/// The kinds that are a Secret, or from which an operator creates one.
const SECRET_KINDS: [(&str, &str); 3] = [
    ("", "Secret"),
    ("bitnami.com", "SealedSecret"),
    ("external-secrets.io", "ExternalSecret"),
];

/// The fields below `spec` in which a source, a root or a FluxInstance names a Secret.
const SECRET_FIELDS: [(&[&str], Role); 9] = [
    (&["secretRef", "name"], Role::Credentials),
    (&["certSecretRef", "name"], Role::Credentials),
    (&["proxySecretRef", "name"], Role::Credentials),
    (&["sts", "secretRef", "name"], Role::Credentials),
    (&["kubeConfig", "secretRef", "name"], Role::Credentials),
    (&["sync", "pullSecret"], Role::Credentials),
    (&["distribution", "imagePullSecret"], Role::Credentials),
    (&["verify", "secretRef", "name"], Role::Keys),
    (&["decryption", "secretRef", "name"], Role::Keys),
];

/// The part that an object has in the path.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Root,
    Source,
    /// A Secret whose keys together select and configure a way to log in, or a ConfigMap of a
    /// controller.
    Credentials,
    /// A Secret with keys to decrypt or verify, of which one has to fit.
    Keys,
    Controller,
    /// The Service from which artifacts are downloaded.
    Service,
    Instance,
    /// A HelmRelease of one of Flux's charts.
    Release,
    Account,
    /// A role or a binding.
    Permissions,
    /// A network policy.
    Policy,
}

/// An object of the path.
#[derive(Clone, Copy)]
pub(super) struct Member<'a> {
    pub role: Role,
    pub object: &'a Object,
    /// The component that applies it, or the root that it defines.
    pub owner: &'a Component,
    /// Whether it is the manifest of a root that is suspended or fails to build.
    pub is_unbuilt: bool,
}

impl<'a> Member<'a> {
    pub fn new(role: Role, deployed: Deployed<'a>) -> Self {
        Member {
            role,
            object: deployed.object,
            owner: deployed.component,
            is_unbuilt: false,
        }
    }
}

/// The namespace and the name of an object.
pub(super) type Name<'a> = (&'a str, &'a str);

/// The sync path of the cluster that an entrypoint bootstraps.
pub(super) struct SyncPath<'a> {
    pub linked: &'a Linked<'a>,
    /// The objects that Git has, except network policies.
    pub members: Vec<Member<'a>>,
    /// The namespace of the controllers.
    pub namespace: &'a str,
    /// The ServiceAccounts in use, whether or not Git has them.
    pub accounts: BTreeSet<Name<'a>>,
    /// The Secrets in use, likewise.
    secrets: BTreeMap<Name<'a>, Role>,
}

impl<'a> SyncPath<'a> {
    pub fn new(linked: &'a Linked<'a>) -> Self {
        let mut path = SyncPath {
            linked,
            members: Vec::new(),
            namespace: "flux-system",
            accounts: BTreeSet::new(),
            secrets: BTreeMap::new(),
        };

        path.add_installation();
        for root in path.roots() {
            path.add_root(root);
        }
        path.add_secrets();
        path.add_permissions();
        path
    }

    /// Iterates over the root Kustomizations.
    pub fn roots(&self) -> impl Iterator<Item = &'a Component> + use<'a> {
        let components = self.linked.world.components.iter();
        components.filter(|it| it.parents.is_empty() && it.home.is_empty())
    }

    pub fn with_role(&self, role: Role) -> impl Iterator<Item = Member<'a>> {
        self.members
            .iter()
            .copied()
            .filter(move |it| it.role == role)
    }

    /// Finds a member, in whichever API version.
    pub fn find(&self, identity: &Identity) -> Option<Member<'a>> {
        self.members.iter().copied().find(|member| {
            let own = &member.object.identity;
            (&own.kind, &own.namespace, &own.name)
                == (&identity.kind, &identity.namespace, &identity.name)
        })
    }

    /// Finds the rendered object with an identity, whether or not it is a member.
    pub fn rendered(&self, identity: &Identity) -> Option<Deployed<'a>> {
        let Identity {
            group,
            kind,
            namespace,
            name,
            ..
        } = identity;
        self.linked.find_object("", group, kind, namespace, name)
    }

    /// Returns the role of the Secret that an object is or creates, if the path uses it.
    pub fn role_of_secret(&self, object: &Object) -> Option<Role> {
        if object.identity.kind == "ConfigMap" {
            return None;
        }
        let target = object.node.str_at(&["spec", "target", "name"]);
        let name = target.unwrap_or(&object.identity.name);
        self.secrets
            .get(&(object.identity.namespace.as_str(), name))
            .copied()
    }

    /// Returns the values of a release whose chart is not rendered.
    pub fn unrendered_values(&self, release: &Object) -> Option<&'a Node> {
        let key = ComponentKey {
            kind: ComponentKind::HelmRelease,
            namespace: release.identity.namespace.clone(),
            name: release.identity.name.clone(),
        };
        let index = self.linked.find("", &key)?;
        if !self.linked.component(index)?.objects().is_empty() {
            return None;
        }
        link::internal::values(self.linked, index)
    }

    /// Returns the `spec` of the FluxInstance, or the values that stand for it.
    pub fn instance(&self) -> Option<&'a Node> {
        self.members.iter().find_map(|member| match member.role {
            Role::Instance => member.object.node.get("spec"),
            Role::Release => self.unrendered_values(member.object)?.get("instance"),
            _ => None,
        })
    }

    /// Whether the API server refuses an object, so that the cluster keeps its old version.
    pub fn is_rejected(&self, object: &Object) -> bool {
        let Some(deployed) = self.rendered(&object.identity) else {
            return false;
        };
        self.linked.validation.diagnostics.iter().any(|it| {
            it.object == Some(deployed.id)
                && matches!(it.blocked_event(self.linked.config), Some(Blocks::Apply))
        })
    }

    fn add(&mut self, role: Role, deployed: Deployed<'a>) {
        if self.find(deployed.identity()).is_none() {
            self.members.push(Member::new(role, deployed));
        }
    }

    fn add_named(&mut self, role: Role, group: &str, kind: &str, (namespace, name): Name<'_>) {
        if let Some(found) = self.linked.find_object("", group, kind, namespace, name) {
            self.add(role, found);
        }
    }

    fn add_installation(&mut self) {
        let linked = self.linked;
        for release in linked.local_objects("helm.toolkit.fluxcd.io", "HelmRelease") {
            // Finding the chart behind a reference takes a search, which few releases deserve.
            let is_candidate = release
                .string(&["spec", "chartRef", "name"])
                .is_none_or(|it| it.contains("flux"));
            if is_candidate && installs_flux(linked.world, release.component, release.object) {
                self.add(Role::Release, release);
            }
        }
        for instance in linked.local_objects("fluxcd.controlplane.io", "FluxInstance") {
            self.namespace = instance.namespace();
            self.add(Role::Instance, instance);
        }

        for deployment in linked.local_objects("apps", "Deployment") {
            let name = deployment.identity().name.as_str();
            if CONTROLLERS.contains(&name) && self.is_of_flux(deployment) {
                if name == KUSTOMIZE_CONTROLLER {
                    self.namespace = deployment.namespace();
                }
                self.add_controller(deployment);
            }
        }

        let namespace = self.namespace;
        if let Some(spec) = self.instance() {
            self.add_references(namespace, spec);
        }
        self.accounts
            .extend(CONTROLLERS.map(|name| (namespace, name)));
        self.add_named(Role::Service, "", "Service", (namespace, SOURCE_CONTROLLER));
    }

    /// Whether a Deployment belongs to Flux. Other projects also have a `helm-controller`.
    fn is_of_flux(&self, deployment: Deployed<'_>) -> bool {
        deployment.object.label("app.kubernetes.io/part-of") == Some("flux")
            || deployment.namespace() == self.namespace
            || self
                .roots()
                .any(|root| root.key.namespace == deployment.namespace())
    }

    fn add_controller(&mut self, deployment: Deployed<'a>) {
        self.add(Role::Controller, deployment);
        let (namespace, Some(pod)) = (deployment.namespace(), deployment.pod_spec()) else {
            return;
        };
        self.add_references(namespace, pod);

        let volumes = items_at(pod, &["volumes"]).iter();
        let mut names: Vec<_> = volumes
            .map(|it| it.str_at(&["secret", "secretName"]))
            .collect();
        for container in deployment.containers() {
            let (whole, single) = (
                items_at(container, &["envFrom"]),
                items_at(container, &["env"]),
            );
            names.extend(whole.iter().map(|it| it.str_at(&["secretRef", "name"])));
            names.extend(
                single
                    .iter()
                    .map(|it| it.str_at(&["valueFrom", "secretKeyRef", "name"])),
            );
        }
        for name in names.into_iter().flatten() {
            self.secrets.insert((namespace, name), Role::Credentials);
        }

        // These hold the addresses of proxies, and certificates.
        let volumes = items_at(pod, &["volumes"]).iter();
        let mut config_maps: Vec<_> = volumes
            .map(|it| it.str_at(&["configMap", "name"]))
            .collect();
        for container in deployment.containers() {
            let whole = items_at(container, &["envFrom"]).iter();
            config_maps.extend(whole.map(|it| it.str_at(&["configMapRef", "name"])));
        }
        for name in config_maps.into_iter().flatten() {
            self.add_named(Role::Credentials, "", "ConfigMap", (namespace, name));
        }
    }

    fn add_root(&mut self, root: &'a Component) {
        if let Some(object) = root.object.as_deref() {
            match self.rendered(&object.identity) {
                Some(applied) => self.add(Role::Root, applied),
                // An instance stands for the root that it creates.
                None if self.instance().is_none() => self.members.push(Member {
                    role: Role::Root,
                    object,
                    owner: root,
                    is_unbuilt: matches!(root.state, State::Failed(_) | State::Opaque(_)),
                }),
                None => {}
            }
        }
        if let Some(spec) = root.field(&["spec"]) {
            self.add_references(&root.key.namespace, spec);
        }
        if let Some(name) = self.linked.world.flags.of(root).value("sops-age-secret") {
            self.secrets.insert((self.namespace, name), Role::Keys);
        }

        self.add_sources(root);
    }

    /// Adds the source of a root, which has no artifact until those that it includes have one.
    fn add_sources(&mut self, root: &'a Component) {
        let mut pending = Vec::from_iter(root.spec.source().map(|it| it.name.as_str()));
        while let Some(name) = pending.pop() {
            if let Some(source) = self.source_named(root, name)
                && self.find(&source.object.identity).is_none()
                && let Some(spec) = source.object.node.get("spec")
            {
                self.members.push(source);
                self.add_references(&source.object.identity.namespace, spec);
                let included = items_at(spec, &["include"]).iter();
                pending.extend(included.filter_map(|it| it.str_at(&["repository", "name"])));
            }
        }
    }

    /// Finds a source with the kind and the namespace of a root's own.
    fn source_named(&self, root: &'a Component, name: &str) -> Option<Member<'a>> {
        let model::Reference {
            kind, namespace, ..
        } = root.spec.source()?;
        if let Some(found) = self
            .linked
            .find_object("", SOURCE_GROUP, kind, namespace, name)
        {
            return Some(Member::new(Role::Source, found));
        }
        // An instance stands for the source that it creates.
        if self
            .instance()
            .is_some_and(|spec| spec.get("sync").is_some())
        {
            return None;
        }

        let object = model::internal::manual_sources(self.linked.world).find(|source| {
            let own = &source.identity;
            own.kind == *kind && own.namespace == *namespace && own.name == name
        })?;
        Some(Member {
            role: Role::Source,
            object,
            owner: root,
            is_unbuilt: false,
        })
    }

    /// Records the Secrets and ServiceAccounts that a `spec` names.
    fn add_references(&mut self, namespace: &'a str, spec: &'a Node) {
        for (field, role) in SECRET_FIELDS {
            if let Some(name) = spec.str_at(field) {
                self.secrets.insert((namespace, name), role);
            }
        }
        for section in [Some(spec), spec.get("decryption")].into_iter().flatten() {
            let account = section.str_at(&["serviceAccountName"]);
            self.accounts.extend(account.map(|name| (namespace, name)));
        }
    }

    fn add_secrets(&mut self) {
        let linked = self.linked;
        for (group, kind) in SECRET_KINDS {
            for secret in linked.local_objects(group, kind) {
                if let Some(role) = self.role_of_secret(secret.object) {
                    self.add(role, secret);
                }
            }
        }
    }

    fn add_permissions(&mut self) {
        let linked = self.linked;
        for account in self.accounts.clone() {
            self.add_named(Role::Account, "", "ServiceAccount", account);
        }

        for kind in ["ClusterRoleBinding", "RoleBinding"] {
            for binding in linked.local_objects(RBAC_GROUP, kind) {
                if !subjects(binding.object).any(|it| self.accounts.contains(&it)) {
                    continue;
                }
                self.add(Role::Permissions, binding);
                if let Some(role) = self.role_of(binding.object) {
                    self.add(Role::Permissions, role);
                }
            }
        }
    }

    /// Returns the role that a binding grants, if Git has it.
    pub fn role_of(&self, binding: &Object) -> Option<Deployed<'a>> {
        let kind = binding.node.str_at(&["roleRef", "kind"])?;
        let name = binding.node.str_at(&["roleRef", "name"])?;
        let namespace = if kind == "Role" {
            binding.identity.namespace.as_str()
        } else {
            ""
        };
        self.linked
            .find_object("", RBAC_GROUP, kind, namespace, name)
    }
}

/// Iterates over the ServiceAccounts of a binding.
pub(super) fn subjects(binding: &Object) -> impl Iterator<Item = Name<'_>> {
    items_at(&binding.node, &["subjects"])
        .iter()
        .filter(|subject| subject.str_at(&["kind"]) == Some("ServiceAccount"))
        .filter_map(|subject| {
            let namespace = subject.str_at(&["namespace"]);
            Some((
                namespace.unwrap_or(&binding.identity.namespace),
                subject.str_at(&["name"])?,
            ))
        })
}

pub(super) fn is_suspended(object: &Object) -> bool {
    object
        .node
        .path(&["spec", "suspend"])
        .and_then(Node::as_bool)
        == Some(true)
}
