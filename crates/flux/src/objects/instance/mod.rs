//! The Flux Operator's FluxInstance, which installs Flux and creates the bootstrap source and
//! Kustomization. Based on the operator's public documentation.

pub(crate) mod flux_version;
pub(crate) mod patches;

use ecow::EcoString;
use model::{Identity, Object};
use yaml::{Node, Span};

use crate::objects::spec::flux_object;
use crate::objects::spec::{KUSTOMIZE_GROUP, SOURCE_GROUP, text};

/// A FluxInstance, read from the object or from values for its chart.
#[derive(Clone, Debug)]
pub(crate) struct Instance {
    /// The Flux version to install, possibly a range.
    pub version: Option<EcoString>,
    /// The objects created for `spec.sync`, if it is set.
    pub sync: Option<SyncObjects>,
}

/// The objects that the operator creates for `spec.sync`.
#[derive(Clone, Debug)]
pub(crate) struct SyncObjects {
    /// The source object.
    pub source: Object,
    /// The Kustomization.
    pub kustomization: Object,
    /// Its path as written.
    pub path: EcoString,
    /// The location of unapplied patches that may change these objects.
    pub unapplied_patches: Option<Span>,
}

impl Instance {
    /// Reads a FluxInstance. The namespace is passed separately because a kustomization may set
    /// it.
    pub fn from_object(object: &Object, namespace: &EcoString) -> Option<Instance> {
        let identity = &object.identity;
        if identity.group != "fluxcd.controlplane.io" || identity.kind != "FluxInstance" {
            return None;
        }
        let spec = object.node.get("spec")?;
        Some(Instance::from_spec(spec, namespace))
    }

    /// Reads values for the flux-instance chart, installed in `namespace`.
    pub fn from_values(values: &Node, namespace: &EcoString) -> Option<Instance> {
        let spec = values.get("instance")?;
        spec.get("sync").filter(|sync| sync.is_map())?;
        Some(Instance::from_spec(spec, namespace))
    }

    fn from_spec(spec: &Node, namespace: &EcoString) -> Instance {
        Instance {
            version: flux_version::version(spec),
            sync: sync(spec, namespace),
        }
    }
}

fn sync(spec: &Node, namespace: &EcoString) -> Option<SyncObjects> {
    let sync = spec.get("sync").filter(|sync| sync.is_map())?;
    let kind = text(sync.get("kind"))?;
    let name = text(sync.get("name")).unwrap_or_else(|| namespace.clone());
    let identity = |group: &str, kind: &EcoString| Identity {
        group: group.into(),
        version: "v1".into(),
        kind: kind.clone(),
        namespace: namespace.clone(),
        name: name.clone(),
    };

    let source = identity(SOURCE_GROUP, &kind);
    let kustomization = identity(KUSTOMIZE_GROUP, &"Kustomization".into());
    let mut source = flux_object(source, source_spec(sync, &kind));
    let mut kustomization = flux_object(kustomization, kustomization_spec(sync, &kind, &name));
    let unapplied_patches = patches::apply(spec, &mut [&mut source, &mut kustomization]).err();
    Some(SyncObjects {
        path: text(kustomization.node.path(&["spec", "path"])).unwrap_or_default(),
        source,
        kustomization,
        unapplied_patches,
    })
}

fn source_spec(sync: &Node, kind: &str) -> Node {
    let mut spec = vec![(
        "interval",
        sync.get("interval")
            .cloned()
            .unwrap_or_else(|| Node::string("1m")),
    )];

    let reference = sync.get("ref").cloned();
    match kind {
        "Bucket" => {
            spec.extend(sync.get("url").cloned().map(|url| ("endpoint", url)));
            spec.extend(reference.map(|name| ("bucketName", name)));
        }
        _ => {
            spec.extend(sync.get("url").cloned().map(|url| ("url", url)));
            let field = if kind == "GitRepository" {
                "name"
            } else {
                "tag"
            };
            spec.extend(reference.map(|name| ("ref", Node::map([(field, name)]))));
        }
    }

    if let Some(secret) = sync.get("pullSecret") {
        spec.push(("secretRef", Node::map([("name", secret.clone())])));
    }

    Node::map(spec).at(sync.span)
}

fn kustomization_spec(sync: &Node, kind: &EcoString, name: &EcoString) -> Node {
    let source = Node::map([
        ("kind", Node::string(kind.clone())),
        ("name", Node::string(name.clone())),
    ]);
    let mut spec = vec![
        ("interval", Node::string("10m")),
        ("prune", Node::bool(true)),
        ("sourceRef", source.at(sync.span)),
    ];
    spec.extend(sync.get("path").cloned().map(|path| ("path", path)));
    Node::map(spec).at(sync.span)
}
