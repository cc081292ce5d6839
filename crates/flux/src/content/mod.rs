//! Resolves source objects to files: this repository, parts of it, or a tree from a mirror.

mod address;
mod chart;
mod composite;
mod tenant;

use std::sync::Arc;

use ecow::{EcoString, eco_format};
use kustomize::Documents;
use model::{Artifact, SourceKey};
use rustc_hash::FxHashMap;
use yaml::Span;

pub(crate) use chart::ResolvedChart;
pub(crate) use composite::CompositeArtifact;

use crate::entrypoint::RootSource;
use crate::extract::Definitions;
use crate::inputs::mirror::url::canonical_url;
use crate::inputs::mirror::{Checkout, FailedRequest, SourceRequest, prefetch, select_tag};
use crate::objects::artifact_generator::GeneratedArtifact;
use crate::objects::source::auth::register_auth;
use crate::objects::source::definition::{FileFilter, SourceDefinition, SourceOptions};
use crate::objects::source::unresolved_part;
use crate::objects::values::Values;
use crate::support::in_cluster::InCluster;
use crate::support::version_range::TagSelector;
use crate::workspace::{Origin, Workspace};

/// Maximum nesting depth of included and generated sources.
const MAX_DEPTH: usize = 64;

/// The content of a source.
#[derive(Clone)]
pub(crate) enum Content {
    /// The files of the artifact.
    Tree(Arc<Documents>, Artifact),
    /// The content is unavailable, for this reason.
    Unavailable(EcoString),
    /// The source certainly fails to produce an artifact.
    Absent(EcoString),
    /// The source is not defined.
    Missing,
}

/// Compares trees by identity and failures by reason.
impl PartialEq for Content {
    fn eq(&self, other: &Self) -> bool {
        match (self, other) {
            (Content::Tree(a, _), Content::Tree(b, _)) => Arc::ptr_eq(a, b),
            (Content::Unavailable(a), Content::Unavailable(b))
            | (Content::Absent(a), Content::Absent(b)) => a == b,
            (Content::Missing, Content::Missing) => true,
            _ => false,
        }
    }
}

impl Content {
    /// Converts to the model's representation.
    pub fn artifact(&self) -> Artifact {
        match self {
            Content::Tree(_, artifact) => artifact.clone(),
            Content::Unavailable(reason) => Artifact::Unavailable(reason.clone()),
            Content::Absent(reason) => Artifact::Absent(reason.clone()),
            Content::Missing => Artifact::Unavailable("the source is not defined".into()),
        }
    }
}

/// All sources of an entrypoint.
pub(crate) struct SourceTable<'a> {
    pub workspace: &'a Workspace<'a>,
    /// The settings of the entrypoint.
    settings: &'a crate::Settings,
    pub root: &'a RootSource,
    /// Source objects by cluster and key.
    pub definitions: FxHashMap<InCluster<SourceKey>, SourceDefinition>,
    /// The outputs of ArtifactGenerators, by cluster and key.
    pub outputs: FxHashMap<InCluster<SourceKey>, GeneratedArtifact>,
    /// Composite artifacts from earlier rounds, cached so that equal inputs yield the same
    /// tree.
    pub composites: &'a mut Vec<CompositeArtifact>,
    /// The failed requests of the sources whose content was resolved.
    pub unfetched: FxHashMap<InCluster<SourceKey>, FailedRequest>,
    cache: FxHashMap<InCluster<SourceKey>, Content>,
}

impl<'a> SourceTable<'a> {
    pub fn new(
        workspace: &'a Workspace<'a>,
        entrypoint: &str,
        root: &'a RootSource,
        composites: &'a mut Vec<CompositeArtifact>,
    ) -> Self {
        SourceTable {
            workspace,
            settings: workspace.settings_of(entrypoint),
            root,
            definitions: FxHashMap::default(),
            outputs: FxHashMap::default(),
            composites,
            unfetched: FxHashMap::default(),
            cache: FxHashMap::default(),
        }
    }

    /// Adds the sources that a component applies to a cluster. The first definition of a key
    /// wins.
    pub fn add(&mut self, cluster: &EcoString, extract: &Definitions) {
        for definition in &extract.sources {
            let id = InCluster::new(cluster.clone(), definition.key.clone());
            self.definitions
                .entry(id)
                .or_insert_with(|| definition.clone());
        }
        for output in &extract.outputs {
            let id = InCluster::new(cluster.clone(), output.key.clone());
            self.outputs.entry(id).or_insert_with(|| output.clone());
        }
    }

