//! Scans the repository for bootstrap manifests before rendering.

use std::sync::Arc;

use ecow::EcoString;
use kustomize::Documents;
use memchr::memmem;
use model::Object;
use model::internal::{Summaries, has_placeholder};
use rayon::prelude::*;
use vfs::Kind;
use yaml::Node;

use crate::entrypoint::{
    Bootstrap, BootstrapOrigin, OtherRoot, RootSource, artifact_root, moved, namespace, pair,
    variables,
};
use crate::heuristics::layout;
use crate::objects::instance::Instance;
use crate::objects::source::definition::SourceDefinition;
use crate::objects::spec::{KUSTOMIZE_GROUP, text};
use crate::workspace::Workspace;

/// The scan results, ordered by file name.
#[derive(Default)]
pub(crate) struct Scan {
    /// Bootstraps defined in the repository.
    pub syncs: Vec<SyncConfig>,
    /// Directories with a placeholder `gotk-sync.yaml` that `flux bootstrap` will overwrite.
    pub placeholders: Vec<EcoString>,
    /// Flux Kustomizations.
    pub kustomizations: Vec<Manifest>,
    /// Files with HelmReleases.
    pub releases: Vec<EcoString>,
    /// Paths that patches, templates, charts and generated artifacts name, each after its file.
    pub mentions: Vec<(EcoString, EcoString)>,
    /// Subdirectories that are the root of an artifact.
    subtrees: Vec<EcoString>,
    /// Possible FluxInstances, with their files.
    instances: Vec<(EcoString, InstanceCandidate)>,
}

/// A document that may configure a Flux Operator bootstrap.
enum InstanceCandidate {
    /// A FluxInstance, or a HelmRelease of its chart with inline values.
    Object(Arc<Object>),
    /// A values file of the chart.
    Values(Node),
}

/// A bootstrap and the file that defines it.
#[derive(Clone)]
pub(crate) struct SyncConfig {
    /// The file.
    pub file: EcoString,
    /// The root's path as written, unless that is `stale_path`.
    pub path: EcoString,
    /// The repository directory at the root of its artifact; empty for the whole repository.
    pub directory: EcoString,
    stale_path: Option<EcoString>,
    pub origin: BootstrapOrigin,
    pub kustomization: Arc<Object>,
    other_roots: Vec<OtherRoot>,
    source: Vec<Arc<Object>>,
    version: Option<EcoString>,
    unapplied_patches: Option<yaml::Span>,
}

/// A Flux Kustomization and the file that defines it.
#[derive(Clone)]
pub(crate) struct Manifest {
    /// The file.
    pub file: EcoString,
    /// The object.
    pub object: Arc<Object>,
    /// The ancestor of the file that matches a path with variables.
    pub own_directory: Option<EcoString>,
    /// The sources defined in the same file.
    pub sources: Vec<Arc<Object>>,
}

/// The default namespace of Flux.
pub(super) const DEFAULT_NAMESPACE: &str = "flux-system";

/// Maximum number of files per parallel task.
const FILES_PER_TASK: usize = 16;

/// Size in bytes above which a file is not scanned.
const MAX_FILE_SIZE: usize = 1 << 20;

impl Scan {
    /// Scans YAML files. Unparsable files are skipped, since the build reports them.
    pub fn new(workspace: &Workspace<'_>, documents: &Documents, files: &[EcoString]) -> Scan {
        let summaries = &workspace.summaries;
        let found: Vec<Scan> = files
            .par_iter()
            .with_max_len(FILES_PER_TASK)
            .map(|file| scan_file(documents, file, summaries))
            .collect();

        let mut scan = Scan::default();
        for mut part in found {
            scan.syncs.append(&mut part.syncs);
            scan.placeholders.append(&mut part.placeholders);
            scan.kustomizations.append(&mut part.kustomizations);
            scan.releases.append(&mut part.releases);
            scan.mentions.append(&mut part.mentions);
            scan.instances.append(&mut part.instances);
        }

        scan.add_instances(documents);
        scan.add_overlays(documents);
        scan.replace_placeholders(documents);
        scan.resolve_variables(documents);
        scan.subtrees = artifact_root::subtrees(documents, &scan.kustomizations);
        scan.locate_syncs(documents, &|url| workspace.is_repo_url(url));
        scan
    }

