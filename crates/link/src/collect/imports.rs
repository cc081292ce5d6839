//! Reads the imports of a component.

use catalog::internal::{Link, Target, pod_needs, pod_references};
use catalog::{SOURCE_GROUP, Usage, named, pods};
use ecow::EcoString;
use kubeapi::Scope;
use model::internal::Summary;
use model::{Component, ComponentKey, Object, Reference, SubstituteSource};
use rustc_hash::{FxHashMap, FxHashSet};
use yaml::{Node, Span, Step};

use crate::collect::links::{self, Links, Mention};
use crate::collect::surroundings::{Question, Record, Surroundings};
use crate::collect::workloads::Workloads;
use crate::types::{
    Cause, ClusterResourceRef, Declared, Import, Phase, ResourceRef, awaited_item, by_identity,
    core_object, field_span, health_item, is_custom, is_late, object_span, resource,
};

/// The references of a component.
#[derive(Default)]
pub(crate) struct Found {
    pub imports: Vec<Import>,
    /// The imports that only the catalog describes, by index.
    pub declared: Vec<(usize, Declared)>,
    pub mentions: Vec<Mention>,
}

/// The references of a build's objects. Their component index is not meaningful.
struct OfObjects {
    found: Found,
    record: Record,
}

/// Collects the imports of a component, starting with those of its Flux object. The summary must
/// have been used with no other catalog.
pub(crate) fn of(
    at: usize,
    component: &Component,
    values: Option<&Node>,
    surroundings: &Surroundings<'_>,
    summary: &Summary,
) -> Found {
    let workloads = Workloads::of(summary, surroundings.catalog());
    let of_objects = summary.large_part_if(
        |known: &OfObjects| surroundings.agree_with(&known.record),
        |_| {
            let mut imports = Imports::new(at, surroundings, &workloads);
            imports.objects(summary);
            imports.found.imports.shrink_to_fit();
            OfObjects {
                found: imports.found,
                record: surroundings.take_record(),
            }
        },
    );
    let mut own = SpecImports {
        component,
        imports: Imports::new(at, surroundings, &workloads),
    };
    own.depends_on();
    own.resource_set();
    own.flux_object();
    own.excuse_incomplete_references();
    own.unrendered_values(values);

    let (mut found, more) = (own.imports.found, &of_objects.found);
    let offset = found.imports.len();
    let declared = more.declared.iter().cloned();
    found
        .declared
        .extend(declared.map(|(index, it)| (offset + index, it)));
    let imports = more.imports.iter().cloned();
    found.imports.extend(imports.map(|it| Import {
        component: at,
        ..it
    }));
    let mentions = more.mentions.iter().cloned();
    found.mentions.extend(mentions.map(|it| Mention {
        component: at,
        ..it
    }));
    found
}

/// A resource without which an object cannot be reconciled.
type Prerequisite = (Cause, ResourceRef, Span);

/// Reads objects. It has no access to their component, so that all it learns is recorded.
struct Imports<'a> {
    at: usize,
    links: Links<'a>,
    workloads: &'a Workloads,
    found: Found,
    /// Indices into the imports, so that objects with the same requirement share one.
    seen: FxHashMap<(Cause, Phase, ResourceRef), usize>,
}

/// Reads the Flux object of a component.
struct SpecImports<'a> {
    component: &'a Component,
    imports: Imports<'a>,
}

impl SpecImports<'_> {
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
        let resource_ref = self.imports.in_target_cluster(awaited_item(group, target));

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
        let is_rendered = self
            .imports
            .confirm(Question::IsProduced(resource_ref.item.clone()));
        let cause = if kubeapi::is_flux(group) || (is_rendered && !dependency.ready) {
            Cause::DependsOn {
                ready_expr: !dependency.ready,
            }
        } else {
            Cause::HealthCheck
        };

        let mut import = self
            .imports
            .import(cause, resource_ref, Phase::Start, target.span);
        import.reference = Some(target.clone());
        self.imports.push(import);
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

    /// Makes the references without a name or a kind optional. The schema requires both, so
    /// validation reports the cause.
    fn excuse_incomplete_references(&mut self) {
        for import in &mut self.imports.found.imports {
            let ResourceRef::Object { kind, name, .. } = &import.place.item else {
                continue;
            };
            if kind.is_empty() || name.is_empty() {
                // The schema of the other references accepts an empty string.
                import.optional |= matches!(import.cause, Cause::Values | Cause::Substitute)
                    || !has_empty_reference(self.component);
            }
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
        let resource_ref = self
            .imports
            .in_target_cluster(ResourceRef::Namespace(namespace));
        let import =
            self.imports
                .import(Cause::TargetNamespace, resource_ref, Phase::Applied, span);
        self.imports.push(import);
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
        if let Some(import) = self.imports.found.imports.last_mut() {
            import.place.cluster = cluster;
        }
    }

    /// Imports a resource that is required to start, from the cluster of the Flux object.
    fn require_to_start(&mut self, cause: Cause, item: ResourceRef, span: Span) {
        let resource_ref = ClusterResourceRef::new(&self.component.home, item);
        let import = self.imports.import(cause, resource_ref, Phase::Start, span);
        self.imports.push(import);
    }

    fn reference(&mut self, cause: Cause, group: &str, reference: &Reference) {
        self.require_to_start(
            cause,
            ResourceRef::referenced(group, reference),
            reference.span,
        );
        if let Some(import) = self.imports.found.imports.last_mut() {
            import.reference = Some(reference.clone());
        }
    }

    fn optional(&mut self, cause: Cause, source: &SubstituteSource) {
        self.reference(cause, "", &source.reference);
        if let Some(import) = self.imports.found.imports.last_mut() {
            import.optional = source.optional;
        }
    }

    fn health_check(&mut self, target: &Reference) {
        let resource_ref = self.imports.in_target_cluster(health_item(target));
        let mut import =
            self.imports
                .import(Cause::HealthCheck, resource_ref, Phase::Ready, target.span);
        import.reference = Some(target.clone());
        self.imports.push(import);
    }

    /// Reads the names in the values of a release whose chart cannot show how it uses them.
    fn unrendered_values(&mut self, values: Option<&Node>) {
        let component = self.component;
        if !component.is_rendered()
            && let Some(object) = &component.object
            && let (Some(values), Some(namespace)) = (values, component.default_namespace())
        {
            for target in self.imports.links.suggested(object, values, namespace) {
                self.imports.mention(None, &target);
            }
        }
    }
}

