//! Collects and indexes the resources that components create.

use std::sync::Arc;

use catalog::internal::Catalog;
use catalog::{Created, Namespaces};
use ecow::EcoString;
use kubeapi::{Crd, Scope};
use model::internal::Summary;
use model::{Component, Object, ObjectId, RenderedEntrypoint};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::collect::effects::{BuildEffects, Effects};
use crate::collect::installations::{Installation, Search};
use crate::collect::namespaces::NamespaceLabels;
use crate::collect::rbac::Permissions;
use crate::types::{
    ClusterResourceRef, CrdExport, Export, KindKey, NameKey, Phase, ProducedBy, ResourceRef,
    Withheld, core_object, field_span, health_targets, is_early, object_id, object_span,
};

/// A copy in every namespace that a pattern allows.
#[derive(Clone, Debug)]
struct Copies {
    kind: &'static str,
    namespaces: Namespaces,
    export: Export,
}

/// The index of all resources that the components of an entrypoint create.
#[derive(Clone, Debug, Default)]
pub struct Exports {
    pub(crate) catalog: Catalog,
    by_resource: FxHashMap<ClusterResourceRef, Vec<Export>>,
    crds: FxHashMap<KindKey, Vec<CrdExport>>,
    /// The keys of `crds`, by cluster and group.
    groups: FxHashMap<NameKey, Vec<KindKey>>,
    /// Objects that are created in several namespaces, by name.
    copies: FxHashMap<NameKey, Vec<Copies>>,
    /// The namespace and name of every rendered object.
    names: FxHashMap<KindKey, Vec<(EcoString, EcoString)>>,
    /// The namespaces of Secrets, by cluster and name.
    secrets: FxHashMap<NameKey, Vec<EcoString>>,
    /// The storage classes of statically provisioned volumes.
    volumes: FxHashSet<NameKey>,
    /// The workloads that run the controller of each kind.
    controllers: FxHashMap<KindKey, Vec<Export>>,
    /// The objects for which the controller of their kind creates others.
    pub(crate) creators: FxHashSet<ObjectId>,
    /// All workloads in `controllers`.
    controlling: FxHashSet<ObjectId>,
    /// The objects in the `healthChecks` of another component.
    checked: FxHashSet<ObjectId>,
    /// The bindings that name each ServiceAccount.
    bindings: FxHashMap<ClusterResourceRef, Vec<Export>>,
    /// The users and groups of ServiceAccounts that bindings name.
    bound_principals: FxHashSet<NameKey>,
    /// The ExternalSecrets that add keys to a Secret of each name.
    pub(crate) mergers: FxHashMap<NameKey, Vec<ObjectId>>,
    pub(crate) installations: Vec<Installation>,
    /// The objects that are requested and not created, by name.
    withheld: FxHashMap<NameKey, Vec<(Created, Withheld)>>,
    pub(crate) permissions: Permissions,
    /// The namespaces in `by_resource`, collected on first use.
    created_namespaces: std::sync::OnceLock<Vec<ClusterResourceRef>>,
}