    /// Returns the subdirectory from which the paths in a file resolve; empty for the root.
    pub fn subtree_of(&self, file: &str) -> EcoString {
        self.subtrees
            .iter()
            .rfind(|base| layout::contains(base, file))
            .cloned()
            .unwrap_or_default()
    }

    /// Sets the directory at the root of each bootstrap's artifact.
    fn locate_syncs(&mut self, documents: &Documents, is_own_url: &dyn Fn(&str) -> bool) {
        let tree = documents.tree();
        let mut syncs = std::mem::take(&mut self.syncs);
        let resolves = |sync: &SyncConfig| layout::is_directory(tree, "", &sync.path);
        let own_urls: Vec<EcoString> = syncs
            .iter()
            .filter(|sync| resolves(sync))
            .filter_map(SyncConfig::url)
            .collect();
        let has_own_url = |sync: &SyncConfig| {
            sync.url()
                .is_some_and(|url| is_own_url(&url) || own_urls.contains(&url))
        };

        for sync in &mut syncs {
            if sync.is_pushed() {
                sync.directory = artifact_root::directory(documents, &sync.file, &sync.path);
            } else if has_own_url(sync) {
                // The source is the whole repository, so a path that does not resolve is stale.
                self.subtrees
                    .retain(|base| !layout::contains(base, &sync.file));
            } else if !resolves(sync) {
                sync.directory = self.subtree_of(&sync.file);
            }
        }

        // The path `./` of an example exists in every repository.
        syncs.retain(|sync| {
            sync.repository_path().as_deref() != Some("")
                || !layout::is_fixture(tree, "", layout::parent(&sync.file))
        });

        // A `gotk-sync.yaml` inside another root's directory may only hold ordinary Kustomizations.
        let is_child = |sync: &SyncConfig| {
            sync.origin == BootstrapOrigin::GotkSync
                && !sync.contains(&sync.file)
                && syncs
                    .iter()
                    .any(|root| root.key() != sync.key() && root.contains(&sync.file))
        };
        self.syncs = syncs
            .iter()
            .filter(|sync| !is_child(sync))
            .cloned()
            .collect();

        for sync in &mut self.syncs {
            if let Some(path) =
                moved::new_path(tree, sync, &syncs, &self.kustomizations, has_own_url(sync))
            {
                sync.stale_path = Some(std::mem::replace(&mut sync.path, path));
            }
        }
    }

    /// Turns the placeholders in the paths of a template's bootstraps into variables.
    fn replace_placeholders(&mut self, documents: &Documents) {
        let tree = documents.tree();
        for sync in &mut self.syncs {
            let exists = |base| layout::is_directory(tree, base, &sync.path);
            if layout::has_variable(&sync.path)
                || !has_placeholder(&sync.path)
                || layout::ancestors(&sync.file).any(exists)
            {
                continue;
            }

            let names = sync.path.split('/');
            let names = names.map(|name| if has_placeholder(name) { "${}" } else { name });
            sync.path = Vec::from_iter(names).join("/").into();

            // The path may start in a subdirectory, which only rendering shows.
            if sync.origin == BootstrapOrigin::GotkSync
                && layout::expand(tree, &sync.path).is_empty()
            {
                self.placeholders.extend(bootstrapped_by(&sync.file));
            }
        }
    }

