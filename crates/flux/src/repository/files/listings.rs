//! The files that a build would read, according to the kustomization files.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use ecow::EcoString;
use kustomize::Documents;
use vfs::{Kind, Subtree, Tree};
use yaml::SourceMap;

use super::ComponentFiles;
use crate::build::generate::FILE_NAMES;
use crate::repository::build_inputs::BuildInputs;
use crate::repository::unreached::{self, ancestors};

/// The parsed kustomization files of a repository.
pub struct Listings {
    documents: Arc<Documents>,
    /// The inputs of the kustomizations that [`Listings::is_deployable`] has followed.
    followed: Mutex<BuildInputs>,
}

fn open(tree: Tree) -> Arc<Documents> {
    Arc::new(Documents::new(tree, SourceMap::new()))
}

impl Listings {
    /// Prepares to read a repository.
    pub fn new(repository: &Tree) -> Self {
        let documents = open(repository.clone());
        Listings {
            followed: Mutex::new(BuildInputs::new(documents.clone())),
            documents,
        }
    }

    /// Returns the files that a kustomization includes by listing these paths.
    pub fn of_entries(&self, paths: &[EcoString]) -> BTreeSet<EcoString> {
        let mut inputs = BuildInputs::new(self.documents.clone());
        paths.iter().for_each(|path| inputs.add_path(path));
        inputs.origins().collect()
    }

    /// Returns the files of a component whose build has started, and of the components below it.
    /// Those that the files in `built` define are known, and have records of their own.
    pub fn of_unfinished(component: &ComponentFiles, built: &[EcoString]) -> Vec<EcoString> {
        let Some(reads) = &component.reads else {
            return Vec::new();
        };
        let mut inputs = BuildInputs::new(open(reads.artifact.clone()));
        inputs.add_component(&component.node);
        let known = inputs.files();
        let known = known.filter(|path| built.contains(&reads.artifact.origin(path)));
        inputs.add_descendants_except(known.cloned().collect());
        inputs.origins().collect()
    }

    /// Returns the files of a component and of those below it, if its artifact is a directory of
    /// the repository.
    pub fn of_unbuilt(&self, component: &ComponentFiles, root: &str) -> Vec<EcoString> {
        let documents = match Subtree::new(self.documents.tree().clone(), root) {
            _ if root.is_empty() => self.documents.clone(),
            Ok(directory) => open(Tree::new(directory)),
            Err(_) => return Vec::new(),
        };
        let mut inputs = BuildInputs::new(documents);
        inputs.add_component(&component.node);
        inputs.add_descendants_except(Default::default());
        let paths = inputs.files().map(|path| vfs::join(root, path));
        paths.flatten().collect()
    }

    /// Returns the name of the chart that contains a file.
    pub fn chart_of(&self, path: &str) -> Option<EcoString> {
        ancestors(path).find_map(|directory| self.chart_in(directory))
    }

    /// Returns the name of the chart whose `Chart.yaml` is in a directory.
    pub(crate) fn chart_in(&self, directory: &str) -> Option<EcoString> {
        let file = vfs::join(directory, "Chart.yaml").ok()?;
        if self.documents.probe(&file) != Some(Kind::File) {
            return None;
        }

        let (id, text) = self.documents.text(&file).ok()?;
        let documents = yaml::parse(&text, id, &yaml::Limits::MANIFEST).unwrap_or_default();
        let name = documents.first().and_then(|it| it.str_at(&["name"]));
        Some(name.unwrap_or_default().into())
    }

    /// Whether a file is evidently meant for a cluster: it is a manifest, or part of a
    /// kustomization or a chart, and is not among examples, tests or bootstrap files.
    pub fn is_deployable(&self, path: &str) -> bool {
        if self.documents.probe(path) != Some(Kind::File) {
            return false;
        }

        let is_chart = |directory: &&str| {
            vfs::join(directory, "Chart.yaml")
                .is_ok_and(|file| self.documents.probe(&file).is_some())
        };

        // The directory names inside a chart, such as `templates`, have another meaning.
        let chart = ancestors(path).filter(is_chart).last();
        if ancestors(chart.unwrap_or(path)).any(unreached::is_excluded) {
            return false;
        }
        if chart.is_some() {
            return !path.ends_with(".md");
        }

        self.is_build_input(path)
    }

    /// Like [`Listings::is_deployable`], in any directory. A pipeline can publish each of them.
    pub fn may_be_published(&self, path: &str) -> bool {
        if self.documents.probe(path) != Some(Kind::File) || path.ends_with(".md") {
            return false;
        }
        self.chart_of(path).is_some() || self.is_build_input(path)
    }

    fn is_build_input(&self, path: &str) -> bool {
        let mut inputs = crate::support::memo::lock(&self.followed);
        for directory in ancestors(path).chain([""]) {
            let mut names = FILE_NAMES.iter().flat_map(|it| vfs::join(directory, it));
            if names.any(|file| self.documents.probe(&file).is_some()) {
                inputs.add_directory(directory);
            }
        }

        inputs.contains(path) || unreached::has_objects(&self.documents, path)
    }
}
