//! What one rendered entrypoint contains and refers to.

use std::collections::{BTreeMap, BTreeSet};

use config::internal::record::qualified_kind;
use link::{Cause, Linked, Providers, ResourceRef};
use model::Object;

use crate::inventory::CRD;
use crate::item::Id;

/// The kinds that are recorded even before Git refers to them. The graph has a reference to a
/// class only if Flux waits for its user.
const BASIC_KINDS: [&str; 6] = [
    "Namespace",
    "Secret",
    "ConfigMap",
    "PriorityClass.scheduling.k8s.io",
    "RuntimeClass.node.k8s.io",
    "StorageClass.storage.k8s.io",
];

#[derive(Default)]
pub struct Scope<'a> {
    /// The kinds that references name.
    pub kinds: BTreeSet<String>,
    /// The objects that references name.
    pub targets: BTreeSet<Id>,
    /// The namespaces of objects and of the targets of references.
    pub namespaces: BTreeSet<String>,
    /// The custom kinds that Git uses without containing their CRD.
    pub schemas: BTreeSet<String>,
    /// The custom kinds whose CRD Git contains, or an operator in Git installs.
    pub provided: BTreeSet<String>,
    /// The ConfigMaps that a build reads.
    pub inputs: BTreeSet<Id>,
    /// The objects that Flux applies.
    pub objects: BTreeMap<Id, &'a Object>,
}

impl<'a> Scope<'a> {
    pub fn of(linked: &Linked<'a>) -> Self {
        let mut scope = Scope::default();
        scope.kinds.extend(BASIC_KINDS.map(String::from));

        // A component with `kubeConfig` applies its objects to another cluster.
        for component in &linked.world.components {
            if component.home.is_empty() {
                scope.add_namespace(&component.key.namespace);
            }
            if component.cluster.is_empty() {
                for object in component
                    .objects()
                    .iter()
                    .filter(|object| !object.is_skipped())
                {
                    scope.add_object(object);
                }
            }
        }
        scope.schemas.retain(|kind| !scope.provided.contains(kind));

        for import in linked
            .imports
            .iter()
            .filter(|import| import.place.cluster.is_empty())
        {
            match &import.place.item {
                ResourceRef::Namespace(name) => scope.add_namespace(name),
                ResourceRef::Crd { group, kind } => {
                    let is_installed = matches!(
                        linked.providers_of(import),
                        Providers::Made(_) | Providers::Runtime(_)
                    );
                    if import.cause == Cause::CustomResource && is_installed {
                        scope.provided.insert(qualified_kind(group, kind));
                    }
                }
                ResourceRef::Object {
                    group,
                    kind,
                    namespace,
                    name,
                } => {
                    let target = Id::new(&qualified_kind(group, kind), namespace, name);
                    scope.kinds.insert(target.kind.clone());
                    scope.targets.insert(target);
                    scope.add_namespace(namespace);
                    if kind == "ConfigMap"
                        && matches!(import.cause, Cause::Substitute | Cause::Values)
                    {
                        scope.inputs.insert(Id::new(kind, namespace, name));
                    }
                }
            }
        }

        scope
    }

    fn add_object(&mut self, object: &'a Object) {
        let identity = &object.identity;
        let kind = qualified_kind(&identity.group, &identity.kind);

        // `targetNamespace` also sets a namespace on some cluster-scoped objects.
        let is_global =
            kubeapi::scope(&identity.group, &identity.kind) == Some(kubeapi::Scope::Cluster);
        let namespace = if is_global { "" } else { &identity.namespace };
        self.objects
            .insert(Id::new(&kind, namespace, &identity.name), object);
        self.add_namespace(if kind == "Namespace" {
            &identity.name
        } else {
            namespace
        });

        if kind == CRD {
            let field = |path: &[&str]| object.node.str_at(path).unwrap_or_default();
            self.provided.insert(qualified_kind(
                field(&["spec", "group"]),
                field(&["spec", "names", "kind"]),
            ));
        } else if !kubeapi::is_builtin(&identity.group) && !kubeapi::is_flux(&identity.group) {
            self.schemas.insert(kind);
        }
    }

    /// Adds a valid name only, because it comes from the repository and becomes part of a URL.
    pub fn add_namespace(&mut self, name: &str) {
        let is_valid = (1..=63).contains(&name.len())
            && name
                .bytes()
                .all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'));
        if is_valid && !yaml::unknown::contains_part(name) {
            self.namespaces.insert(name.into());
        }
    }
}