    /// Resolves paths with variables to the matching directory that contains the manifest. A
    /// bootstrap outside all matches is shared by those that contain Kustomizations.
    fn resolve_variables(&mut self, documents: &Documents) {
        for manifest in &mut self.kustomizations {
            let pattern = manifest
                .object
                .node
                .str_at(&["spec", "path"])
                .filter(|path| layout::has_variable(path));
            manifest.own_directory =
                pattern.and_then(|pattern| layout::matching_ancestor(pattern, &manifest.file));
        }

        for sync in std::mem::take(&mut self.syncs) {
            if !layout::has_variable(&sync.path) {
                self.syncs.push(sync);
            } else if let Some(path) = layout::matching_ancestor(&sync.path, &sync.file) {
                self.syncs.push(SyncConfig { path, ..sync });
            } else if sync.origin == BootstrapOrigin::GotkSync
                && sync
                    .path
                    .split('/')
                    .all(|name| name == "." || layout::has_variable(name))
            {
                let mut paths = variables::directories(documents, &sync.path);
                if paths.iter().any(|path| layout::contains(path, &sync.file)) {
                    paths.retain(|path| layout::contains(path, &sync.file));
                } else if paths.is_empty() || !sync.file.split('/').any(layout::is_shared) {
                    paths = Vec::from_iter(bootstrapped_by(&sync.file).filter(|it| !it.is_empty()));
                }
                self.syncs.extend(paths.into_iter().map(|path| SyncConfig {
                    path,
                    ..sync.clone()
                }));
            } else {
                // A variable may also stand for several names, or for the whole path.
                let mut paths = layout::expand(documents.tree(), &sync.path);
                let defined = variables::directories(documents, &sync.path);
                if defined.iter().any(|path| !paths.contains(path)) {
                    paths.retain(|path| !defined.iter().any(|inner| layout::contains(path, inner)));
                    paths.extend(defined);
                }

                let paths = paths.into_iter().filter(|path| {
                    super::overlays::kustomization(documents, path).is_some()
                        || self
                            .kustomizations
                            .iter()
                            .any(|manifest| layout::contains(path, &manifest.file))
                });
                self.syncs.extend(paths.map(|path| SyncConfig {
                    path,
                    ..sync.clone()
                }));
            }
        }
    }

    fn add_instances(&mut self, documents: &Documents) {
        for (file, candidate) in std::mem::take(&mut self.instances) {
            let sync = match &candidate {
                InstanceCandidate::Object(object) => {
                    let namespace = match object.identity.namespace.as_str() {
                        "" => namespace::infer(documents, &file, &self.kustomizations),
                        namespace => Some(namespace.into()),
                    };
                    from_object(&file, object, namespace)
                }
                InstanceCandidate::Values(values) => from_values(&file, values),
            };
            self.syncs.extend(sync);
        }
        self.syncs.sort_by(|a, b| a.file.cmp(&b.file));
    }

    /// Replaces each bootstrap without a path by its overlays, if it has any.
    fn add_overlays(&mut self, documents: &Documents) {
        let syncs = std::mem::take(&mut self.syncs);
        for sync in syncs {
            let overlays = match (sync.origin, sync.path.as_str()) {
                (BootstrapOrigin::GotkSync, "") => super::overlays::find(documents, &sync),
                _ => Vec::new(),
            };
            if overlays.is_empty() {
                self.syncs.push(sync);
            } else {
                self.syncs.extend(overlays);
            }
        }
    }
}

/// Returns all YAML files, sorted.
pub(super) fn yaml_files(documents: &Documents) -> Vec<EcoString> {
    let mut files = Vec::new();
    // An unreadable directory is treated as empty.
    let _ = documents.tree().walk("", &mut |path, kind| {
        if kind == Kind::File && (path.ends_with(".yaml") || path.ends_with(".yml")) {
            files.push(EcoString::from(path));
        }
        true
    });
    files.sort();
    files
}

/// What a file may define, according to a search of its text.
struct Markers {
    has_instance: bool,
    has_kustomization: bool,
    has_release: bool,
    /// The paths in its patches, templates, charts and generated artifacts.
    mentions: Vec<EcoString>,
}

impl Markers {
    fn of(bytes: &[u8]) -> Self {
        let has = |text: &str| memmem::find(bytes, text.as_bytes()).is_some();
        let has_release = has("kind: HelmRelease") && has("helm.toolkit.fluxcd.io/");
        let mut mentions = Vec::new();
        if (has("Kustomization") && (has("patch") || has("ResourceSet")))
            || (has_release && has("GitRepository"))
            || has("ArtifactGenerator")
        {
            mentions.extend(
                String::from_utf8_lossy(bytes)
                    .lines()
                    .filter_map(mentioned_path),
            );
        }

        Markers {
            has_instance: has("FluxInstance") || (has("instance:") && has("sync:")),
            has_kustomization: has(KUSTOMIZE_GROUP),
            has_release,
            mentions,
        }
    }
}

