//! Entrypoints: the directories that root Kustomizations apply. They are configured or
//! discovered.

mod add_ons;
pub(crate) mod artifact_root;
mod by_hand;
mod candidates;
pub(crate) mod discovery;
mod file_graph;
mod instances;
mod moved;
mod namespace;
pub(crate) mod overlays;
mod own_repository;
pub(crate) mod owners;
mod patched;
mod provisioned;
mod reading;
pub(crate) mod recorded;
pub(crate) mod roots;
pub(crate) mod scan;
mod siblings;
mod sourceignore;
pub(crate) mod survey;
mod variables;

use std::sync::Arc;

use ecow::{EcoString, eco_format};
use model::{ComponentKey, Object, SourceKey};
use yaml::Node;

use crate::objects::source::definition::SourceDefinition;
use crate::objects::spec::{KUSTOMIZE_GROUP, flux_object, text};
use crate::repository::provisioning::imports::Import;

/// The root directory of a cluster, with its bootstrap.
#[derive(Clone, Debug)]
pub(crate) struct Entrypoint {
    /// The directory; empty for the repository's root.
    pub path: EcoString,
    /// The objects that apply the directory.
    pub bootstrap: Bootstrap,
}

impl Entrypoint {
    /// Returns the entrypoint that `flux bootstrap --path` creates.
    pub fn implied(path: EcoString) -> Self {
        let bootstrap = implied(&path);
        Entrypoint { path, bootstrap }
    }

    /// Iterates over the directories that the roots apply.
    pub fn directories(&self) -> impl Iterator<Item = EcoString> {
        let others = self.bootstrap.other_roots.iter();
        std::iter::once(self.path.clone())
            .chain(others.filter_map(|root| vfs::normalize(&root.path).ok()))
    }

    /// Whether nothing in the repository defines the root.
    pub fn is_implied(&self) -> bool {
        self.bootstrap.origin == BootstrapOrigin::Implied
    }

    /// Whether a bootstrap manifest in the repository is the root Kustomization, or configures it.
    pub fn has_manifest(&self) -> bool {
        !matches!(
            self.bootstrap.origin,
            BootstrapOrigin::Implied | BootstrapOrigin::Provisioned | BootstrapOrigin::ByHand
        )
    }

    /// Whether the root's whole `spec` is known, even if the rest of its cluster is not.
    pub fn has_known_root(&self) -> bool {
        self.has_manifest() || self.bootstrap.origin == BootstrapOrigin::ByHand
    }

    /// Returns the path relative to the root source's artifact.
    pub fn path_in_source(&self) -> &str {
        let directory = self.bootstrap.source.directory.as_str();
        let rest = self.path.strip_prefix(directory);
        rest.map_or(self.path.as_str(), |rest| rest.trim_start_matches('/'))
    }
}

/// The root Kustomization and its source.
#[derive(Clone, Debug)]
pub(crate) struct Bootstrap {
    /// The origin of this information.
    pub origin: BootstrapOrigin,
    /// The root Kustomization.
    pub kustomization: Arc<Object>,
    /// Its source.
    pub source: RootSource,
    /// The installed Flux version, if specified.
    pub version: Option<EcoString>,
    /// The location of unapplied patches that may change the bootstrap objects.
    pub unapplied_patches: Option<yaml::Span>,
    /// `file:line` of the definition of a provisioned root.
    pub defined_at: EcoString,
    /// Other Kustomizations that are created outside Flux.
    pub other_roots: Vec<OtherRoot>,
    /// The root's `spec.path`, if the directory has been moved from there.
    pub stale_path: Option<EcoString>,
    /// Whether the root is one application or add-on of a cluster that is bootstrapped elsewhere.
    pub is_add_on: bool,
    /// The documented Kustomization that applies the directory after those of other repositories.
    pub import: Option<Import>,
    /// The root's name in earlier releases, which configuration and baselines may still use.
    pub former_root: Option<ComponentKey>,
    /// The roots of other entrypoints that may be in the same cluster.
    pub siblings: Vec<siblings::Sibling>,
    /// The manifests that may define an implied root, if there are several.
    pub ambiguous_files: Vec<EcoString>,
    /// The configured manifests that define neither a root nor a source.
    pub unusable_files: Vec<EcoString>,
}

