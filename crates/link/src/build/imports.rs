//! Reads the imports of a component.

use catalog::internal::{Link, Target, pod_references};
use catalog::{SOURCE_GROUP, Usage, named, pods};
use ecow::EcoString;
use kubeapi::Scope;
use model::{Component, ComponentKey, Object, Reference, SubstituteSource};
use rustc_hash::{FxHashMap, FxHashSet};
use yaml::Span;

use crate::build::exports::Exports;
use crate::build::links::{self, Links, Mention};
use crate::types::{
    Cause, ClusterResourceRef, Declared, Import, Phase, ResourceRef, apply_policy, by_identity,
    core_object, field_span, health_item, is_custom, is_late, is_typo, object_id, object_span,
    resource, waits_for,
};

/// The references of a component.
#[derive(Default)]
pub(crate) struct Found {
    pub imports: Vec<Import>,
    /// The imports that only the catalog describes, by index.
    pub declared: Vec<(usize, Declared)>,
    pub mentions: Vec<Mention>,
}

/// Collects the imports of a component, starting with those of its Flux object.
pub(crate) fn of(at: usize, links: Links<'_>) -> Found {
    let component = links.component;
    let mut imports = Imports {
        at,
        component,
        exports: links.exports,
        links,
        list: Vec::new(),
        declared: Vec::new(),
        mentions: Vec::new(),
        seen: FxHashMap::default(),
    };
    imports.depends_on();
    imports.resource_set();
    imports.flux_object();
    imports.unrendered_values();
    for (position, object) in by_identity(component) {
        if apply_policy(object).applied {
            let declared = links.of(object);
            let prerequisites = links.prerequisites((object_id(at, position), object), &declared);
            imports.object(position, object, &prerequisites);
            imports.object_prerequisites(position, object, prerequisites);
            imports.references(position, object, &declared);
        }
    }
    Found {
        imports: imports.list,
        declared: imports.declared,
        mentions: imports.mentions,
    }
}

/// A resource without which an object cannot be reconciled.
type Prerequisite = (Cause, ResourceRef, Span);

struct Imports<'a> {
    at: usize,
    component: &'a Component,
    exports: &'a Exports,
    links: Links<'a>,
    list: Vec<Import>,
    declared: Vec<(usize, Declared)>,
    mentions: Vec<Mention>,
    /// Indices into `list`, so that objects with the same requirement share one import.
    seen: FxHashMap<(Cause, Phase, ResourceRef), usize>,
}