    /// Registers the credentials and connection settings of all sources with the mirrors.
    pub fn register_auth(&self, values: &Values<'_>) {
        let mirrors = &self.workspace.settings.mirrors;
        if mirrors.is_empty() {
            return;
        }
        for (InCluster { cluster, .. }, definition) in &self.definitions {
            register_auth(mirrors, definition, |reference| {
                values.look_up(cluster, reference)
            });
        }
    }

    /// Lets the mirrors start fetching a source's content.
    pub fn prefetch(&self, cluster: &EcoString, key: &SourceKey) {
        let definition = self.definition(&InCluster::new(cluster.clone(), key.clone()));
        if self.is_repository(cluster, key, definition.as_ref())
            || self.workspace.override_index(key).is_some()
        {
            return;
        }
        let Some(definition) = definition else { return };
        let Some(url) = &definition.url else { return };

        let reference = reference(&definition);
        if unresolved_part([url, &reference]).is_some() || definition.filtered_range().is_some() {
            return;
        }

        let mirrors = &self.workspace.settings.mirrors;
        match &origin(&definition, url, &reference) {
            Origin::Git(url, reference) => prefetch(mirrors, &SourceRequest::Git(url, reference)),
            Origin::Submodules(url, reference) => {
                let request = SourceRequest::Checkout(url, reference, Checkout::Submodules);
                prefetch(mirrors, &request);
            }
            Origin::Oci(url, tag) => prefetch(mirrors, &SourceRequest::Oci(url, tag)),
            Origin::Layer(url, tag, kind) => {
                prefetch(mirrors, &SourceRequest::Layer(url, tag, kind))
            }
            Origin::Bucket(bucket) => prefetch(mirrors, &SourceRequest::Bucket(bucket)),
            _ => {}
        }
    }

    /// Resolves the content of a source in `cluster`.
    pub fn content(&mut self, cluster: &EcoString, key: &SourceKey) -> Content {
        self.content_at(cluster, key, 0)
    }

    /// Whether a source is defined, generated, overridden or created by the bootstrap.
    pub fn is_known(&self, cluster: &EcoString, key: &SourceKey) -> bool {
        let id = InCluster::new(cluster.clone(), key.clone());
        self.definitions.contains_key(&id)
            || self.outputs.contains_key(&id)
            || (cluster.is_empty() && *key == self.root.key)
            || self.workspace.override_index(key).is_some()
    }

    /// Classifies a source's artifact without loading it.
    pub fn artifact(&self, cluster: &EcoString, key: &SourceKey) -> Artifact {
        let id = InCluster::new(cluster.clone(), key.clone());
        if let Some(content) = self.cache.get(&id) {
            return content.artifact();
        }
        let definition = self.definition(&id);
        if self.is_repository(cluster, key, definition.as_ref()) {
            Artifact::Repository
        } else if self.outputs.contains_key(&id) {
            Artifact::Generated
        } else {
            Artifact::Unavailable("no Kustomization uses the source".into())
        }
    }

    /// Returns the span of `spec.ignore` if `path`, which is missing from the artifact, exists
    /// in this repository. Returns [`Span::NONE`] if only ignore files exclude it.
    pub fn ignores(&mut self, cluster: &EcoString, key: &SourceKey, path: &str) -> Option<Span> {
        let content = self.content(cluster, key);
        let definition = self.definition(&InCluster::new(cluster.clone(), key.clone()))?;
        let directory = self.artifact_root(cluster, key, Some(&definition));
        let path = vfs::join(&directory, path).ok()?;
        if content.artifact() != Artifact::Repository || !self.workspace.has_directory(&path) {
            return None;
        }
        let rules = definition.object.node.path(&["spec", "ignore"]);
        Some(rules.map_or(Span::NONE, |rules| rules.span))
    }

    fn content_at(&mut self, cluster: &EcoString, key: &SourceKey, depth: usize) -> Content {
        let id = InCluster::new(cluster.clone(), key.clone());
        if let Some(cached) = self.cache.get(&id) {
            return cached.clone();
        }
        if depth > MAX_DEPTH {
            return Content::Unavailable(
                "included or generated sources are nested too deeply".into(),
            );
        }

        // A recursive lookup finds this entry, which breaks the cycle.
        let cycle = Content::Unavailable("the source depends on its own artifact".into());
        self.cache.insert(id.clone(), cycle);

        let content = self.resolve(&id, depth);
        self.cache.insert(id, content.clone());
        content
    }