fn scan_file(documents: &Documents, file: &EcoString, summaries: &Summaries) -> Scan {
    let mut scan = Scan::default();
    let Ok(bytes) = documents.utf8_bytes(file) else {
        return scan;
    };
    if bytes.len() > MAX_FILE_SIZE {
        return scan;
    }

    let markers = summaries.of_shared(&bytes, "", || Markers::of(&bytes));
    let gotk = file.rsplit('/').next() == Some("gotk-sync.yaml");
    if markers.has_release {
        scan.releases.push(file.clone());
    }

    let mentions = markers.mentions.iter();
    scan.mentions
        .extend(mentions.map(|path| (file.clone(), path.clone())));
    if !(gotk || markers.has_instance || markers.has_kustomization) {
        return scan;
    }

    let objects: Vec<Arc<Object>> = match documents.objects(file) {
        Ok(nodes) => nodes
            .iter()
            .cloned()
            .filter_map(Object::new)
            .map(Arc::new)
            .collect(),
        Err(_) => Vec::new(),
    };

    if gotk {
        match gotk_sync(file, &objects) {
            Some(sync) => scan.syncs.push(sync),
            None => scan.placeholders.extend(bootstrapped_by(file)),
        }
    }

    if markers.has_instance {
        let mut candidate: Vec<InstanceCandidate> = objects
            .iter()
            .cloned()
            .map(InstanceCandidate::Object)
            .collect();
        if candidate.is_empty() {
            candidate.extend(values(documents, file).map(InstanceCandidate::Values));
        }

        let instances = candidate
            .into_iter()
            .map(|candidate| (file.clone(), candidate));
        scan.instances.extend(instances);
    }

    let sources = sources_among(&objects);
    let kustomizations = objects.into_iter().filter(|o| is_kustomization(o));
    scan.kustomizations
        .extend(kustomizations.map(|object| Manifest {
            file: file.clone(),
            object,
            own_directory: None,
            sources: sources.clone(),
        }));

    scan
}

/// Returns the relative path that a line of a manifest sets. `${}` stands for a template.
fn mentioned_path(line: &str) -> Option<EcoString> {
    let (key, value) = ["value: ", "chart: ", "from: ", "path: "]
        .iter()
        .find_map(|key| Some((*key, line.split_once(key)?.1)))?;
    let value = value.split([',', '#', '*']).next()?;
    let mut value = value.trim().trim_matches(['"', '\'']);
    if !value.contains('{') {
        value = value.trim_end_matches(['}', ']', ' ', '"', '\'']);
    }
    if key == "from: " {
        value = value.strip_prefix('@')?.split_once('/')?.1;
    }
    let is_path = !value.starts_with('/') && value.contains('/') && !value.contains("://");
    let path = is_path.then(|| value.replace("<<", "${").replace(">>", "}"))?;
    vfs::normalize(&path).ok().filter(|path| !path.is_empty())
}

pub(super) fn is_kustomization(object: &Object) -> bool {
    object.identity.group == KUSTOMIZE_GROUP && object.identity.kind == "Kustomization"
}

/// Reads the bootstrap from the objects of a `gotk-sync.yaml`.
pub(crate) fn gotk_sync(file: &EcoString, objects: &[Arc<Object>]) -> Option<SyncConfig> {
    let kustomizations = objects.iter().filter(|object| is_kustomization(object));
    let mut roots: Vec<OtherRoot> = kustomizations
        .map(|object| OtherRoot {
            kustomization: object.clone(),
            path: text(object.node.path(&["spec", "path"])).unwrap_or_default(),
            defined_at: file.clone(),
        })
        .collect();

    let applies_file = |root: &OtherRoot| {
        vfs::normalize(&root.path).is_ok_and(|path| namespace::is_within(file, &path))
    };
    let index = roots
        .iter()
        .position(applies_file)
        .or((!roots.is_empty()).then_some(0))?;
    let main = roots.remove(index);
    Some(SyncConfig {
        file: file.clone(),
        path: main.path,
        directory: EcoString::new(),
        stale_path: None,
        origin: BootstrapOrigin::GotkSync,
        kustomization: main.kustomization,
        other_roots: roots,
        source: sources_among(objects),
        version: None,
        unapplied_patches: None,
    })
}

