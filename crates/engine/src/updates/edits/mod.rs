//! Explains each edit to a file that reaches a cluster.
//!
//! An edit is the cause of an update that the rendered objects show, an update of its own, such as
//! the version in a URL, or unexplained.

mod files;
pub(super) mod values;
pub(super) mod versions;

use std::cell::OnceCell;
use std::collections::HashSet;

use catalog::internal::{Unsized, VersionStep};
use ecow::EcoString;
use kubeapi::internal::image::ImageParts;
use model::ComponentId;
use transition::Compared;
use transition::internal::{EditedFile, ImageUpdate, Sides, Updates, VersionUpdate};
use vfs::Tree;

use self::files::{Edit, text_of};
use crate::account::{BuildInputs, changed_files};
use crate::{Comparison, Error, Project};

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
        let known = KnownSteps::new(updates);

        for (path, edits) in &self.files {
            let Some(component) = reader(&inputs, compared, path) else {
                continue;
            };

            // A new version of a chart in Git brings its files, as an archive would. The versions
            // in them still count, because Renovate raises a chart's patch number for any update.
            let is_published = chart_versions(trees, path).is_some_and(|it| known.contains(&it));
            if is_published && (path.ends_with(".md") || path.ends_with(".lock")) {
                continue;
            }

            let mut unexplained = Vec::new();
            for edit in edits.get_or_init(|| files::edits(self.comparison, trees, path)) {
                if !explain_edit(edit, path, component, &known, updates) && !is_published {
                    unexplained.push(edit.described.clone());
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

/// Adds the versions of an edit that no rendered update shows, and returns whether it consists of
/// nothing but updates.
fn explain_edit(
    edit: &Edit,
    path: &EcoString,
    component: ComponentId,
    known: &KnownSteps,
    updates: &mut Updates,
) -> bool {
    if let Some(texts) = &edit.texts
        && updates.images.iter().any(|image| selects(texts, image))
    {
        return true;
    }

    let mut is_explained = !edit.has_other_edits;
    let mut seen = HashSet::new();
    for found in &edit.versions {
        // The address of a download often has the version in its directory and in its file name.
        let numbers = found
            .versions
            .each_ref()
            .map(|it| catalog::internal::version_numbers(it));
        let size = VersionStep::of_tags(&found.versions[0], &found.versions[1]).size;
        let is_repeated =
            found.name.contains('/') && !seen.insert((numbers, size.name(), host(&found.name)));
        if is_repeated || known.contains(&found.versions) {
            continue;
        }

        if edit.is_secret {
            is_explained = false;
            continue;
        }
        updates.versions.push(VersionUpdate {
            component,
            name: if found.name.is_empty() {
                path
            } else {
                &found.name
            }
            .clone(),
            versions: found.versions.clone(),
            span: edit.described.span,
            object: None,
        });
    }
    is_explained
}

fn host(address: &str) -> &str {
    address.split('/').next().unwrap_or_default()
}

/// Whether two values are the old and the new image of an update, or their repositories.
fn selects(texts: &Sides<EcoString>, image: &ImageUpdate) -> bool {
    let Some(old) = &image.old else {
        return false;
    };
    let (from, to) = (ImageParts::new(old), ImageParts::new(&image.new));
    let is_whole = texts.base == *old && texts.head == image.new;
    if from.repository == to.repository {
        return is_whole;
    }

    // A chart may move its images to another registry, but that is nothing for a bot to decide.
    let is_repository = texts.base == from.repository && texts.head == to.repository;
    (is_whole || is_repository)
        && VersionStep::of_images(old, &image.new).kind == Some(Unsized::OtherImage)
}

/// Returns both versions of the nearest chart above a file whose version differs.
fn chart_versions(trees: Sides<&Tree>, path: &str) -> Option<[EcoString; 2]> {
    let directories = path.rmatch_indices('/').map(|(at, _)| &path[..=at]);

    directories.chain([""]).find_map(|directory| {
        let versions = trees.map(|tree| {
            let text = text_of(tree, &format!("{directory}Chart.yaml"))?;
            let chart = yaml::parse(&text, yaml::FileId::NONE, &yaml::Limits::MANIFEST).ok()?;
            chart.first()?.get("version")?.text().cloned()
        });
        let versions = versions.both().filter(|it| it.base != it.head)?;
        Some(versions.into_array())
    })
}

/// The old and new versions of the updates that the rendered objects show.
pub(super) struct KnownSteps(HashSet<[EcoString; 2]>);

impl KnownSteps {
    pub fn new(updates: &Updates) -> Self {
        let mut known = KnownSteps(HashSet::new());
        let charts = updates.charts.iter().map(|chart| &chart.versions);
        for [from, to] in charts.chain(updates.versions.iter().map(|it| &it.versions)) {
            known.0.insert(normalised(from, to));
        }

        for image in &updates.images {
            let Some(old) = &image.old else {
                continue;
            };
            let (from, to) = (ImageParts::new(old), ImageParts::new(&image.new));
            for (from, to) in [(from.tag, to.tag), (from.digest, to.digest)] {
                known
                    .0
                    .insert(normalised(from.unwrap_or_default(), to.unwrap_or_default()));
            }
        }
        known
    }

    pub fn contains(&self, [from, to]: &[EcoString; 2]) -> bool {
        self.0.contains(&normalised(from, to))
    }
}

/// Removes what charts often add to a tag: a leading `v`, and a digest.
fn normalised(from: &str, to: &str) -> [EcoString; 2] {
    [from, to].map(|version| {
        let tag = version.split('@').next().unwrap_or_default();
        tag.trim_start_matches('v').into()
    })
}