/// Whether a Flux object sets a `name` or a `kind` outside its Helm values to the empty string.
fn has_empty_reference(component: &Component) -> bool {
    let Some(spec) = component.field(&["spec"]) else {
        return false;
    };

    let mut found = false;
    spec.each_scalar(&mut |path, value| {
        found |= value.as_str() == Some("")
            && matches!(path.last(), Some(Step::Key("name" | "kind")))
            && !matches!(path.first(), Some(Step::Key("values")));
    });
    found
}

impl<'a> Imports<'a> {
    fn new(at: usize, surroundings: &'a Surroundings<'a>, workloads: &'a Workloads) -> Self {
        Imports {
            workloads,
            at,
            links: Links { surroundings },
            found: Found::default(),
            seen: FxHashMap::default(),
        }
    }

    fn confirm(&self, question: Question) -> bool {
        self.links.surroundings.confirm(question)
    }

    fn objects(&mut self, summary: &'a Summary) {
        for (position, object) in summary.applied() {
            let declared = self.links.of(object);
            let prerequisites = self.links.prerequisites(position, object, &declared);
            self.object(position, object, &prerequisites);
            self.object_prerequisites(position, object, prerequisites);
            self.references(position, object, &declared);
        }
    }

    /// Creates an import that no object requires yet.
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

    fn object(&mut self, position: usize, object: &Object, prerequisites: &[Prerequisite]) {
        let identity = &object.identity;
        // An earlier step may install what a later one requires.
        let applied = if is_late(object) || self.confirm(Question::HasSteps) {
            Phase::Ready
        } else {
            Phase::Applied
        };
        let surroundings = self.links.surroundings;
        let scope = surroundings.scope(&identity.group, &identity.kind);

        // The namespace of a cluster-scoped object is ignored. With an unknown scope, only a typo
        // is evident.
        let item = ResourceRef::Namespace(identity.namespace.clone());
        let is_misspelt = || {
            !self.confirm(Question::IsProduced(item.clone()))
                && self.confirm(Question::ResemblesNamespace(identity.namespace.clone()))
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

        if self.confirm(Question::WaitsFor(position)) {
            if surroundings
                .catalog()
                .is_unhealthy_until_reconciled(resource(object))
            {
                for (cause, item, span) in prerequisites.iter().cloned() {
                    self.require(position, cause, Phase::Ready, item, span);
                }
            }
            for (cause, item, span) in self.pod_needs(position, object) {
                self.require(position, cause, Phase::Ready, item, span);
            }
        }
    }

    fn pod_needs(&self, position: usize, object: &Object) -> Vec<Prerequisite> {
        let mut needs = Vec::new();
        let pods = self.workloads.of_object(position);
        for need in pods.flat_map(|it| pod_needs(resource(object), &it.pod)) {
            let cause = match need.is_class() {
                // The class of a statically provisioned volume does not have to exist.
                true if need.kind == "StorageClass"
                    && self.confirm(Question::HasVolumeOf(need.name.clone())) =>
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
        if self.confirm(Question::IsDependedOn(position)) {
            for (cause, item, span) in self.pod_needs(position, object) {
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
            || object.is_test_hook()
        {
            return;
        }

        let pods = self.workloads.of_object(position);
        for found in pods.flat_map(|it| pod_references(resource(object), &it.pod)) {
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
            if !is_credential || self.links.is_produced(&link.target) {
                self.link(position, object, link);
            }
        }

        if is_custom(&identity.group)
            && let Some(spec) = object.node.get("spec")
        {
            let sources = self
                .workloads
                .of_object(position)
                .flat_map(|it| it.pod.sources());
            let known: FxHashSet<_> = declared
                .iter()
                .map(|it| (it.target.span, &it.target.name))
                .chain(sources.map(|it| (it.span, &it.name)))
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
            let index = self.found.imports.len();
            self.found
                .declared
                .extend(declared.clone().map(|it| (index, it)));
            self.push(Import {
                part,
                ..import.clone()
            });
        }
    }

    fn mention(&mut self, object: Option<usize>, target: &Target) {
        if !self.links.is_produced(target) {
            self.found.mentions.push(Mention {
                component: self.at,
                object,
                resource: self.links.resource(target),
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
            if let Some(import) = self.found.imports.get_mut(*known) {
                import.objects.push(position);
            }
            return;
        }
        let resource_ref = self.in_target_cluster(key.2.clone());
        self.seen.insert(key, self.found.imports.len());
        let mut import = self.import(cause, resource_ref, phase, span);
        import.objects.push(position);
        self.push(import);
    }

    /// Qualifies a resource with the component's target cluster.
    fn in_target_cluster(&self, item: ResourceRef) -> ClusterResourceRef {
        ClusterResourceRef::new(self.links.surroundings.cluster(), item)
    }

    fn push(&mut self, import: Import) {
        self.found.imports.push(import);
    }
}