impl Imports<'_> {
    fn depends_on(&mut self) {
        for dependency in self.component.spec.depends_on() {
            let key = ComponentKey {
                kind: self.component.key.kind,
                namespace: dependency.namespace.clone(),
                name: dependency.name.clone(),
            };
            let cause = Cause::DependsOn {
                ready_expr: dependency.ready_expr,
            };
            self.require_to_start(cause, ResourceRef::component(&key), dependency.span);
        }
    }

    /// Imports the dependencies of a ResourceSet and the originals of the objects that it copies.
    fn resource_set(&mut self) {
        let Some(spec) = self.component.resource_set() else {
            return;
        };
        for dependency in &spec.dependencies {
            self.object_dependency(dependency);
        }
        for (_, object) in by_identity(self.component) {
            if let Some(original) = object.copied_from() {
                self.reference(Cause::Values, "", &original);
            }
        }
    }

    fn object_dependency(&mut self, dependency: &model::ObjectDependency) {
        let target = &dependency.reference;
        let (group, _) =
            kubeapi::split_api_version(target.api_version.as_deref().unwrap_or_default());
        let resource_ref = self.in_target_cluster(health_item(group, target));
        // The bootstrap installs Flux and its CRDs.
        if target.kind == "FluxInstance"
            || resource_ref
                .item
                .defined_group()
                .is_some_and(kubeapi::is_flux)
        {
            return;
        }
        // A controller may create an object that has no manifest, as with a health check.
        let is_rendered = !self.exports.producers(&resource_ref).is_empty();
        let cause = match kubeapi::is_flux(group) || (is_rendered && !dependency.ready) {
            true => Cause::DependsOn {
                ready_expr: !dependency.ready,
            },
            false => Cause::HealthCheck,
        };
        let mut import = self.import(cause, resource_ref, Phase::Start, target.span);
        import.reference = Some(target.clone());
        self.push(import);
    }

    fn flux_object(&mut self) {
        if let Some(source) = self.component.spec.source() {
            self.reference(Cause::Source, SOURCE_GROUP, source);
        }
        if let Some(config) = self.component.spec.kube_config() {
            self.reference(Cause::KubeConfig, "", config);
        }
        for source in self.component.variable_sources() {
            self.optional(Cause::Substitute, source);
        }
        for source in self.component.value_sources() {
            self.optional(Cause::Values, source);
        }
        if let Some(secret) = self.component.decryption_secret() {
            self.reference(Cause::Decryption, "", secret);
        }
        if let Some(account) = self.component.service_account() {
            self.account(account);
        }
        for target in self.component.health_checks() {
            self.health_check(target);
        }
        if self.component.key.kind.installs_chart() {
            self.release_namespaces();
            self.chart_key();
        }
    }

    /// Imports the target and storage namespaces of a release.
    fn release_namespaces(&mut self) {
        if let Some(namespace) = self.component.target_namespace()
            && !self.component.creates_namespace()
        {
            let span = field_span(self.component, &["spec", "targetNamespace"]);
            self.release_namespace(namespace.clone(), span);
        }
        let storage = self
            .component
            .field(&["spec"])
            .and_then(|spec| named(spec, "storageNamespace"));
        if let Some((namespace, span)) = storage
            && self.component.target_namespace() != Some(&namespace)
            && self.component.key.namespace != namespace
        {
            self.release_namespace(namespace, span);
        }
    }

    fn release_namespace(&mut self, namespace: EcoString, span: Span) {
        let resource_ref = self.in_target_cluster(ResourceRef::Namespace(namespace));
        let import = self.import(Cause::TargetNamespace, resource_ref, Phase::Applied, span);
        self.push(import);
    }

    /// Imports the Secret that verifies the chart's signature, from the source's namespace.
    fn chart_key(&mut self) {
        let (Some(object), Some(source)) = (&self.component.object, self.component.spec.source())
        else {
            return;
        };
        let path = ["spec", "chart", "spec", "verify", "secretRef"];
        let reference = object.node.path(&path);
        if let Some((name, span)) = reference.and_then(|reference| named(reference, "name")) {
            let item = core_object("Secret", &source.namespace, name);
            self.require_to_start(Cause::Credentials, item, span);
        }
    }

    /// Imports the impersonated ServiceAccount from the target cluster.
    fn account(&mut self, account: &Reference) {
        self.reference(Cause::ServiceAccount, "", account);
        let cluster = self.component.cluster.clone();
        if let Some(import) = self.list.last_mut() {
            import.place.cluster = cluster;
        }
    }

    /// Creates an import of the Flux object.
    fn import(
        &self,
        cause: Cause,
        resource_ref: ClusterResourceRef,
        phase: Phase,
        span: Span,
    ) -> Import {
        Import {
            component: self.at,
            cause,
            place: resource_ref,
            phase,
            optional: false,
            span,
            objects: Vec::new(),
            acting: None,
            reference: None,
            part: None,
        }
    }

    /// Imports a resource that is required to start, from the cluster of the Flux object.
    fn require_to_start(&mut self, cause: Cause, item: ResourceRef, span: Span) {
        let resource_ref = ClusterResourceRef::new(&self.component.home, item);
        let import = self.import(cause, resource_ref, Phase::Start, span);
        self.push(import);
    }

    fn reference(&mut self, cause: Cause, group: &str, reference: &Reference) {
        self.require_to_start(
            cause,
            ResourceRef::referenced(group, reference),
            reference.span,
        );
        if let Some(import) = self.list.last_mut() {
            import.reference = Some(reference.clone());
        }
    }

    fn optional(&mut self, cause: Cause, source: &SubstituteSource) {
        self.reference(cause, "", &source.reference);
        if let Some(import) = self.list.last_mut() {
            import.optional = source.optional;
        }
    }

    fn health_check(&mut self, target: &Reference) {
        let group = target
            .api_version
            .as_deref()
            .map_or("", |version| kubeapi::split_api_version(version).0);
        let resource_ref = self.in_target_cluster(health_item(group, target));
        let mut import = self.import(Cause::HealthCheck, resource_ref, Phase::Ready, target.span);
        import.reference = Some(target.clone());
        self.push(import);
    }

    fn object(&mut self, position: usize, object: &Object, prerequisites: &[Prerequisite]) {
        let identity = &object.identity;
        // An earlier step may install what a later one requires.
        let has_steps = self
            .component
            .resource_set()
            .is_some_and(|spec| spec.has_steps);
        let applied = match is_late(object) || has_steps {
            true => Phase::Ready,
            false => Phase::Applied,
        };
        let scope = self
            .exports
            .scope(&self.component.cluster, &identity.group, &identity.kind);
        // The namespace of a cluster-scoped object is ignored. With an unknown scope, only a typo
        // is evident.
        let item = ResourceRef::Namespace(identity.namespace.clone());
        let is_misspelt = || {
            let created = || self.exports.namespaces(&self.component.cluster);
            (self
                .exports
                .producers(&self.in_target_cluster(item.clone())))
            .is_empty()
                && created()
                    .iter()
                    .any(|name| is_typo(name, &identity.namespace))
        };
        if !identity.namespace.is_empty()
            && scope.map_or_else(is_misspelt, |it| it == Scope::Namespaced)
        {
            let span = object_span(object, &["metadata", "namespace"]);
            self.require(position, Cause::Namespace, applied, item, span);
        }
        // No CRD can define a group without a dot; validation reports it.
        if is_custom(&identity.group) && identity.group.contains('.') {
            let item = ResourceRef::Crd {
                group: identity.group.clone(),
                kind: identity.kind.clone(),
            };
            let span = object_span(object, &["kind"]);
            self.require(position, Cause::CustomResource, applied, item, span);
        }
        if let ("", "Pod", Some(spec)) = (
            identity.group.as_str(),
            identity.kind.as_str(),
            object.node.get("spec"),
        ) {
            for need in pods::admission_classes(spec) {
                let item = ResourceRef::from_pod(&need, &identity.namespace);
                self.require(position, Cause::Class, Phase::Applied, item, need.span);
            }
            let name = pods::service_account(spec);
            if let Some((name, span)) = name.filter(|(name, _)| name != "default") {
                let item = core_object("ServiceAccount", &identity.namespace, name);
                self.require(position, Cause::PodAccount, Phase::Applied, item, span);
            }
        }
        if waits_for(self.component, object) {
            if (self.exports.catalog).is_unhealthy_until_reconciled(resource(object)) {
                for (cause, item, span) in prerequisites.iter().cloned() {
                    self.require(position, cause, Phase::Ready, item, span);
                }
            }
            for (cause, item, span) in self.pod_needs(object) {
                self.require(position, cause, Phase::Ready, item, span);
            }
        }
    }

    fn pod_needs(&self, object: &Object) -> Vec<Prerequisite> {
        let mut needs = Vec::new();
        for need in pods::needs(resource(object)) {
            let cause = match need.is_class() {
                // The class of a statically provisioned volume does not have to exist.
                true if need.kind == "StorageClass"
                    && self
                        .exports
                        .has_volume_of(&self.component.cluster, &need.name) =>
                {
                    continue;
                }
                true => Cause::Class,
                false => Cause::Pod,
            };
            needs.push((
                cause,
                ResourceRef::from_pod(&need, &object.identity.namespace),
                need.span,
            ));
        }
        needs
    }

    /// Imports the resources that the object's controller requires to reconcile it.
    fn object_prerequisites(&mut self, position: usize, object: &Object, all: Vec<Prerequisite>) {
        for (cause, item, span) in all {
            self.acting(position, cause, item, span);
        }
        let exports = self.exports;
        if exports.runs_controller(self.at, position) || exports.is_checked(self.at, position) {
            for (cause, item, span) in self.pod_needs(object) {
                self.acting(position, cause, item, span);
            }
        }
    }

    /// Imports each run-time reference separately, so that it can be reported at its own line.
    fn references(&mut self, position: usize, object: &Object, declared: &[Link<'_>]) {
        let identity = &object.identity;
        // FL-G013 reports objects without a namespace.
        if identity.namespace.is_empty()
            && !self
                .links
                .is_cluster_scoped(&identity.group, &identity.kind)
            || object.hook().is_some_and(|hook| hook.starts_with("test"))
        {
            return;
        }
        for found in pod_references(resource(object)) {
            // Charts often declare volumes for disabled features.
            if found.usage == Usage::UnmountedVolume && object.template.is_some() {
                continue;
            }
            let target = self.in_target_cluster(ResourceRef::Object {
                group: found.group,
                kind: found.kind,
                namespace: found.namespace,
                name: found.name,
            });
            let mut import = self.import(
                Cause::Reference(found.usage),
                target,
                Phase::Ready,
                found.span,
            );
            import.objects.push(position);
            import.part = found.part;
            self.push(import);
        }
        for link in declared {
            // FL-R014 reports the missing credentials of a source.
            let is_credential =
                identity.group == SOURCE_GROUP && links::cause(link) == Cause::Credentials;
            if !is_credential
                || !self
                    .exports
                    .producers(&self.links.resource(&link.target))
                    .is_empty()
            {
                self.link(position, object, link);
            }
        }
        if is_custom(&identity.group)
            && let Some(spec) = object.node.get("spec")
        {
            let known: FxHashSet<_> = declared
                .iter()
                .map(|it| (it.target.span, &it.target.name))
                .collect();
            for target in self.links.suggested(object, spec, &identity.namespace) {
                if !known.contains(&(target.span, &target.name)) {
                    self.mention(Some(position), &target);
                }
            }
        }
    }

    /// Imports a reference from the catalog, once for each of its parts.
    fn link(&mut self, position: usize, object: &Object, link: &Link<'_>) {
        let target = &link.target;
        if self.links.is_mention(object, link) {
            return self.mention(Some(position), target);
        }
        let cause = Cause::Reference(link.usage.unwrap_or(Usage::Parent));
        let mut import = self.import(
            cause,
            self.links.resource(target),
            Phase::Ready,
            target.span,
        );
        import.objects.push(position);
        let declared = link.usage.is_none().then(|| self.links.describe(link));
        import.reference = declared.as_ref().map(|_| Reference {
            api_version: None,
            kind: target.kind.clone(),
            namespace: target.namespace.clone().unwrap_or_default(),
            name: target.name.clone(),
            span: target.span,
        });
        let parts = link.parts.iter().cloned().map(Some);
        for part in parts.chain(link.parts.is_empty().then_some(None)) {
            (self.declared).extend(declared.clone().map(|it| (self.list.len(), it)));
            self.push(Import {
                part,
                ..import.clone()
            });
        }
    }

    /// Reads the names in the values of a release whose chart cannot show how it uses them.
    fn unrendered_values(&mut self) {
        let component = self.component;
        if let (Some(object), Some(values), Some(namespace)) = (
            component
                .object
                .as_ref()
                .filter(|_| !component.is_rendered()),
            self.links.values,
            component.default_namespace(),
        ) {
            for target in self.links.suggested(object, values, namespace) {
                self.mention(None, &target);
            }
        }
    }

    fn mention(&mut self, object: Option<usize>, target: &Target) {
        let resource = self.links.resource(target);
        if self.exports.producers(&resource).is_empty() {
            self.mentions.push(Mention {
                component: self.at,
                object,
                resource,
                span: target.span,
            });
        }
    }

    fn acting(&mut self, position: usize, cause: Cause, item: ResourceRef, span: Span) {
        let resource_ref = self.in_target_cluster(item);
        let mut import = self.import(cause, resource_ref, Phase::Applied, span);
        import.objects.push(position);
        import.acting = Some(position);
        self.push(import);
    }

    fn require(
        &mut self,
        position: usize,
        cause: Cause,
        phase: Phase,
        item: ResourceRef,
        span: Span,
    ) {
        let key = (cause, phase, item);
        if let Some(known) = self.seen.get(&key) {
            if let Some(import) = self.list.get_mut(*known) {
                import.objects.push(position);
            }
            return;
        }
        let resource_ref = self.in_target_cluster(key.2.clone());
        self.seen.insert(key, self.list.len());
        let mut import = self.import(cause, resource_ref, phase, span);
        import.objects.push(position);
        self.push(import);
    }

    /// Qualifies a resource with the component's target cluster.
    fn in_target_cluster(&self, item: ResourceRef) -> ClusterResourceRef {
        ClusterResourceRef::new(&self.component.cluster, item)
    }

    fn push(&mut self, import: Import) {
        self.list.push(import);
    }
}
