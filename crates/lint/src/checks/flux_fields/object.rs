//! A Flux object as its controller receives it.

use link::{Deployed, Linked, apply_policy, is_literal};
use model::{Component, ComponentKey, ComponentKind, Flags};
use yaml::{Node, Span};

use crate::message::{Message, message};
use crate::phrases;

const SOURCE_GROUP: &str = "source.toolkit.fluxcd.io";

/// The checked kinds. No controller of Flux reads the `spec` of an ExternalArtifact.
const KINDS: [(&str, &str); 8] = [
    (SOURCE_GROUP, "GitRepository"),
    (SOURCE_GROUP, "OCIRepository"),
    (SOURCE_GROUP, "HelmRepository"),
    (SOURCE_GROUP, "HelmChart"),
    (SOURCE_GROUP, "Bucket"),
    ("source.extensions.fluxcd.io", "ArtifactGenerator"),
    ("kustomize.toolkit.fluxcd.io", "Kustomization"),
    ("helm.toolkit.fluxcd.io", "HelmRelease"),
];

/// An applied object, or the source that helm-controller creates from a release's `spec.chart`.
///
/// Its methods take paths with dots, such as `spec.ref.tag`.
#[derive(Clone, Copy)]
pub(super) struct FluxObject<'a> {
    pub linked: &'a Linked<'a>,
    /// The manifest that defines it.
    pub manifest: Deployed<'a>,
    pub kind: &'a str,
    pub namespace: &'a str,
    /// The mapping with its `metadata` and `spec`.
    pub node: &'a Node,
}

impl<'a> FluxObject<'a> {
    /// Iterates over the objects that are reconciled.
    pub fn all(linked: &'a Linked<'a>) -> impl Iterator<Item = Self> {
        KINDS
            .into_iter()
            .flat_map(move |(group, kind)| linked.objects_of_kind(group, kind))
            .flat_map(move |manifest| Self::defined_by(linked, manifest))
    }

    /// Returns the reconciled objects that a manifest defines.
    pub fn defined_by(linked: &'a Linked<'a>, manifest: Deployed<'a>) -> Vec<Self> {
        let object = Self::new(linked, manifest);
        let is_checked = KINDS.contains(&(manifest.identity().group.as_str(), object.kind));
        // Another manager may set the fields that a shared manifest lacks.
        if !is_checked || apply_policy(manifest.object).shared {
            return Vec::new();
        }
        if object.is_true("spec.suspend") && !object.is_registry() {
            return Vec::new();
        }

        std::iter::once(object).chain(object.template()).collect()
    }

    fn new(linked: &'a Linked<'a>, manifest: Deployed<'a>) -> Self {
        FluxObject {
            linked,
            manifest,
            kind: &manifest.identity().kind,
            namespace: manifest.namespace(),
            node: &manifest.object.node,
        }
    }

    fn template(&self) -> Option<Self> {
        if self.kind != "HelmRelease" {
            return None;
        }
        Some(FluxObject {
            node: self.get("spec.chart")?,
            kind: self.text_or("spec.chart.kind", "HelmChart")?,
            namespace: self.text_or("spec.chart.spec.sourceRef.namespace", self.namespace)?,
            ..*self
        })
    }

    /// Whether helm-controller creates it.
    pub fn is_template(&self) -> bool {
        self.manifest.identity().kind != self.kind
    }

    /// Whether it is a HelmRepository of type `oci`, which only its HelmCharts read.
    pub fn is_registry(&self) -> bool {
        self.kind == "HelmRepository" && self.text("spec.type") == Some("oci")
    }

    /// Whether it is certainly a HelmRepository with an `index.yaml`.
    pub fn has_index(&self) -> bool {
        self.kind == "HelmRepository" && self.text_or("spec.type", "default") == Some("default")
    }

