//! Explains each edit to a file that reaches a cluster.
//!
//! An edit is the cause of an update that the rendered objects show, an update of its own, such as
//! the version in a URL, or unexplained.

mod files;
mod flux_release;
pub(super) mod known;
pub(super) mod values;
pub(super) mod versions;

use std::cell::OnceCell;
use std::collections::HashSet;

use catalog::internal::version_numbers;
use ecow::EcoString;
use model::{ComponentId, Identity};
use transition::Compared;
use transition::internal::{ChartUpdate, EditedFile, Sides, Updates, VersionUpdate};
use vfs::Tree;

use self::files::Edit;
use self::known::KnownSteps;
use self::versions::Replacement;
use crate::account::{BuildInputs, changed_files};
use crate::{Comparison, Error, Project};

/// The endings of a chart's files that only mention versions.
const DESCRIPTIVE_FILES: &[&str] = &[".md", ".lock", "NOTES.txt"];

/// The files that differ. Clusters share them, so each is read once.
pub(super) struct ChangedFiles<'a> {
    comparison: &'a Comparison,
    projects: Sides<&'a Project>,
    files: Vec<(EcoString, OnceCell<Vec<Edit>>)>,
}

impl<'a> ChangedFiles<'a> {
    pub fn new(comparison: &'a Comparison, projects: Sides<&'a Project>) -> Result<Self, Error> {
        let paths = changed_files(projects)?.into_iter();
        Ok(ChangedFiles {
            comparison,
            projects,
            files: paths.map(|path| (path, OnceCell::new())).collect(),
        })
    }

    /// Adds the further versions and the unexplained edits of an entrypoint to its `updates`.
    pub fn explain(&self, compared: Compared<'_>, updates: &mut Updates) {
        let trees = self.projects.map(Project::tree);
        let inputs = Sides {
            base: BuildInputs::new(self.projects.base, self.comparison.base(), compared.base),
            head: BuildInputs::new(self.projects.head, self.comparison.head(), compared.head),
        };
        let known = KnownSteps::new(compared, updates);

        for (path, edits) in &self.files {
            let Some(component) = reader(&inputs, compared, path) else {
                continue;
            };

            // A new version of a chart in Git brings its files, as an archive would. The versions
            // in them still count, because Renovate raises a chart's patch number for any update.
            let mut charts = updates.charts.iter();
            let is_in_new_chart =
                charts.any(|it| it.release == component && brings(it, trees.head, path));
            if is_in_new_chart && DESCRIPTIVE_FILES.iter().any(|end| path.ends_with(end)) {
                continue;
            }

            let mut unexplained = Vec::new();
            for edit in edits.get_or_init(|| files::edits(self.comparison, trees, path)) {
                let manifest = edit.manifest.as_ref().filter(|it| !is_input(compared, it));
                if selects_image(edit, manifest, &known) {
                    continue;
                }

                let mut versions = further_versions(edit, manifest, &known);
                let hides_version = edit.is_secret && !versions.is_empty();
                let mentions_version = edit.is_prose && !versions.is_empty();
                if hides_version || (edit.has_other_edits || mentions_version) && !is_in_new_chart {
                    unexplained.push(edit.described.clone());
                }
                if hides_version || mentions_version {
                    versions.clear();
                }

                for Replacement { name, versions } in versions {
                    let name = if name.is_empty() { path } else { name };
                    updates.versions.push(VersionUpdate {
                        component,
                        name: name.clone(),
                        versions: versions.clone(),
                        span: edit.described.span,
                        object: None,
                    });
                }
            }

            if !unexplained.is_empty() {
                updates.unexplained.push(EditedFile {
                    component,
                    path: path.clone(),
                    edits: unexplained,
                });
            }
        }
    }
}

/// Returns a component of the head that reads a file, or whose predecessor did.
fn reader(
    inputs: &Sides<BuildInputs<'_>>,
    compared: Compared<'_>,
    path: &str,
) -> Option<ComponentId> {
    if let Some(component) = inputs.head.reader(path) {
        return Some(component);
    }

    let old = inputs.base.reader(path)?;
    let mut pairs = compared.transition.components.iter();
    let successor = pairs
        .find(|pair| pair.base == Some(old))
        .and_then(|pair| pair.head);
    let root = compared.head.iter().next().map(|(id, _)| id);
    successor.or(root)
}

/// Whether a file that a release reads is a part of the update of its chart or of a subchart.
fn brings(chart: &ChartUpdate, tree: &Tree, path: &str) -> bool {
    if !chart.is_subchart {
        return true;
    }

    // `helm dependency update` writes these files into the parent.
    let file = path.rsplit('/').next().unwrap_or(path);
    let is_archive = |version: &EcoString| file == format!("{}-{version}.tgz", chart.name);
    if matches!(file, "Chart.lock" | "requirements.lock") || chart.versions.iter().any(is_archive) {
        return true;
    }

    // A subchart's directory can have any name, and with `file://` any location.
    let mut directories = path.match_indices('/').map(|(end, _)| &path[..end]);
    directories.any(|directory| files::is_chart_of(chart, tree, directory))
}

/// Whether the values of an object can reach other objects.
fn is_input(compared: Compared<'_>, object: &Identity) -> bool {
    if !matches!(object.kind.as_str(), "ConfigMap" | "Secret") {
        let groups = ["fluxcd", "config.k8s.io", "kix.run"];
        return groups.iter().any(|part| object.group.contains(part));
    }

    compared.head.components.iter().any(|component| {
        let sources = component.variable_sources().iter();
        let mut sources = sources.chain(component.value_sources());
        sources.any(|it| it.reference.kind == object.kind && it.reference.name == object.name)
    })
}

/// Whether the whole value is an updated image, or its tag, digest or repository.
fn selects_image(edit: &Edit, manifest: Option<&Identity>, known: &KnownSteps<'_>) -> bool {
    let Some(texts @ [old, new]) = &edit.texts else {
        return false;
    };

    // A number of replicas can equal a tag by chance. A whole image cannot, wherever it is.
    let is_number = old.parse::<f64>().is_ok();
    let scope = if new.contains('/') { None } else { manifest };
    !is_number && known.explains(texts, scope)
}

/// Returns the versions of an edit that no rendered update shows.
fn further_versions<'a>(
    edit: &'a Edit,
    manifest: Option<&Identity>,
    known: &KnownSteps<'_>,
) -> Vec<&'a Replacement> {
    let mut addresses = HashSet::new();

    let mut found = Vec::new();
    for replacement in &edit.versions {
        let Replacement { name, versions } = replacement;

        // The address of a download often has the version in its directory and in its file name.
        let directory = name.rsplit_once('/').map(|(parent, _)| parent);
        let numbers = versions.each_ref().map(|it| version_numbers(it));
        let is_repeated = addresses.contains(&(directory, numbers.clone()));
        addresses.insert((Some(name.as_str()), numbers));

        if !is_repeated && !known.explains(versions, manifest) {
            found.push(replacement);
        }
    }
    found
}