    fn resolve(&mut self, id: &InCluster<SourceKey>, depth: usize) -> Content {
        let InCluster { cluster, key } = id;
        let definition = self.definition(id);
        let filter = definition
            .as_ref()
            .map(|d| d.filter.clone())
            .unwrap_or_default();
        if let Some(index) = self.workspace.override_index(key) {
            return self.tree(Origin::Override(index), &filter);
        }

        let content = match (&definition, self.outputs.get(id)) {
            _ if self.is_repository(cluster, key, definition.as_ref()) => {
                let directory = self.artifact_root(cluster, key, definition.as_ref());
                self.tree(
                    self.repository_origin(&directory, definition.as_ref()),
                    &filter,
                )
            }
            (_, Some(output)) => {
                let output = output.clone();
                return self.generated(cluster, &output, depth);
            }
            (Some(definition), None) => self.external(id, definition),
            (None, None) => return Content::Missing,
        };

        match definition {
            Some(definition) if !definition.includes.is_empty() => {
                self.with_includes(cluster, &definition, content, depth)
            }
            _ => content,
        }
    }

    /// Returns the origin of a source whose artifact is a directory of this repository.
    fn repository_origin(&self, directory: &str, definition: Option<&SourceDefinition>) -> Origin {
        // Only a GitRepository shows that its artifact lacks the submodules.
        let omits_submodules = definition.is_some_and(|definition| {
            definition.key.kind == "GitRepository"
                && definition.options != SourceOptions::Submodules
        });
        if !omits_submodules && !vfs::internal::submodules(self.workspace.checkout()).is_empty() {
            Origin::WithSubmodules(directory.into())
        } else if directory.is_empty() {
            Origin::Repository
        } else {
            Origin::Subdirectory(directory.into())
        }
    }

    pub fn definition(&self, id: &InCluster<SourceKey>) -> Option<SourceDefinition> {
        let InCluster { cluster, key } = id;
        let from_root = || {
            let root = cluster.is_empty() && *key == self.root.key;
            self.root.definition.clone().filter(|_| root)
        };
        self.definitions.get(id).cloned().or_else(from_root)
    }

    /// Whether a source points to this repository: it is the bootstrap source, is configured as
    /// such, or has a matching URL and revision.
    fn is_repository(
        &self,
        cluster: &str,
        key: &SourceKey,
        definition: Option<&SourceDefinition>,
    ) -> bool {
        if cluster.is_empty() && *key == self.root.key {
            return true;
        }
        let url = definition.and_then(|d| d.url.as_deref());
        if self.settings.is_repo_source(key, url)
            || self.tenant_directory(key, definition).is_some()
        {
            return true;
        }
        let (Some(definition), Some(url)) = (definition, url) else {
            return false;
        };
        if key.kind == "HelmRepository" || self.defaults_to_other_branch(definition, url) {
            return false;
        }
        self.workspace.is_repo_url(url) || self.same_as_root(definition, url)
    }

    /// Whether a GitRepository has the root's URL and no `ref`, while the root follows a branch
    /// other than `master`. source-controller ignores the remote's default branch.
    fn defaults_to_other_branch(&self, definition: &SourceDefinition, url: &str) -> bool {
        if definition.reference.is_some() || !self.same_as_root(definition, url) {
            return false;
        }
        let root = self.definition(&InCluster::local(self.root.key.clone()));
        root.and_then(|root| root.reference).is_some_and(|branch| {
            branch.starts_with("refs/heads/")
                && branch != reference(definition)
                && unresolved_part([&branch]).is_none()
        })
    }

    /// Returns the repository directory at the root of a source's artifact. It is empty unless
    /// the source is the tenant, or has the same artifact as the root source.
    fn artifact_root(
        &self,
        cluster: &str,
        key: &SourceKey,
        definition: Option<&SourceDefinition>,
    ) -> EcoString {
        if let Some(directory) = self.tenant_directory(key, definition) {
            return directory;
        }

        let is_root = cluster.is_empty() && *key == self.root.key;
        let same = || {
            let definition = definition?;
            let url = definition.url.as_deref()?;
            Some(self.same_as_root(definition, url))
        };
        if is_root || same() == Some(true) {
            self.root.directory.clone()
        } else {
            EcoString::new()
        }
    }

    /// Whether a source has the root source's URL and, if both specify one, its revision.
    fn same_as_root(&self, definition: &SourceDefinition, url: &str) -> bool {
        let root = InCluster::local(self.root.key.clone());
        let Some(root) = self.definition(&root) else {
            return false;
        };

        let same_address = root.key.kind == definition.key.kind
            && root
                .url
                .as_deref()
                .is_some_and(|root| canonical_url(root) == canonical_url(url));

        let same_revision = match (&root.reference, &definition.reference) {
            (Some(own), Some(other)) => {
                own == other && root.filtered_range() == definition.filtered_range()
            }
            _ => true,
        };
        same_address && same_revision
    }

