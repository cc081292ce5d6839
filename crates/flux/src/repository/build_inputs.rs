//! Determines the input files of builds from their kustomization files, so that failed builds
//! are covered too.

use std::sync::Arc;

use ecow::EcoString;
use kustomize::Documents;
use kustomize::kustomization::{Generator, Kustomization, ReplacementSource};
use memchr::memmem;
use rustc_hash::FxHashSet;
use vfs::Kind;
use yaml::Node;

use crate::build::generate::FILE_NAMES;
use crate::footprint::InputLog;
use crate::objects::spec::{HELM_GROUP, KUSTOMIZE_GROUP, text};

/// Maximum number of directories visited per artifact.
const MAX_DIRECTORIES: usize = 100_000;

/// The files of one artifact that builds read.
pub(crate) struct BuildInputs {
    documents: Arc<Documents>,
    directories: FxHashSet<EcoString>,
    files: FxHashSet<EcoString>,
    /// The other paths at or below which a new file would join the set.
    searched: Vec<EcoString>,
}

impl BuildInputs {
    /// Creates an empty set.
    pub fn new(documents: Arc<Documents>) -> Self {
        BuildInputs {
            documents,
            directories: FxHashSet::default(),
            files: FxHashSet::default(),
            searched: Vec::new(),
        }
    }

    /// Whether this set belongs to the artifact `documents`.
    pub fn belongs_to(&self, documents: &Arc<Documents>) -> bool {
        Arc::ptr_eq(&self.documents, documents)
    }

    /// Logs everything that the set depends on.
    pub fn add_to(&self, log: &InputLog) {
        log.record(|inputs| {
            let mut trace = vfs::Trace::default();
            trace.read.extend(self.files.iter().cloned());
            trace.listed.extend(self.searched.iter().cloned());
            for directory in &self.directories {
                trace.read.extend(
                    FILE_NAMES
                        .iter()
                        .flat_map(|name| vfs::join(directory, name)),
                );
            }
            inputs.add_trace(self.documents.tree(), &trace);
        });
    }

    /// Whether the artifact has a file.
    pub fn artifact_contains(&self, path: &str) -> bool {
        self.documents.probe(path) == Some(Kind::File)
    }

    /// Returns the original paths of the files, as shown to users.
    pub fn origins(&self) -> impl Iterator<Item = EcoString> {
        let tree = self.documents.tree();
        self.files.iter().map(|path| tree.origin(path))
    }

    /// Whether a build reads this path of the artifact.
    pub fn contains(&self, path: &str) -> bool {
        self.files.contains(path)
    }

    /// Returns the paths of the files in the artifact.
    pub fn files(&self) -> impl Iterator<Item = &EcoString> {
        self.files.iter()
    }

    /// Adds the inputs of a Flux Kustomization. If its path contains a variable, adds all files
    /// under the literal prefix.
    pub fn add_kustomization(&mut self, object: &Node) {
        let path = text(object.path(&["spec", "path"])).unwrap_or_default();
        if let Some((prefix, _)) = path.split_once("${") {
            return self.add_all_under(prefix.rsplit_once('/').map_or("", |(dir, _)| dir));
        }
        let Ok(dir) = vfs::normalize(&path) else {
            return;
        };

        self.add_directory(&dir);
        let components = object.path(&["spec", "components"]);
        for component in components.map(Node::items).unwrap_or_default() {
            let component = text(Some(component)).unwrap_or_default();
            if let Ok(component) = vfs::join(&dir, &component) {
                self.add_directory(&component);
            }
        }
    }

    /// Adds the inputs of a Kustomization whose source is not known to be this artifact. The root
    /// directory exists in every source, so that path is no indication.
    pub fn add_unresolved(&mut self, object: &Node) {
        let path = text(object.path(&["spec", "path"])).unwrap_or_default();
        if !path.trim_matches(['.', '/']).is_empty() {
            self.add_kustomization(object);
        }
    }

    /// Adds the inputs of Flux Kustomizations defined in the collected files. They would be
    /// applied if their parent's build succeeded.
    pub fn add_nested(&mut self) {
        self.add_nested_except(FxHashSet::default());
    }