impl Exports {
    fn manifest<'a>(
        &self,
        world: &'a RenderedEntrypoint,
        cluster: &str,
        [group, kind, namespace, name]: [&str; 4],
    ) -> Option<&'a yaml::Node> {
        let item = ResourceRef::Object {
            group: group.into(),
            kind: kind.into(),
            namespace: namespace.into(),
            name: name.into(),
        };
        let exports = self.producers(&ClusterResourceRef::new(cluster, item));
        let export = exports.iter().find(|it| it.how == ProducedBy::Manifest)?;
        Some(&world.object(export.id()?)?.node)
    }

    /// Collects the exports of all components in `ranked` order.
    pub(crate) fn of(
        world: &RenderedEntrypoint,
        ranked: &[usize],
        catalog: Catalog,
        summaries: &[Arc<Summary>],
        effects: &[BuildEffects],
        values: &[Option<yaml::Node>],
    ) -> Exports {
        let mut exports = Exports {
            catalog,
            ..Exports::default()
        };
        let objects = effects.iter().map(|build| build.len()).sum();
        exports.by_resource.reserve(objects);

        let ((), permissions) = rayon::join(
            || {
                let namespaces = NamespaceLabels::of(world);
                for at in ranked.iter().copied() {
                    let component = &world.components[at];
                    exports.add_component(at, component, &summaries[at], &effects[at], &namespaces);
                }

                let search = Search {
                    world,
                    catalog: &exports.catalog,
                    manifest: &|cluster, key| exports.manifest(world, cluster, key),
                };
                exports.installations = search.run(
                    ranked,
                    |at, object| effects[at][object].runs_controller,
                    values,
                );

                for at in ranked.iter().copied() {
                    for (position, _) in summaries[at].applied() {
                        let created = effects[at][position].created.iter();
                        for created in created.filter(|it| !it.obstacles.is_empty()) {
                            exports.add_request(
                                object_id(at, position),
                                &world.components[at],
                                created,
                                &namespaces,
                            );
                        }
                    }
                }
            },
            || Permissions::of(world, ranked),
        );
        exports.permissions = permissions;
        exports.find_controllers(world);
        exports.find_checked(world);

        exports
    }

    /// Records the objects in the `healthChecks` of other components.
    fn find_checked(&mut self, world: &RenderedEntrypoint) {
        for (at, component) in world.components.iter().enumerate() {
            for resource_ref in health_targets(component) {
                let found = self.producers(&resource_ref).into_iter();
                let others = found.filter(|export| export.component != at);
                let objects: Vec<_> = others.filter_map(Export::id).collect();
                self.checked.extend(objects);
            }
        }
    }

    /// Records the controller workloads of the kinds that create other resources.
    fn find_controllers(&mut self, world: &RenderedEntrypoint) {
        for id in self.creators.clone() {
            let component = &world.components[id.component().index()];
            let identity = &component.objects()[id.index()].identity;
            let key = KindKey::new(&component.cluster, &identity.group, &identity.kind);
            if !self.controllers.contains_key(&key) {
                let found = self.controllers_of(&key);
                self.controlling.extend(found.iter().filter_map(Export::id));
                self.controllers.insert(key, found);
            }
        }
    }

    pub(crate) fn controllers_of(
        &self,
        KindKey {
            cluster,
            group,
            kind,
        }: &KindKey,
    ) -> Vec<Export> {
        let crds = self.crds(cluster, group, kind);
        let plural = match crds.first() {
            Some(crd) => crd.crd.plural.clone(),
            // Without a rendered CRD, assume the conventional plural.
            None => ecow::eco_format!("{}s", kind.to_lowercase()),
        };
        let workloads = self.permissions.controllers(cluster, group, &plural);
        let exports = workloads.into_iter().map(|workload| Export {
            component: workload.component,
            phase: Phase::Applied,
            how: ProducedBy::Manifest,
            object: Some(workload.object),
            span: workload.span,
        });
        exports.collect()
    }

    /// Returns the workloads that run the controller of a kind, inferred from RBAC.
    pub fn controllers(&self, cluster: &str, group: &str, kind: &str) -> &[Export] {
        let key = KindKey::new(cluster, group, kind);
        self.controllers.get(&key).map_or(&[], Vec::as_slice)
    }

    /// Whether the object is a workload that runs a controller.
    pub(crate) fn runs_controller(&self, component: usize, object: usize) -> bool {
        self.controlling.contains(&object_id(component, object))
    }

    /// Whether another component checks the object's health.
    pub(crate) fn is_checked(&self, component: usize, object: usize) -> bool {
        self.checked.contains(&object_id(component, object))
    }

    /// Whether a statically provisioned volume has this storage class.
    pub(crate) fn has_volume_of(&self, cluster: &str, class: &str) -> bool {
        self.volumes.contains(&NameKey::new(cluster, class))
    }

    /// Returns the namespace of a Secret, if exactly one namespace has a Secret of this name.
    pub(crate) fn unique_secret_namespace(&self, cluster: &str, name: &str) -> Option<EcoString> {
        let mut found = self.secrets.get(&NameKey::new(cluster, name))?.iter();
        let first = found.next()?;
        found.all(|other| other == first).then(|| first.clone())
    }

    fn add_component(
        &mut self,
        at: usize,
        component: &Component,
        summary: &Summary,
        effects: &[Effects],
        namespaces: &NamespaceLabels,
    ) {
        for (position, object) in summary.applied() {
            let id = object_id(at, position);
            self.add_effects(id, component, &effects[position], namespaces);
            self.add_object(at, component, position, object);
        }

        if component.creates_namespace()
            && let Some(namespace) = component.target_namespace()
        {
            let span = field_span(component, &["spec", "install", "createNamespace"]);
            let export = Export {
                component: at,
                phase: Phase::Start,
                how: ProducedBy::CreateNamespace,
                object: None,
                span,
            };
            self.add(
                &component.cluster,
                ResourceRef::Namespace(namespace.clone()),
                export,
            );
        }
    }

    fn add_object(&mut self, at: usize, component: &Component, position: usize, object: &Object) {
        let cluster = &component.cluster;
        let identity = &object.identity;
        let item = ResourceRef::of(identity);
        let is_crd = identity.kind == "CustomResourceDefinition";
        let crd = is_crd.then(|| Crd::read(&object.node)).flatten();

        // kustomize-controller applies CRDs and namespaces, then classes, in separate stages.
        // Helm applies all templates in one step, after `crds/` and pre-install hooks.
        let is_class = identity.kind.ends_with("Class") && kubeapi::is_builtin(&identity.group);
        let staged = if component.key.kind.applies_in_stages() {
            crd.is_some() || is_class || matches!(item, ResourceRef::Namespace(_))
        } else {
            is_early(object)
        };

        let export = |how, phase, span| Export {
            component: at,
            phase,
            how,
            object: Some(position),
            span,
        };

        let phase = if staged { Phase::Start } else { Phase::Applied };
        let own = export(
            ProducedBy::Manifest,
            phase,
            object_span(object, &["metadata", "name"]),
        );

        if identity.kind == "PersistentVolume"
            && let Some(class) = object.node.str_at(&["spec", "storageClassName"])
        {
            self.volumes.insert(NameKey::new(cluster, class));
        }
        if identity.group == "rbac.authorization.k8s.io" {
            self.add_binding(cluster, object, &own);
        }

        if let Some(crd) = crd {
            let key = KindKey::new(cluster, &crd.group, &crd.kind);
            if !self.crds.contains_key(&key) {
                self.groups
                    .entry(NameKey::new(cluster, &crd.group))
                    .or_default()
                    .push(key.clone());
            }
            self.crds.entry(key).or_default().push(CrdExport {
                crd,
                export: own.clone(),
            });
        }

        let key = KindKey::new(cluster, &identity.group, &identity.kind);
        let name = (identity.namespace.clone(), identity.name.clone());
        self.names.entry(key).or_default().push(name);
        self.add(cluster, item, own);
    }

    fn add_effects(
        &mut self,
        id: ObjectId,
        component: &Component,
        Effects {
            created, merged, ..
        }: &Effects,
        namespaces: &NamespaceLabels,
    ) {
        for secret in merged {
            let key = NameKey::new(&component.cluster, &secret.name);
            self.mergers.entry(key).or_default().push(id);
        }
        // The others wait until the manifests have shown the settings of the controllers.
        for created in created.iter().filter(|it| it.obstacles.is_empty()) {
            self.add_request(id, component, created, namespaces);
        }
    }

    /// Records a resource that an object requests, as created or as withheld.
    fn add_request(
        &mut self,
        id: ObjectId,
        component: &Component,
        created: &Created,
        namespaces: &NamespaceLabels,
    ) {
        let cluster = &component.cluster;
        let identity = &component.objects()[id.index()].identity;
        let export = Export {
            component: id.component().index(),
            phase: Phase::Applied,
            how: ProducedBy::Derived(identity.kind.clone()),
            object: Some(id.index()),
            span: created.span,
        };

        let mut created = created.clone();
        if let Some(hindrance) = self.hindrance(&created.obstacles, cluster, &identity.namespace) {
            if let Namespaces::Selected { selectors, names } = &mut created.namespaces {
                *names = Vec::from_iter(namespaces.selected(cluster, selectors, names));
            }
            let key = NameKey::new(cluster, &created.name);
            let known = self.withheld.entry(key).or_default();
            return known.push((created, Withheld { export, hindrance }));
        }

        // cert-manager creates the Secrets of an Ingress or Gateway.
        let is_own = !matches!(
            identity.group.as_str(),
            "" | "networking.k8s.io" | catalog::GATEWAY_GROUP
        );
        self.creators.extend(is_own.then_some(id));
        self.add_created(cluster, created, namespaces, export);
    }

    /// Returns why an object that requests a resource does not create it.
    pub(crate) fn withheld(&self, resource: &ClusterResourceRef) -> Option<&Withheld> {
        let (item, (namespace, name)) = (&resource.item, resource.item.namespaced_name());
        let namesakes = self.withheld.get(&NameKey::new(&resource.cluster, name))?;
        let found = namesakes.iter().find(|(created, _)| {
            created.kind.kind == item.kind()
                && item.object_group() == Some(created.kind.group)
                && created.namespaces.includes(namespace)
        });
        Some(&found?.1)
    }

    /// Whether a resource is withheld by mistake. An object that merges keys into it expects
    /// something else to create it.
    pub(crate) fn is_expected(&self, resource: &ClusterResourceRef) -> bool {
        let key = NameKey::new(&resource.cluster, resource.item.namespaced_name().1);
        self.withheld(resource).is_some() && !self.mergers.contains_key(&key)
    }

    fn add_binding(&mut self, cluster: &EcoString, binding: &Object, export: &Export) {
        for subject in binding
            .node
            .get("subjects")
            .map_or(&[][..], yaml::Node::items)
        {
            if let Some(name) = subject
                .str_at(&["name"])
                .filter(|name| name.starts_with("system:serviceaccount"))
            {
                self.bound_principals.insert(NameKey::new(cluster, name));
            }

            if let (Some("ServiceAccount"), Some(name)) =
                (subject.str_at(&["kind"]), subject.str_at(&["name"]))
            {
                let namespace = subject
                    .str_at(&["namespace"])
                    .unwrap_or(&binding.identity.namespace);
                let account = ClusterResourceRef::new(
                    cluster,
                    core_object("ServiceAccount", &namespace.into(), name.into()),
                );
                self.bindings
                    .entry(account)
                    .or_default()
                    .push(export.clone());
            }
        }
    }

    /// Returns the RoleBindings and ClusterRoleBindings that name a ServiceAccount.
    pub(crate) fn bindings(&self, account: &ClusterResourceRef) -> &[Export] {
        self.bindings.get(account).map_or(&[], Vec::as_slice)
    }

    /// Whether a binding names a ServiceAccount directly, as a user or through its namespace.
    pub(crate) fn is_bound(&self, account: &ClusterResourceRef) -> bool {
        let (namespace, name) = account.item.namespaced_name();
        let principals = [
            format!("system:serviceaccount:{namespace}:{name}"),
            format!("system:serviceaccounts:{namespace}"),
        ];
        !self.bindings(account).is_empty()
            || principals.into_iter().any(|name| {
                self.bound_principals
                    .contains(&NameKey::new(&account.cluster, name))
            })
    }

    fn add_created(
        &mut self,
        cluster: &EcoString,
        created: Created,
        namespaces: &NamespaceLabels,
        export: Export,
    ) {
        if created.kind.group.is_empty() && created.kind.kind == "Namespace" {
            return self.add(cluster, ResourceRef::Namespace(created.name), export);
        }

        let item = |namespace: &EcoString| ResourceRef::Object {
            group: created.kind.group.into(),
            kind: created.kind.kind.into(),
            namespace: namespace.clone(),
            name: created.name.clone(),
        };
        match &created.namespaces {
            Namespaces::One(namespace) => self.add(cluster, item(namespace), export),
            Namespaces::Selected { selectors, names } => {
                for namespace in namespaces.selected(cluster, selectors, names) {
                    self.add(cluster, item(&namespace), export.clone());
                }
            }
            Namespaces::Matching(_) => {
                let key = NameKey::new(cluster, &created.name);
                let copies = Copies {
                    kind: created.kind.kind,
                    namespaces: created.namespaces.clone(),
                    export,
                };
                self.copies.entry(key).or_default().push(copies);
            }
        }
    }

    pub(crate) fn add(&mut self, cluster: &EcoString, item: ResourceRef, export: Export) {
        if let ResourceRef::Object {
            group,
            kind,
            namespace,
            name,
        } = &item
            && group.is_empty()
            && kind == "Secret"
        {
            let key = NameKey::new(cluster, name);
            self.secrets.entry(key).or_default().push(namespace.clone());
        }

        let resource_ref = ClusterResourceRef::new(cluster, item);
        self.by_resource
            .entry(resource_ref)
            .or_default()
            .push(export);
    }

    /// Returns all producers of a resource.
    pub fn producers(&self, resource_ref: &ClusterResourceRef) -> Vec<&Export> {
        match &resource_ref.item {
            ResourceRef::Crd { group, kind } => self
                .crds(&resource_ref.cluster, group, kind)
                .iter()
                .map(|crd| &crd.export)
                .chain(self.direct(resource_ref))
                .collect(),
            ResourceRef::Object {
                group,
                kind,
                namespace,
                name,
            } if group.is_empty() => {
                let key = NameKey::new(&resource_ref.cluster, name);
                let copies = self.copies.get(&key).into_iter().flatten();
                let copies = copies
                    .filter(|copies| kind == copies.kind && copies.namespaces.includes(namespace))
                    .map(|copies| &copies.export);
                self.direct(resource_ref).iter().chain(copies).collect()
            }
            _ => self.direct(resource_ref).iter().collect(),
        }
    }

    /// Returns the producers of a possibly cluster-scoped object, ignoring a namespace that
    /// only one side sets. Empty for kinds known to be namespaced.
    pub(crate) fn producers_ignoring_namespace(
        &self,
        resource_ref: &ClusterResourceRef,
    ) -> Vec<&Export> {
        let ResourceRef::Object {
            group,
            kind,
            namespace,
            name,
        } = &resource_ref.item
        else {
            return Vec::new();
        };

        if self.scope(&resource_ref.cluster, group, kind) == Some(Scope::Namespaced) {
            return Vec::new();
        }

        self.names(&resource_ref.cluster, group, kind)
            .iter()
            .filter(|(other, known)| known == name && (other.is_empty() || namespace.is_empty()))
            .flat_map(|(other, _)| {
                let item = ResourceRef::Object {
                    group: group.clone(),
                    kind: kind.clone(),
                    namespace: other.clone(),
                    name: name.clone(),
                };
                self.direct(&ClusterResourceRef::new(&resource_ref.cluster, item))
            })
            .collect()
    }

    /// Returns the scope of a built-in kind or of a kind with a rendered CRD.
    pub fn scope(&self, cluster: &str, group: &str, kind: &str) -> Option<Scope> {
        kubeapi::scope(group, kind)
            .or_else(|| self.crds(cluster, group, kind).first().map(|c| c.crd.scope))
    }

    fn direct(&self, resource_ref: &ClusterResourceRef) -> &[Export] {
        self.by_resource
            .get(resource_ref)
            .map_or(&[], Vec::as_slice)
    }

    /// Returns the rendered CRDs that define a kind in a cluster.
    pub fn crds(&self, cluster: &str, group: &str, kind: &str) -> &[CrdExport] {
        let key = KindKey::new(cluster, group, kind);
        self.crds.get(&key).map_or(&[], Vec::as_slice)
    }

    fn keys_of_group(&self, cluster: &str, group: &str) -> std::slice::Iter<'_, KindKey> {
        self.groups
            .get(&NameKey::new(cluster, group))
            .map_or(&[][..], Vec::as_slice)
            .iter()
    }

    /// Returns the kinds of a group that have a rendered CRD in a cluster, sorted.
    pub fn kinds_of_group(&self, cluster: &str, group: &str) -> Vec<&EcoString> {
        let mut kinds: Vec<&EcoString> = self
            .keys_of_group(cluster, group)
            .map(|key| &key.kind)
            .collect();
        kinds.sort();
        kinds
    }

    /// Returns the components that install CRDs of a group in a cluster.
    pub(crate) fn crd_installers(&self, cluster: &str, group: &str) -> Vec<usize> {
        let mut producers: Vec<usize> = self
            .keys_of_group(cluster, group)
            .flat_map(|key| &self.crds[key])
            .map(|crd| crd.export.component)
            .collect();
        producers.sort_unstable();
        producers.dedup();
        producers
    }

    /// Iterates over all resources and their producers, in arbitrary order.
    pub fn iter(&self) -> impl Iterator<Item = (&ClusterResourceRef, &[Export])> {
        self.by_resource
            .iter()
            .map(|(resource_ref, exports)| (resource_ref, exports.as_slice()))
    }

    /// Returns the namespace and name of every rendered object of a kind in a cluster.
    pub fn names(&self, cluster: &str, group: &str, kind: &str) -> &[(EcoString, EcoString)] {
        let key = KindKey::new(cluster, group, kind);
        self.names.get(&key).map_or(&[], Vec::as_slice)
    }

    /// Returns the namespaces created in a cluster, sorted.
    pub fn namespaces(&self, cluster: &str) -> Vec<&EcoString> {
        let all = self.created_namespaces.get_or_init(|| {
            let keys = self.by_resource.keys().cloned();
            keys.filter(|key| matches!(key.item, ResourceRef::Namespace(_)))
                .collect()
        });
        let mut names: Vec<&EcoString> = all
            .iter()
            .filter(|resource_ref| resource_ref.cluster == cluster)
            .filter_map(|resource_ref| match &resource_ref.item {
                ResourceRef::Namespace(name) => Some(name),
                _ => None,
            })
            .collect();
        names.sort();

        names
    }
}
