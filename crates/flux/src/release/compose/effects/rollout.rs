//! Decides whether helm-controller upgrades a release, and renders the upgrades in between.

use helm::Data;
use model::internal::UNKNOWN_HASH;
use model::{Rendered, State};
use yaml::{Node, SourceMap};

use super::layers::Layers;
use super::{Inputs, Probe};
use crate::build::Outcome;
use crate::objects::spec::items;
use crate::release::chart::BuildMetadata;
use crate::release::compose::values::provided_text;
use crate::release::compose::{Action, compose};

/// The fields of a HelmRelease, besides its chart and values, whose change causes an upgrade.
const TRIGGERS: [&[&str]; 3] = [
    &["spec", "postRenderers"],
    &["spec", "commonMetadata"],
    &["metadata", "annotations", "reconcile.fluxcd.io/forceAt"],
];

/// A release whose parts come from different revisions.
pub struct Mixture<'a> {
    /// The revision of the chart.
    pub chart: Probe<'a>,
    /// The revision of the HelmRelease.
    pub spec: Probe<'a>,
    /// The revision of the ConfigMaps and Secrets that both name in `valuesFrom`.
    pub sources: Probe<'a>,
    /// The head, which determines the Helm action.
    pub head: Probe<'a>,
}

impl Mixture<'_> {
    /// Returns the objects, or `None` if the release does not render.
    pub fn render(&self) -> Option<State> {
        let mut inputs = Inputs {
            request: self.chart.inputs.request.clone(),
            chart: self.chart.inputs.chart.clone(),
            ..self.spec.inputs.clone()
        };

        let other = self.sources.inputs;
        for (own, provided) in inputs.spec.values_from.iter().zip(&mut inputs.provided) {
            let mut others = other.spec.values_from.iter().zip(&other.provided);
            let wanted = (&own.reference.kind, &own.reference.name);
            if let Some((_, source)) =
                others.find(|(it, _)| (&it.reference.kind, &it.reference.name) == wanted)
            {
                provided.clone_from(source);
            }
        }

        // The text of one revision must not enter the source map of the other.
        let probe = Probe {
            inputs: &inputs,
            source_map: &SourceMap::new(),
            action: self.head.effective_action(),
            ..self.spec
        };
        let release = probe.with_values(|request, _| Some(compose(request)))?;
        let objects = Rendered {
            objects: release.objects,
        };
        match release.outcome {
            Outcome::Rendered => Some(State::Rendered(objects)),
            Outcome::Partial(reason) => Some(State::Partial(objects, reason)),
            _ => None,
        }
    }
}

impl Probe<'_> {
    /// Whether the HelmRelease differs from `base` in anything but its chart that Helm applies.
    pub fn has_new_spec(&self, base: &Probe<'_>) -> bool {
        let values: [&[&str]; 2] = [&["spec", "values"], &["spec", "valuesFrom"]];
        values
            .iter()
            .chain(&TRIGGERS)
            .any(|path| self.differs_at(base, path))
    }

    /// Whether new values or post-renderers cause an upgrade. Moving a value between layers does not.
    pub fn has_new_settings(&self, base: &Probe<'_>) -> bool {
        if !self.has_new_spec(base) && self.inputs.provided == base.inputs.provided {
            return false;
        }
        TRIGGERS.iter().any(|path| self.differs_at(base, path))
            || self.user_values() != base.user_values()
    }

    /// Whether the chart has another version than in `base`, as helm-controller sees it.
    pub fn has_new_version(&self, base: &Probe<'_>) -> bool {
        let (old, new) = (&base.inputs.request, &self.inputs.request);
        // With values files, the version has the generation of the HelmChart.
        if old.metadata != new.metadata
            || !new.values_files.is_empty() && self.differs_at(base, &["spec", "chart"])
        {
            return true;
        }
        let version = |probe: &Probe<'_>| Some(probe.inputs.chart.load().ok()?.version.clone());
        !self.has_chart_of(base)
            && (matches!(
                new.metadata,
                BuildMetadata::Digest | BuildMetadata::Unpublished
            ) || self.follows_revision()
                || version(self) != version(base))
    }

    /// Whether the version of the chart contains the revision of its source.
    pub fn follows_revision(&self) -> bool {
        matches!(&self.inputs.request.metadata, BuildMetadata::Packaged(text) if text.contains(UNKNOWN_HASH))
    }

    /// Returns the objects of the next revision, if the chart reads that number.
    pub fn next_revision(&self) -> Option<Vec<std::sync::Arc<model::Object>>> {
        let live = self.live.and_then(|live| live.result.as_ref());
        if !live.unwrap_or(&self.inputs.installation).reads.revision {
            return None;
        }

        let next = self
            .effective_action()
            .map_or(Action::UPGRADE, |current| Action {
                revision: current.revision + 1,
                ..current.clone()
            });
        Some(self.render_for(&next)?.objects)
    }

    /// Whether the same chart finds an API in `.Capabilities` that it did not find in `base`.
    pub fn finds_new_api(&self, base: &Probe<'_>) -> bool {
        let (old, new) = (&base.inputs.capabilities, &self.inputs.capabilities);
        let queries = &self.inputs.installation.api_queries;
        let is_new =
            |api: &String| queries.includes(api) && old.api_versions.binary_search(api).is_err();

        self.has_chart_of(base)
            && old.kube_version == new.kube_version
            && new.api_versions.iter().any(is_new)
    }

    pub(super) fn differs_at(&self, base: &Probe<'_>, path: &[&str]) -> bool {
        self.inputs.object.path(path) != base.inputs.object.path(path)
    }

    /// Returns the merged documents of values, and the entries of `valuesFrom` that have no
    /// readable document, each with its text. This does not load the chart.
    fn user_values(&self) -> (Data, Vec<(&Node, Option<ecow::EcoString>)>) {
        let Inputs {
            object, provided, ..
        } = self.inputs;
        let mut others = Vec::new();
        for (entry, source) in items(object.path(&["spec", "valuesFrom"])).zip(provided) {
            let text = source
                .object()
                .and_then(|source| provided_text(entry, &source.node, self.source_map));
            if text.is_none() || entry.get("targetPath").is_some() {
                others.push((entry, text.map(|(text, _)| text)));
            }
        }

        (
            Layers::new(object, provided, None, self.source_map).merged(),
            others,
        )
    }
}