pub(super) fn sources_among(objects: &[Arc<Object>]) -> Vec<Arc<Object>> {
    let sources = objects
        .iter()
        .filter(|o| SourceDefinition::read(o).is_some());
    sources.cloned().collect()
}

/// Returns `PATH` for `PATH/flux-system/gotk-sync.yaml`.
fn bootstrapped_by(file: &str) -> Option<EcoString> {
    let (dir, _) = file.rsplit_once('/')?;
    Some(dir.rsplit_once('/').map_or("", |(path, _)| path).into())
}

fn from_object(
    file: &EcoString,
    object: &Object,
    namespace: Option<EcoString>,
) -> Option<SyncConfig> {
    let namespace = namespace.unwrap_or_else(|| DEFAULT_NAMESPACE.into());
    if let Some(instance) = Instance::from_object(object, &namespace) {
        return from_instance(file, instance);
    }
    let values = object.node.path(&["spec", "values"])?;
    let spec = &object.node;
    // A HelmRelease may install into another namespace.
    let target = text(spec.path(&["spec", "targetNamespace"])).unwrap_or(namespace);
    from_instance(file, Instance::from_values(values, &target)?)
}

/// Parses a file as values for the flux-instance chart.
fn values(documents: &Documents, file: &str) -> Option<Node> {
    let (id, text) = documents.text(file).ok()?;
    let values = yaml::manifest_to_json(&text, id, false).ok()?;
    values.get("instance")?.get("distribution")?;
    Some(values)
}

fn from_values(file: &EcoString, values: &Node) -> Option<SyncConfig> {
    from_instance(
        file,
        Instance::from_values(values, &DEFAULT_NAMESPACE.into())?,
    )
}

fn from_instance(file: &EcoString, instance: Instance) -> Option<SyncConfig> {
    let sync = instance.sync?;
    // Terraform or `--set` completes these values.
    if sync.path.is_empty()
        && ["url", "endpoint"]
            .iter()
            .all(|field| sync.source.node.path(&["spec", field]).is_none())
    {
        return None;
    }

    Some(SyncConfig {
        file: file.clone(),
        path: sync.path,
        directory: EcoString::new(),
        stale_path: None,
        origin: BootstrapOrigin::Instance,
        kustomization: Arc::new(sync.kustomization),
        other_roots: Vec::new(),
        source: vec![Arc::new(sync.source)],
        version: instance.version,
        unapplied_patches: sync.unapplied_patches,
    })
}

impl SyncConfig {
    /// Returns the root Kustomization's key.
    pub fn key(&self) -> Option<model::ComponentKey> {
        crate::objects::spec::component_key(&self.kustomization)
    }

    /// Returns the repository directory that the root applies, or `None` if it is outside the
    /// repository.
    pub fn repository_path(&self) -> Option<EcoString> {
        vfs::join(&self.directory, &self.path).ok()
    }

    /// Returns the sources in the same file, or the one that a FluxInstance creates.
    pub fn sources(&self) -> &[Arc<Object>] {
        &self.source
    }

    /// Whether a file is in the directory that the root applies.
    fn contains(&self, file: &str) -> bool {
        self.repository_path()
            .is_some_and(|path| layout::contains(&path, file))
    }

    fn url(&self) -> Option<EcoString> {
        self.bootstrap().source.definition?.url
    }

    /// Whether the source is an OCIRepository or Bucket.
    fn is_pushed(&self) -> bool {
        let kind = self
            .kustomization
            .node
            .str_at(&["spec", "sourceRef", "kind"]);
        matches!(kind, Some("OCIRepository" | "Bucket"))
    }

    /// Converts to a [`Bootstrap`].
    pub fn bootstrap(&self) -> Bootstrap {
        let bootstrap = pair(self.origin, &self.kustomization, &self.source);
        Bootstrap {
            version: self.version.clone(),
            stale_path: self.stale_path.clone(),
            other_roots: self.other_roots.clone(),
            unapplied_patches: self.unapplied_patches,
            source: RootSource {
                directory: self.directory.clone(),
                ..bootstrap.source
            },
            ..bootstrap
        }
    }
}