    /// Like [`Self::add_nested`], but skips the Kustomizations in the files of `seen`.
    pub fn add_nested_except(&mut self, mut seen: FxHashSet<EcoString>) {
        loop {
            let new: Vec<_> = self.files.difference(&seen).cloned().collect();
            if new.is_empty() {
                return;
            }
            for file in new {
                for object in flux_objects(&self.documents, &file, KUSTOMIZE_GROUP, "Kustomization")
                {
                    self.add_unresolved(&object);
                }
                seen.insert(file);
            }
        }
    }

    /// Adds the inputs of a Kustomization, or the chart of a release that takes it from files.
    pub fn add_component(&mut self, object: &Node) {
        if is_of(object, KUSTOMIZE_GROUP, "Kustomization") {
            return self.add_kustomization(object);
        }

        // The templates of a ResourceSet often have literal paths.
        for resource in object
            .path(&["spec", "resources"])
            .map_or(&[][..], Node::items)
        {
            match resource.str_at(&["kind"]) {
                Some("Kustomization") => self.add_unresolved(resource),
                Some("HelmRelease") => self.add_component(resource),
                _ => {}
            }
        }

        let Some(spec) = object.path(&["spec", "chart", "spec"]) else {
            return;
        };
        if spec.str_at(&["sourceRef", "kind"]) == Some("HelmRepository") {
            return;
        }

        let values = spec.get("valuesFiles").map_or(&[][..], Node::items);
        for path in values.iter().chain(spec.get("chart")) {
            let Some(Ok(path)) = path.as_str().map(vfs::normalize) else {
                continue;
            };
            match self.documents.probe(&path) {
                Some(Kind::File) => self.add_path(&path),
                // The root of a repository is more often the chart in another source.
                Some(Kind::Directory) if !path.is_empty() => self.add_all_under(&path),
                _ => {}
            }
        }
    }

    /// Like [`Self::add_nested_except`], and also adds the charts of the releases in the files.
    pub fn add_descendants_except(&mut self, seen: FxHashSet<EcoString>) {
        self.add_nested_except(seen.clone());
        let files: Vec<_> = self.files.difference(&seen).cloned().collect();
        for file in files {
            for release in flux_objects(&self.documents, &file, HELM_GROUP, "HelmRelease") {
                self.add_component(&release);
            }
        }
    }

    /// Adds a file, or the inputs of a directory's build.
    pub fn add_path(&mut self, path: &str) {
        let mut directories = Vec::new();
        self.add_entries("", [path].into_iter(), &mut directories);
        directories.iter().for_each(|it| self.add_directory(it));
    }

    /// Adds the inputs of a directory's build.
    pub fn add_directory(&mut self, dir: &str) {
        let mut pending = vec![EcoString::from(dir)];
        while let Some(dir) = pending.pop() {
            if self.directories.len() >= MAX_DIRECTORIES || !self.directories.insert(dir.clone()) {
                continue;
            }

            match self.kustomization_file(&dir) {
                Some(file) => {
                    match crate::build::generate::load_leniently(&self.documents, &file) {
                        Some(kustomization) => self.add_listed(&dir, &kustomization, &mut pending),
                        None => self.add_mentioned(&dir, &file, &mut pending),
                    }
                    self.files.insert(file);
                }
                None => {
                    self.add_generated(&dir, &mut pending);
                    self.searched.push(dir);
                }
            }
        }
    }

    fn add_all_under(&mut self, dir: &str) {
        self.searched.push(dir.into());
        let files = &mut self.files;
        let _ = self.documents.tree().walk(dir, &mut |path, kind| {
            if kind == Kind::File {
                files.insert(path.into());
            }
            true
        });
    }

    fn kustomization_file(&self, dir: &str) -> Option<EcoString> {
        FILE_NAMES.iter().find_map(|name| {
            let path = vfs::join(dir, name).ok()?;
            (self.documents.probe(&path) == Some(Kind::File)).then_some(path)
        })
    }

    /// Adds the paths that a kustomization file references.
    fn add_listed(&mut self, dir: &str, file: &Kustomization, pending: &mut Vec<EcoString>) {
        self.add_entries(dir, resources(file).chain(other_inputs(file)), pending);
    }

