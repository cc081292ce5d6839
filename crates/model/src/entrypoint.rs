//! Rendered entrypoints and repositories.

use std::collections::BTreeMap;
use std::sync::Arc;

use ecow::EcoString;
use yaml::{SourceMap, Span};

use crate::{Component, ComponentId, Identity, Object, ObjectId, Reference, Versions};

/// A source object's key: kind, namespace, name.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct SourceKey {
    /// `GitRepository`, `OCIRepository`, `Bucket`, `HelmRepository`,
    /// `HelmChart` or `ExternalArtifact`.
    pub kind: EcoString,
    /// Namespace.
    pub namespace: EcoString,
    /// Name.
    pub name: EcoString,
}

impl From<&Reference> for SourceKey {
    fn from(reference: &Reference) -> Self {
        SourceKey {
            kind: reference.kind.clone(),
            namespace: reference.namespace.clone(),
            name: reference.name.clone(),
        }
    }
}

/// Prints as `Kind/namespace/name`.
impl std::fmt::Display for SourceKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}/{}/{}", self.kind, self.namespace, self.name)
    }
}

/// The origin of a source's content.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Artifact {
    /// This repository.
    Repository,
    /// Paths of this repository, copied by an ArtifactGenerator.
    Generated,
    /// Another tree, from a source provider or an override.
    Mirror,
    /// Unavailable in this run, for this reason.
    Unavailable(EcoString),
    /// Known not to exist at the source's address, with the evidence.
    Absent(EcoString),
}

/// An assumption that the result depends on.
#[derive(Clone, Debug)]
pub struct Assumption {
    /// A description of the assumption.
    pub message: EcoString,
    /// The location that causes it.
    pub span: Span,
}

/// The components and sources that one entrypoint deploys.
#[derive(Clone, Debug, Default)]
pub struct RenderedEntrypoint {
    /// The entrypoint's directory; empty for the repository's root.
    pub entrypoint: EcoString,
    /// All components, the main root first, in a stable order.
    pub components: Vec<Component>,
    /// Each source with its content, and the identity and span of the object that defines it.
    pub sources: Vec<(SourceKey, Artifact, Option<Identity>, Span)>,
    /// The assumptions of the rendering.
    pub assumptions: Vec<Assumption>,
    /// Objects that the bootstrap installs and no component renders (Flux's
    /// own namespace, the root source and Kustomization).
    pub given: Vec<Identity>,
    /// The Flux version to check against, as `major.minor` or longer.
    pub flux_version: EcoString,
    /// Whether an undefined variable fails a component.
    pub strict_substitution: bool,
    /// The flags and feature gates of the Flux controllers.
    pub flags: crate::ControllerFlags,
    /// Keys and entries that the builds accept and then ignore.
    pub ignored_inputs: Vec<crate::IgnoredInput>,
    /// The JSON patches of this repository that the builds applied.
    pub json_patches: Vec<crate::JsonPatch>,
    /// The Go modules at the roots of the Git sources in the entrypoint's own cluster.
    pub go_modules: BTreeMap<SourceKey, crate::GoModule>,
    /// Manifests that no entrypoint reaches and that are nearest to this one. Empty if only
    /// some entrypoints are rendered.
    pub unreached: Vec<Unreached>,
    /// The releases in the repository's helmfiles.
    pub helmfiles: Vec<HelmfileRelease>,
    /// The releases of Kubernetes and Flux that objects are validated against.
    pub versions: Versions,
    /// The community JSON Schemas of kinds without another schema, by their path in the catalog.
    pub community_schemas: BTreeMap<String, Arc<str>>,
    /// The contracts of the components.
    pub contracts: Vec<(ComponentId, crate::AttachedContract)>,
    /// The variables of the components that run substitution.
    pub variables: BTreeMap<ComponentId, Arc<crate::VariableScope>>,
    /// The results of `images.verify`, by image as written in the manifests.
    pub images: BTreeMap<EcoString, crate::ImageStatus>,
    /// Whether this is a set of plain manifests in one synthetic component, without a graph.
    pub standalone: bool,
    /// The resources that scripts and unapplied files define, strongest evidence first.
    pub bootstrap_facts: Vec<crate::BootstrapFact>,
    /// Whether the entrypoint has no bootstrap manifest, so that its root is a guess.
    pub guessed: bool,
}

/// A release that a helmfile installs outside Flux, usually during the bootstrap.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HelmfileRelease {
    /// Namespace.
    pub namespace: EcoString,
    /// Name.
    pub name: EcoString,
    /// The location of the entry.
    pub span: Span,
}

/// Manifests that no entrypoint reaches.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unreached {
    /// The directory that contains them; empty for the repository's root.
    pub directory: EcoString,
    /// Whether nothing in or below the directory is reached. If false, the files are directly
    /// in it, next to files that are reached.
    pub whole: bool,
    /// The files, by path.
    pub files: Vec<UnreachedFile>,
}

/// A file that no entrypoint reaches.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnreachedFile {
    /// Its path in the repository.
    pub path: EcoString,
    /// The kinds of its objects; empty for a kustomization file.
    pub kinds: Vec<EcoString>,
    /// Its first object.
    pub span: Span,
}

/// A repository with all its entrypoints.
#[derive(Clone, Debug)]
pub struct Repository {
    /// The source files that spans refer to.
    pub texts: Arc<SourceMap>,
    /// The rendered entrypoints.
    pub worlds: Vec<RenderedEntrypoint>,
}

impl RenderedEntrypoint {
    /// Iterates over the components with their IDs.
    pub fn iter(&self) -> impl Iterator<Item = (ComponentId, &Component)> {
        (0..).map(ComponentId::new).zip(&self.components)
    }

    /// Looks up a component.
    pub fn component(&self, id: ComponentId) -> Option<&Component> {
        self.components.get(id.index())
    }

    /// Looks up a rendered object.
    pub fn object(&self, id: ObjectId) -> Option<&Object> {
        let objects = self.component(id.component())?.objects();
        objects.get(id.index()).map(AsRef::as_ref)
    }
}