/// An additional root of a cluster.
#[derive(Clone, Debug)]
pub(crate) struct OtherRoot {
    pub kustomization: Arc<Object>,
    /// The directory that it applies.
    pub path: EcoString,
    /// The file that creates it, possibly with a line number.
    pub defined_at: EcoString,
}

/// The source that the bootstrap creates for this repository.
#[derive(Clone, Debug)]
pub(crate) struct RootSource {
    /// Its key.
    pub key: SourceKey,
    /// Its definition, when it is known.
    pub definition: Option<SourceDefinition>,
    /// The repository directory at the root of its artifact; empty for the whole repository.
    pub directory: EcoString,
    /// The sources that the bootstrap creates for other roots.
    pub others: Vec<SourceDefinition>,
}

/// The kind of manifest that defines a bootstrap.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BootstrapOrigin {
    /// A `gotk-sync.yaml`.
    GotkSync,
    /// A FluxInstance, or values for the flux-instance chart.
    Instance,
    /// A Kustomization that applies its own directory.
    SelfApplied,
    /// A command, the configuration of a cloud extension, or a manifest that is applied by hand.
    Provisioned,
    /// A manifest that no build includes, for a directory that is an entrypoint for other reasons.
    ByHand,
    /// No manifest. The defaults of `flux bootstrap` are assumed.
    Implied,
}

/// Returns the bootstrap that `flux bootstrap --path` creates.
pub(crate) fn implied(path: &EcoString) -> Bootstrap {
    let primary = SourceKey {
        kind: "GitRepository".into(),
        namespace: "flux-system".into(),
        name: "flux-system".into(),
    };
    let root = root_kustomization("flux-system", path, &primary);
    pair(BootstrapOrigin::Implied, &root, &[])
}

/// Returns a Kustomization in `flux-system` with the defaults of `flux bootstrap`.
pub(crate) fn root_kustomization(name: &str, path: &str, source: &SourceKey) -> Arc<Object> {
    let reference = Node::map([
        ("kind", Node::string(source.kind.clone())),
        ("name", Node::string(source.name.clone())),
        ("namespace", Node::string(source.namespace.clone())),
    ]);
    let spec = Node::map([
        ("interval", Node::string("10m")),
        ("path", Node::string(eco_format!("./{path}"))),
        ("prune", Node::bool(true)),
        ("sourceRef", reference),
    ]);

    let identity = model::Identity {
        group: KUSTOMIZE_GROUP.into(),
        version: "v1".into(),
        kind: "Kustomization".into(),
        namespace: "flux-system".into(),
        name: name.into(),
    };
    Arc::new(flux_object(identity, spec))
}

/// Returns the bootstrap for a Kustomization that applies its own directory. Its source is
/// looked up in `sources`.
pub(crate) fn self_applied(kustomization: &Arc<Object>, sources: &[Arc<Object>]) -> Bootstrap {
    pair(BootstrapOrigin::SelfApplied, kustomization, sources)
}

/// Returns the key of a Kustomization's `sourceRef`.
pub(crate) fn source_of(kustomization: &Object) -> SourceKey {
    let reference = kustomization.node.path(&["spec", "sourceRef"]);
    let get = |field: &str| text(reference?.get(field));
    let namespace = get("namespace").unwrap_or_else(|| kustomization.identity.namespace.clone());
    SourceKey {
        kind: get("kind").unwrap_or_default(),
        namespace,
        name: get("name").unwrap_or_default(),
    }
}

/// Pairs a root Kustomization with the definition of its source in `sources`.
pub(crate) fn pair(
    origin: BootstrapOrigin,
    kustomization: &Arc<Object>,
    sources: &[Arc<Object>],
) -> Bootstrap {
    let key = source_of(kustomization);
    let definition = sources
        .iter()
        .filter_map(SourceDefinition::read)
        .find(|definition| definition.key == key);
    Bootstrap {
        origin,
        kustomization: kustomization.clone(),
        source: RootSource {
            key,
            definition,
            directory: EcoString::new(),
            others: Vec::new(),
        },
        version: None,
        unapplied_patches: None,
        defined_at: EcoString::new(),
        other_roots: Vec::new(),
        stale_path: None,
        is_add_on: false,
        import: None,
        former_root: None,
        siblings: Vec::new(),
        ambiguous_files: Vec::new(),
        unusable_files: Vec::new(),
    }
}
