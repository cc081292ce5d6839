//! Resolves the chart reference of a HelmRelease.

use ecow::{EcoString, eco_format};
use model::{Reference, SourceKey};
use yaml::Node;

use crate::content::{Content, SourceTable};
use crate::objects::source::definition::SourceOptions;
use crate::objects::source::unresolved_part;
use crate::objects::spec::{has_inline_source, items, text};
use crate::release::chart::{
    BuildMetadata, ChartLocation, ChartRequest, Revision, SharedTree, UNKNOWN_HASH,
};
use crate::support::in_cluster::InCluster;

/// The result of resolving a chart reference.
pub(crate) enum ResolvedChart {
    /// The chart to load.
    Chart(Box<ChartRequest>),
    /// The chart is unavailable, for this reason.
    Unavailable(EcoString),
    /// The source is not defined.
    Missing(EcoString),
    /// Flux rejects the release with this message.
    Rejected(EcoString),
}

/// The spec of a HelmChart, or `spec.chart.spec` of a HelmRelease.
struct Template<'a> {
    spec: &'a Node,
    namespace: EcoString,
}

impl SourceTable<'_> {
    /// Resolves the chart of the HelmRelease `object` in `cluster`. `source` is its `sourceRef`
    /// or `chartRef`.
    pub fn chart(
        &mut self,
        cluster: &EcoString,
        object: &Node,
        source: Option<&Reference>,
    ) -> ResolvedChart {
        let set = |path: &[&str]| object.path(path).filter(|node| !node.is_null());
        let template = set(&["spec", "chart"]);
        let reference = set(&["spec", "chartRef"]);
        let (Some(source), false) = (source, template.is_some() == reference.is_some()) else {
            return ResolvedChart::Rejected(
                "invalid Chart reference: exactly one of spec.chart or spec.chartRef must be set"
                    .into(),
            );
        };

        let key = SourceKey::from(source);
        match template.and_then(|template| template.get("spec")) {
            Some(spec) if !object.get("spec").is_some_and(has_inline_source) => {
                let namespace = source.namespace.clone();
                self.resolve_template(cluster, &Template { spec, namespace })
            }
            _ => self.resolve_chart_ref(cluster, &key),
        }
    }

    /// Resolves a `chartRef`.
    fn resolve_chart_ref(&mut self, cluster: &EcoString, key: &SourceKey) -> ResolvedChart {
        if let Some(path) = self.tenant_chart(cluster, key, "")
            && let Some(location) = self.in_tenant(path)
        {
            return ResolvedChart::Chart(Box::new(ChartRequest {
                metadata: BuildMetadata::Unpublished,
                ..default_request(location)
            }));
        }

        if let Some(index) = self.workspace.override_index(key) {
            let entry = self.workspace.settings.overrides.get(index);
            let Some(entry) = entry else {
                return missing(key);
            };
            return chart(ChartLocation::Single(SharedTree(
                self.workspace.override_files(index, entry),
            )));
        }

        match key.kind.as_str() {
            "HelmChart" => {
                let Some(definition) =
                    self.definition(&InCluster::new(cluster.clone(), key.clone()))
                else {
                    return missing(key);
                };
                let object = definition.object;
                let Some(spec) = object.node.get("spec") else {
                    return missing(key);
                };
                let namespace = key.namespace.clone();
                self.resolve_template(cluster, &Template { spec, namespace })
            }
            "OCIRepository" => {
                let Some(definition) =
                    self.definition(&InCluster::new(cluster.clone(), key.clone()))
                else {
                    return missing(key);
                };
                let Some(url) = definition.url else {
                    return ResolvedChart::Unavailable(eco_format!("{key} has no URL"));
                };

                let ref_field = |field: &str| {
                    let path = ["spec", "ref", field];
                    text(definition.object.node.path(&path))
                };
                let revision = Revision {
                    digest: ref_field("digest"),
                    range: ref_field("semver"),
                    filter: ref_field("semverFilter"),
                    tag: ref_field("tag"),
                    layer: match definition.options {
                        SourceOptions::Layer(layer) => Some(layer),
                        _ => None,
                    },
                };

                let parts = [
                    &revision.digest,
                    &revision.range,
                    &revision.filter,
                    &revision.tag,
                ];
                if let Some(unresolved) = unresolved_part(parts.into_iter().flatten().chain([&url]))
                {
                    return ResolvedChart::Unavailable(eco_format!(
                        "the URL or revision of its source {key} contains {unresolved}"
                    ));
                }

                ResolvedChart::Chart(Box::new(ChartRequest {
                    metadata: BuildMetadata::Digest,
                    ..default_request(ChartLocation::Artifact { url, revision })
                }))
            }
            "ExternalArtifact" => match self.content(cluster, key) {
                Content::Tree(documents, _) => chart(ChartLocation::Single(SharedTree(documents))),
                Content::Unavailable(reason) | Content::Absent(reason) => unavailable(key, &reason),
                Content::Missing => missing(key),
            },
            kind => ResolvedChart::Rejected(eco_format!(
                "spec.chartRef.kind: Unsupported value: {kind:?}: supported values: \
                 \"OCIRepository\", \"HelmChart\", \"ExternalArtifact\""
            )),
        }
    }

    fn resolve_template(&mut self, cluster: &EcoString, template: &Template<'_>) -> ResolvedChart {
        let spec = template.spec;
        let field = |path: &[&str]| text(spec.path(path)).unwrap_or_default();
        let key = SourceKey {
            kind: text(spec.path(&["sourceRef", "kind"]))
                .unwrap_or_else(|| "HelmRepository".into()),
            namespace: template.namespace.clone(),
            name: field(&["sourceRef", "name"]),
        };

        let (name, version) = (field(&["chart"]), field(&["version"]));
        if let Some(unresolved) = unresolved_part([&name, &version, &key.name]) {
            return ResolvedChart::Unavailable(eco_format!(
                "its chart reference contains {unresolved}"
            ));
        }

        let values_files: Vec<EcoString> = items(spec.get("valuesFiles"))
            .filter_map(|file| text(Some(file)))
            .collect();
        // Listing only the default values file has no effect.
        let mut values_files = match values_files.as_slice() {
            [one] if vfs::normalize(one).is_ok_and(|one| one == "values.yaml") => Vec::new(),
            _ => values_files,
        };

        let location = match self.chart_location(cluster, &key, name, version) {
            Ok(location) => location,
            Err(resolved) => return resolved,
        };

        // In a packaged chart, values files are relative to the chart and not to its repository.
        let is_packaged = key.kind == "HelmRepository";
        if is_packaged && let ChartLocation::Files { path, .. } = &location {
            for file in &mut values_files {
                *file = vfs::join(path, file).unwrap_or_else(|_| file.clone());
            }
        }
        let is_unpublished = is_packaged && matches!(location, ChartLocation::Files { .. });
        let by_revision = !is_packaged
            && spec.str_at(&["reconcileStrategy"]) == Some("Revision")
            && matches!(location, ChartLocation::Files { .. });

        let mut metadata = Vec::new();
        if by_revision {
            metadata.push(UNKNOWN_HASH);
        }
        if !values_files.is_empty() {
            // The HelmChart's generation, which is 1 in a new cluster.
            metadata.push("1");
        }

        ResolvedChart::Chart(Box::new(ChartRequest {
            location,
            values_files,
            ignore_missing: spec.get("ignoreMissingValuesFiles").and_then(Node::as_bool)
                == Some(true),
            metadata: if is_unpublished {
                BuildMetadata::Unpublished
            } else if metadata.is_empty() {
                BuildMetadata::None
            } else {
                BuildMetadata::Packaged(metadata.join(".").into())
            },
        }))
    }

    fn chart_location(
        &mut self,
        cluster: &EcoString,
        key: &SourceKey,
        chart: EcoString,
        version: EcoString,
    ) -> Result<ChartLocation, ResolvedChart> {
        if key.kind != "HelmRepository" {
            return match self.content(cluster, key) {
                Content::Tree(documents, _) => Ok(ChartLocation::Files {
                    files: SharedTree(documents),
                    path: chart,
                }),
                Content::Unavailable(reason) | Content::Absent(reason) => {
                    Err(unavailable(key, &reason))
                }
                Content::Missing => Err(missing(key)),
            };
        }

        if let Some(path) = self.tenant_chart(cluster, key, &chart)
            && let Some(location) = self.in_tenant(path)
        {
            return Ok(location);
        }

        if let Some(index) = self.workspace.override_index(key)
            && let Some(entry) = self.workspace.settings.overrides.get(index)
        {
            return Ok(ChartLocation::Override {
                tree: SharedTree(self.workspace.override_files(index, entry)),
                chart,
                version,
            });
        }

        let id = InCluster::new(cluster.clone(), key.clone());
        let Some(definition) = self.definition(&id) else {
            return Err(missing(key));
        };
        let Some(url) = definition.url else {
            return Err(ResolvedChart::Unavailable(eco_format!(
                "its source {key} has no URL"
            )));
        };

        match unresolved_part([&url]) {
            Some(unresolved) => Err(ResolvedChart::Unavailable(eco_format!(
                "the URL or revision of its source {key} contains {unresolved}"
            ))),
            None => Ok(ChartLocation::Repository {
                url,
                chart,
                version,
            }),
        }
    }
}

fn default_request(location: ChartLocation) -> ChartRequest {
    ChartRequest {
        location,
        values_files: Vec::new(),
        ignore_missing: false,
        metadata: BuildMetadata::None,
    }
}

fn chart(location: ChartLocation) -> ResolvedChart {
    ResolvedChart::Chart(Box::new(default_request(location)))
}

fn missing(key: &SourceKey) -> ResolvedChart {
    ResolvedChart::Missing(if yaml::unknown::contains(&key.name) {
        "its source name contains an unknown value".into()
    } else {
        "its source is not defined".into()
    })
}

fn unavailable(key: &SourceKey, reason: &str) -> ResolvedChart {
    ResolvedChart::Unavailable(eco_format!("its source {key} is not available: {reason}"))
}
