//! The little that is kept of an object. Everything else is dropped as soon as it is read.

use std::collections::{BTreeMap, BTreeSet};

use config::internal::record::{Root, qualified_kind};
use serde_json::Value;

use crate::inventory::{HELM_RELEASE, KUSTOMIZATION, RESOURCE_SET, ROOT_KINDS};
use crate::sanitize;

/// The types of Secrets that come and go, and that no manifest refers to.
pub const TRANSIENT_SECRETS: [&str; 2] = ["helm.sh/release.v1", "bootstrap.kubernetes.io/token"];

/// The kinds that apply objects, each with the prefix of its labels and its field manager.
const APPLIERS: [(&str, &str, &str); 3] = [
    (HELM_RELEASE, "helm.toolkit.fluxcd.io", "helm-controller"),
    (
        KUSTOMIZATION,
        "kustomize.toolkit.fluxcd.io",
        "kustomize-controller",
    ),
    (
        RESOURCE_SET,
        "resourceset.fluxcd.controlplane.io",
        "flux-operator",
    ),
];

const DEFAULT_CLASS: [&str; 2] = [
    "storageclass.kubernetes.io/is-default-class",
    "ingressclass.kubernetes.io/is-default-class",
];

/// The qualified kind, namespace and name of an object.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Id {
    pub kind: String,
    pub namespace: String,
    pub name: String,
}

impl Id {
    pub fn new(kind: &str, namespace: &str, name: &str) -> Self {
        Id {
            kind: kind.into(),
            namespace: namespace.into(),
            name: name.into(),
        }
    }
}

#[derive(Default)]
pub struct Item {
    pub namespace: String,
    pub name: String,
    /// The keys of a Secret or ConfigMap.
    pub keys: Option<Vec<String>>,
    /// The values of a ConfigMap, if they were requested.
    pub values: BTreeMap<String, String>,
    pub is_default: bool,
    /// The `ownerReferences`, each in the namespace of this object.
    pub owners: Vec<Id>,
    /// The Flux objects that the labels name.
    pub appliers: Vec<Applier>,
    /// Whether Helm deletes the object when its release no longer has it.
    pub is_pruned_by_helm: bool,
    /// The IDs in a Kustomization's `status.inventory`.
    pub applied: Option<BTreeSet<String>>,
    /// The manifest of a Kustomization or source.
    pub root: Option<Box<Root>>,
    /// The operating system and architecture of a Node.
    pub platform: Option<String>,
    /// The version of the Flux installation that the object belongs to.
    pub flux_version: Option<String>,
}

/// A Flux object that may have applied another.
pub struct Applier {
    pub id: Id,
    /// Whether its controller has written the object. kubectl hides that by default.
    pub has_written: Option<bool>,
}

impl Item {
    pub fn new(kind: &str, object: &Value, with_values: bool) -> Self {
        let metadata = &object["metadata"];
        let labels = &metadata["labels"];
        let annotations = &metadata["annotations"];
        let namespace = text(&metadata["namespace"]);
        let owners = array(&metadata["ownerReferences"]).iter();

        let mut item = Item {
            namespace: namespace.into(),
            name: text(&metadata["name"]).into(),
            is_default: DEFAULT_CLASS.iter().any(|key| annotations[key] == "true"),
            owners: owners
                .map(|owner| Id::new(&kind_of(owner), namespace, text(&owner["name"])))
                .collect(),
            appliers: appliers(metadata),
            is_pruned_by_helm: annotations["meta.helm.sh/release-name"].is_string()
                && annotations["helm.sh/resource-policy"] != "keep",
            ..Item::default()
        };

        // The Flux Operator labels the installation and its sync, instead of setting an owner.
        if let Some(name) = labels["fluxcd.controlplane.io/name"].as_str() {
            item.owners.push(Id::new(
                "FluxInstance.fluxcd.controlplane.io",
                namespace,
                name,
            ));
        }

        if matches!(kind, "Secret" | "ConfigMap") {
            let maps = ["data", "binaryData", "stringData"].map(|field| object[field].as_object());
            item.keys = Some(
                maps.into_iter()
                    .flatten()
                    .flat_map(|map| map.keys().cloned())
                    .collect(),
            );
        }
        if kind == "ConfigMap" && with_values {
            item.values = sanitize::values(&object["data"]);
        }

        if ROOT_KINDS.contains(&kind) {
            item.root = sanitize::root(object, with_values).map(Box::new);
            let entries = object["status"]["inventory"]["entries"].as_array();
            item.applied = entries.map(|all| all.iter().map(|it| text(&it["id"]).into()).collect());
        }

        if let Some(system) = labels["kubernetes.io/os"].as_str()
            && let Some(architecture) = labels["kubernetes.io/arch"].as_str()
        {
            item.platform = Some(format!("{system}/{architecture}"));
        }
        if labels["app.kubernetes.io/part-of"] == "flux" {
            item.flux_version = labels["app.kubernetes.io/version"].as_str().map(Into::into);
        }

        item
    }

    pub fn id(&self, kind: &str) -> Id {
        Id::new(kind, &self.namespace, &self.name)
    }

    /// Returns the source of a Kustomization.
    pub fn source(&self) -> Option<Id> {
        let reference = |field: &str| self.field(&["spec", "sourceRef", field]);
        let kind = qualified_kind("source.toolkit.fluxcd.io", reference("kind")?);
        let namespace = reference("namespace").unwrap_or(&self.namespace);
        Some(Id::new(&kind, namespace, reference("name")?))
    }

    /// Returns a string in the manifest of a Kustomization or source.
    pub fn field(&self, path: &[&str]) -> Option<&str> {
        self.root.as_ref()?.manifest.str_at(path)
    }
}

fn appliers(metadata: &Value) -> Vec<Applier> {
    let mut found = Vec::new();
    for (kind, prefix, manager) in APPLIERS {
        let label = |key: &str| metadata["labels"][format!("{prefix}/{key}")].as_str();
        if let (Some(namespace), Some(name)) = (label("namespace"), label("name")) {
            let writes = metadata["managedFields"].as_array();
            found.push(Applier {
                id: Id::new(kind, namespace, name),
                has_written: writes.map(|all| all.iter().any(|it| it["manager"] == manager)),
            });
        }
    }
    found
}

/// Returns the qualified kind of an object or reference.
pub fn kind_of(object: &Value) -> String {
    let (group, _) = kubeapi::split_api_version(text(&object["apiVersion"]));
    qualified_kind(group, text(&object["kind"]))
}

/// Returns a string, or the empty one for any other value.
pub fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// Returns the items of an array, or none for any other value.
pub fn array(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}
