//! Reads what the publisher of a chart states about it, and changes between its versions.

use std::sync::Arc;

use ecow::{EcoString, eco_format};
use helm::{Chart, Data};
use model::internal::{ValuePath, display_path};

use super::{Probe, knowledge, path};
use crate::heuristics::words::VERSION_KEYS;
use crate::release::chart::{ChartLocation, data};
use crate::{ChartContent, Mirror};

const CHANGES: &str = "artifacthub.io/changes";

/// The number of changed defaults that a render confirms. The record of reads decides on the others.
const MAX_CONFIRMED: usize = 6;

/// The statements in one version of a chart.
pub struct Published {
    /// The chart's name.
    pub name: EcoString,
    /// Its version, without build metadata.
    pub version: EcoString,
    /// `deprecated`.
    pub is_deprecated: bool,
    /// The annotation `artifacthub.io/changes`.
    pub changes: String,
    /// The path and text of each Markdown file.
    pub documents: Vec<(String, String)>,
    /// The statements of its subcharts, under each name that the paths of their templates can have.
    pub subcharts: Vec<(Vec<String>, Published)>,
}

impl Published {
    fn new(chart: &Chart, name: &str, version: &str) -> Self {
        let metadata = &chart.metadata;

        let mut documents = Vec::new();
        for file in chart.files.iter().filter(|it| it.name.ends_with(".md")) {
            let text = String::from_utf8_lossy(&file.data);
            documents.push((file.name.to_string(), text.into()));
        }

        let mut subcharts = Vec::new();
        for subchart in &chart.dependencies {
            let name = subchart.metadata.text_at("Name");
            let published = Published::new(subchart, &name, &subchart.metadata.text_at("Version"));
            subcharts.push((aliases(metadata, name), published));
        }

        Published {
            name: name.into(),
            version: version.split('+').next().unwrap_or_default().into(),
            is_deprecated: metadata.get("Deprecated") == Some(&Data::Bool(true)),
            changes: metadata
                .get("Annotations")
                .map(|it| it.text_at(CHANGES))
                .unwrap_or_default(),
            documents,
            subcharts,
        }
    }
}

/// Returns the aliases that a chart gives to a subchart, and the subchart's own name.
fn aliases(metadata: &Data, name: String) -> Vec<String> {
    let dependencies = metadata.items_at("Dependencies").iter();
    let mut names = Vec::from_iter(
        dependencies
            .filter(|dependency| dependency.text_at("Name") == name)
            .map(|dependency| dependency.text_at("Alias")),
    );
    names.push(name);
    names
}

impl Probe<'_> {
    /// Returns the statements of the chart.
    pub fn published(&self) -> Option<Published> {
        let loaded = self.inputs.chart.load().ok()?;
        Some(Published::new(
            loaded.package.chart(),
            &loaded.name,
            &loaded.version,
        ))
    }

    /// Returns the address of the chart's repository, and its name unless that is a registry.
    fn address(&self) -> Option<(EcoString, Option<&EcoString>)> {
        match &self.inputs.request.location {
            ChartLocation::Repository { url, chart, .. } if url.starts_with("oci://") => {
                Some((eco_format!("{}/{chart}", url.trim_end_matches('/')), None))
            }
            ChartLocation::Repository { url, chart, .. } => Some((url.clone(), Some(chart))),
            ChartLocation::Artifact { url, .. } => Some((url.clone(), None)),
            _ => None,
        }
    }

    /// Lists the versions of the chart in the first mirror that has it.
    pub fn versions(&self, mirrors: &[Arc<dyn Mirror>]) -> Vec<EcoString> {
        let Some((url, chart)) = self.address() else {
            return Vec::new();
        };
        let mut lists = mirrors
            .iter()
            .map(|it| chart.map_or_else(|| it.tags(&url), |chart| it.chart_versions(&url, chart)));
        lists.find(|it| !it.is_empty()).unwrap_or_default()
    }

    /// Fetches [`Published::changes`] of another version.
    pub fn changes_of(&self, mirrors: &[Arc<dyn Mirror>], version: &str) -> Option<String> {
        let (url, chart) = self.address()?;
        let fetch = |it: &Arc<dyn Mirror>| {
            chart.map_or_else(
                || it.oci_chart(&url, version),
                |chart| it.chart(&url, chart, version),
            )
        };
        let bytes = match mirrors.iter().find_map(fetch)? {
            ChartContent::Directory(tree) => tree.read("Chart.yaml").ok()?,
            ChartContent::Archive(bytes) => {
                let tree =
                    vfs::Tree::new(vfs::unpack_tar_gz(&bytes, vfs::ArchiveLimits::default()).ok()?);
                tree.read(&format!("{}/Chart.yaml", tree.list("").ok()?.first()?.name))
                    .ok()?
            }
        };

        let metadata = data::from_yaml(&String::from_utf8_lossy(&bytes)).ok()?;
        Some(
            metadata
                .get("annotations")
                .map(|it| it.text_at(CHANGES))
                .unwrap_or_default(),
        )
    }

    /// Returns the defaults that differ from those of `base` and reach an object, each with its old
    /// and new value if those are scalars. Versions of images are updates of their own.
    pub fn changed_defaults(
        &self,
        base: &Probe<'_>,
    ) -> Option<Vec<(EcoString, Option<[String; 2]>)>> {
        let (old, new, own) = (
            base.inputs.chart.load().ok()?,
            self.inputs.chart.load().ok()?,
            self.merged()?,
        );
        let (chart, mut keys) = (new.package.chart(), Vec::new());
        path::leaves(&chart.values, ValuePath::new(), false, &mut keys);

        for subchart in chart.dependencies.iter() {
            let prefix = (!subchart.is_library()).then(|| subchart.name().into());
            path::leaves(
                &subchart.values,
                prefix.into_iter().collect(),
                false,
                &mut keys,
            );
        }

        let keys = std::collections::BTreeSet::from_iter(keys.into_iter().map(|(key, _)| key));
        let mut changed = Vec::from_iter(keys.into_iter().filter_map(|key| {
            let values = [
                *knowledge::defaults(&old, &key).first()?,
                *knowledge::defaults(&new, &key).first()?,
            ];
            let last = key
                .last()
                .filter(|_| values[0] != values[1])?
                .to_lowercase();
            (path::get(&own, &key).is_none() && !VERSION_KEYS.matches(&last))
                .then_some((key, values))
        }));

        if !changed.is_empty() {
            self.experiment(|experiment| {
                experiment.renders.set(MAX_CONFIRMED);
                changed.retain(|(key, [old, _])| {
                    (0..key.len()).all(|at| experiment.reads.of(&key[..at]).may_read(&key[at]))
                        && experiment.render_with(key, Data::clone(old)).as_ref()
                            != Some(&experiment.reads.texts)
                });
                Some(())
            })?;
        }

        let describe = |(key, [old, new]): (ValuePath, [&Data; 2])| {
            (
                display_path(&key),
                path::printed(old).zip(path::printed(new)).map(Into::into),
            )
        };
        Some(changed.into_iter().map(describe).collect())
    }
}