    fn tree(&self, origin: Origin, filter: &FileFilter) -> Content {
        let artifact = match origin {
            Origin::Repository | Origin::Subdirectory(_) | Origin::WithSubmodules(_) => {
                Artifact::Repository
            }
            _ => Artifact::Mirror,
        };
        match self.workspace.documents(origin, filter) {
            Ok(documents) => Content::Tree(documents, artifact),
            Err(error) if error.certain => Content::Absent(error.reason),
            Err(error) => Content::Unavailable(error.reason),
        }
    }

    /// Resolves a source that does not point to this repository.
    fn external(&mut self, id: &InCluster<SourceKey>, definition: &SourceDefinition) -> Content {
        let kind = definition.key.kind.as_str();
        let Some(url) = &definition.url else {
            return Content::Unavailable(match kind {
                "HelmChart" => "a HelmChart provides a chart, not manifests".into(),
                "ExternalArtifact" => {
                    "no ArtifactGenerator in this repository creates the artifact".into()
                }
                _ => "the source has no URL".into(),
            });
        };

        if kind == "Bucket" && definition.options == SourceOptions::None {
            return Content::Unavailable(
                "only the bucket providers `generic` and `aws` are supported".into(),
            );
        }

        let reference = reference(definition);
        if let Some(unresolved) = unresolved_part([url, &reference]) {
            return Content::Unavailable(eco_format!(
                "the source's URL or revision contains {unresolved}"
            ));
        }
        if kind == "HelmRepository" {
            return Content::Unavailable("a HelmRepository provides charts, not manifests".into());
        }

        let reference = match self.filtered_tag(definition, url) {
            Ok(tag) => tag.unwrap_or(reference),
            Err(failure) => return failure,
        };
        let origin = origin(definition, url, &reference);
        let opened = self.workspace.documents(origin.clone(), &definition.filter);
        if let Some(failed) = opened.err().and_then(|error| error.unfetched) {
            self.unfetched.insert(id.clone(), *failed);
        }

        match self.tree(origin, &definition.filter) {
            Content::Unavailable(_) if self.defaults_to_other_branch(definition, url) => {
                Content::Unavailable(
                    "without `spec.ref`, Flux follows `master` instead of the branch that the \
                     cluster syncs, and fails if it does not exist"
                        .into(),
                )
            }
            Content::Unavailable(_) if self.is_other_revision(definition, url) => {
                Content::Unavailable(eco_format!(
                    "{reference} is another revision of this repository"
                ))
            }
            content => content,
        }
    }

    /// Resolves a range that has a `semverFilter`. Mirrors resolve other ranges themselves.
    fn filtered_tag(
        &self,
        definition: &SourceDefinition,
        url: &str,
    ) -> Result<Option<EcoString>, Content> {
        let Some((range, filter)) = definition.filtered_range() else {
            return Ok(None);
        };
        if let Some(unresolved) = unresolved_part([&EcoString::from(filter)]) {
            let reason = eco_format!("the source's `semverFilter` contains {unresolved}");
            return Err(Content::Unavailable(reason));
        }
        let selector = TagSelector::new(range, Some(filter), false).map_err(Content::Absent)?;
        select_tag(&self.workspace.settings.mirrors, url, &selector).map_err(Content::Unavailable)
    }

    fn is_other_revision(&self, definition: &SourceDefinition, url: &str) -> bool {
        let any_revision = SourceDefinition {
            reference: None,
            ..definition.clone()
        };
        self.same_as_root(&any_revision, url)
    }
}

/// Returns the origin of an external source.
fn origin(definition: &SourceDefinition, url: &EcoString, reference: &EcoString) -> Origin {
    let (url, reference) = (url.clone(), reference.clone());
    match (definition.key.kind.as_str(), &definition.options) {
        ("GitRepository", SourceOptions::Submodules) => Origin::Submodules(url, reference),
        ("GitRepository", _) => Origin::Git(url, reference),
        ("OCIRepository", SourceOptions::Layer(kind)) => {
            Origin::Layer(url, reference, kind.clone())
        }
        ("OCIRepository", _) => Origin::Oci(url, reference),
        (_, SourceOptions::Bucket(bucket)) => Origin::Bucket(bucket.clone()),
        _ => Origin::Unsupported(url),
    }
}

/// Returns the URL and the reference that mirrors receive for a source object.
pub fn source_address(object: &std::sync::Arc<model::Object>) -> Option<(EcoString, EcoString)> {
    let definition = SourceDefinition::read(object)?;
    Some((definition.url.clone()?, reference(&definition)))
}

/// Returns the revision of a source. A GitRepository defaults to `master`.
fn reference(definition: &SourceDefinition) -> EcoString {
    let default = match definition.key.kind.as_str() {
        "GitRepository" => "refs/heads/master",
        _ => "",
    };
    let request = definition.reference.clone();
    request.unwrap_or_else(|| default.into())
}