    /// Returns a field. For the controllers, an empty string is unset.
    pub fn get(&self, path: &str) -> Option<&'a Node> {
        let node = path
            .split('.')
            .try_fold(self.node, |node, key| node.get(key))?;
        let is_unset = node.is_null() || node.as_str() == Some("");
        (node.unknown || !is_unset).then_some(node)
    }

    pub fn has(&self, path: &str) -> bool {
        self.get(path).is_some()
    }

    /// Returns a string that is set and known.
    pub fn text(&self, path: &str) -> Option<&'a str> {
        literal(self.get(path)?)
    }

    /// Returns a string or its default, or `None` if it is unknown.
    pub fn text_or(&self, path: &str, default: &'a str) -> Option<&'a str> {
        self.get(path).map_or(Some(default), literal)
    }

    pub fn is_true(&self, path: &str) -> bool {
        self.get(path).and_then(Node::as_bool) == Some(true)
    }

    pub fn is_zero(&self, path: &str) -> bool {
        self.text(path).and_then(model::duration) == Some(0)
    }

    pub fn items(&self, path: &str) -> &'a [Node] {
        self.get(path).map_or(&[], Node::items)
    }

    /// Returns the location of a field, or else of the object.
    pub fn span(&self, path: &str) -> Span {
        let span = self.get(path).unwrap_or(self.node).span;
        if span.is_none() {
            self.manifest.object.node.span
        } else {
            span
        }
    }

    /// Returns the path of a field in the manifest.
    pub fn full_path(&self, path: &str) -> String {
        let prefix = if self.is_template() {
            "spec.chart."
        } else {
            ""
        };
        format!("{prefix}{path}")
    }

    /// Names the manifest.
    pub fn name(&self) -> Message {
        phrases::object(self.manifest.identity())
    }

    /// Names a field and the manifest.
    pub fn describe(&self, path: &str) -> Message {
        message!("`{}` of {}", self.full_path(path), self.name())
    }

    /// Returns `spec.provider` if it is a cloud.
    pub fn cloud(&self) -> Option<&'a str> {
        self.text("spec.provider")
            .filter(|provider| matches!(*provider, "aws" | "azure" | "gcp"))
    }

    pub fn controller(&self) -> &'static str {
        match self.kind {
            "Kustomization" => "kustomize-controller",
            "HelmRelease" => "helm-controller",
            "ArtifactGenerator" => "source-watcher",
            _ => "source-controller",
        }
    }

    /// Returns the flags of the process that reconciles it.
    pub fn flags(&self) -> &'a Flags {
        let flags = &self.linked.world.flags;
        flags.for_object(self.manifest.cluster(), self.controller(), Some(self.node))
    }

    /// Returns the manifest of the core object whose name is in a field.
    pub fn referent(&self, kind: &str, path: &str) -> Option<Deployed<'a>> {
        let cluster = self.manifest.cluster();
        self.linked
            .find_object(cluster, "", kind, self.namespace, self.text(path)?)
    }

    /// Returns a source in the same namespace.
    pub fn source(&self, kind: &str, name: &str) -> Option<Self> {
        let cluster = self.manifest.cluster();
        let manifest =
            self.linked
                .find_object(cluster, SOURCE_GROUP, kind, self.namespace, name)?;
        (!apply_policy(manifest.object).shared).then(|| Self::new(self.linked, manifest))
    }

    /// Returns the source of a HelmChart.
    pub fn chart_source(&self) -> Option<Self> {
        self.source(
            self.text("spec.sourceRef.kind")?,
            self.text("spec.sourceRef.name")?,
        )
    }

    /// Returns the index of the component that the manifest defines.
    pub fn component_index(&self) -> Option<usize> {
        let identity = self.manifest.identity();
        let kind = match identity.kind.as_str() {
            "Kustomization" => ComponentKind::Kustomization,
            "HelmRelease" => ComponentKind::HelmRelease,
            _ => return None,
        };

        let key = ComponentKey {
            kind,
            namespace: identity.namespace.clone(),
            name: identity.name.clone(),
        };
        self.linked.find(self.manifest.cluster(), &key)
    }

    pub fn component(&self) -> Option<&'a Component> {
        self.linked.component(self.component_index()?)
    }
}

/// Returns a string, unless a part of it is unknown.
pub(super) fn literal(node: &Node) -> Option<&str> {
    node.as_str()
        .filter(|text| !node.unknown && is_literal(text))
}