    /// Adds the list items and the directory of a kustomization file that does not parse.
    fn add_mentioned(&mut self, dir: &str, file: &str, pending: &mut Vec<EcoString>) {
        let bytes = self.documents.tree().read(file).unwrap_or_default();
        let text = String::from_utf8_lossy(&bytes);
        let items = text.lines().filter_map(|line| {
            let item = line
                .trim_start()
                .strip_prefix('-')?
                .split_whitespace()
                .next()?;
            Some(item.trim_matches(['"', '\'']))
        });
        self.add_entries(dir, items, pending);
        self.add_all_under(dir);
    }

    fn add_entries<'e>(
        &mut self,
        dir: &str,
        entries: impl Iterator<Item = &'e str>,
        pending: &mut Vec<EcoString>,
    ) {
        for name in entries {
            let Ok(path) = vfs::join(dir, name) else {
                continue;
            };
            match self.documents.probe(&path) {
                Some(Kind::Directory) => pending.push(path),
                Some(Kind::File) => {
                    self.files.insert(path);
                }
                None => self.searched.push(path),
            }
        }
    }

    /// Adds the paths that Flux includes for a directory without a kustomization file.
    fn add_generated(&mut self, dir: &str, pending: &mut Vec<EcoString>) {
        let tree = self.documents.tree().clone();
        // An unreadable directory is treated as empty.
        let _ = tree.walk(dir, &mut |path, kind| match kind {
            Kind::File => {
                if is_yaml(path) {
                    self.files.insert(path.into());
                }
                false
            }
            Kind::Directory => {
                let has_kustomization = self.kustomization_file(path).is_some();
                if has_kustomization {
                    pending.push(path.into());
                }
                !has_kustomization
            }
        });
    }
}

/// Returns the paths whose objects a kustomization file includes.
pub(crate) fn resources(file: &Kustomization) -> impl Iterator<Item = &str> {
    file.resources
        .iter()
        .chain(&file.components)
        .map(|item| item.text.as_str())
}

/// Returns the other paths that a kustomization file references.
pub(crate) fn other_inputs(file: &Kustomization) -> impl Iterator<Item = &str> {
    let patches = file.patches.iter().chain(&file.patches_json6902);
    let replacements = file.replacements.iter().filter_map(|source| match source {
        ReplacementSource::Path(item) => Some(item),
        ReplacementSource::Inline(_) => None,
    });

    let generators = file.config_maps.iter().chain(&file.secrets);
    file.patches_strategic_merge
        .iter()
        .chain(&file.crds)
        .chain(&file.configurations)
        .chain(&file.generators)
        .chain(&file.transformers)
        .chain(&file.validators)
        .chain(patches.filter_map(|patch| patch.path.as_ref()))
        .chain(replacements)
        .map(|item| item.text.as_str())
        .chain(generators.flat_map(generator_inputs))
}

/// Returns the input files of a ConfigMap or Secret generator.
fn generator_inputs(generator: &Generator) -> impl Iterator<Item = &str> {
    let files = generator.files.iter().map(|item| {
        let text = item.text.as_str();
        text.split_once('=').map_or(text, |(_, path)| path)
    });
    files.chain(generator.envs.iter().map(|item| item.text.as_str()))
}

/// Whether a path has a YAML extension.
pub(crate) fn is_yaml(path: &str) -> bool {
    path.ends_with(".yaml") || path.ends_with(".yml")
}

/// Returns the objects of one of Flux's kinds in a file.
fn flux_objects(documents: &Documents, file: &str, group: &str, kind: &str) -> Vec<Node> {
    if !is_yaml(file) {
        return Vec::new();
    }
    let mentions_group = documents
        .utf8_bytes(file)
        .is_ok_and(|bytes| memmem::find(&bytes, group.as_bytes()).is_some());
    let Some(Ok(objects)) = mentions_group.then(|| documents.objects(file)) else {
        return Vec::new();
    };
    let matching = objects.iter().filter(|node| is_of(node, group, kind));
    matching.cloned().collect()
}

fn is_of(object: &Node, group: &str, kind: &str) -> bool {
    let api_version = object.str_at(&["apiVersion"]).unwrap_or_default();
    object.str_at(&["kind"]) == Some(kind) && api_version.starts_with(group)
}
