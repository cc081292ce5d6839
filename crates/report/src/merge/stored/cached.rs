//! The part of a report that concerns one entrypoint, for the cache.
//!
//! It adds to what a shard stores, because the JSON report is restored from it too, and because its
//! findings are grouped with ones that were never stored.

use std::collections::BTreeSet;

use model::{Repository, SourceKey};
use serde::{Deserialize, Serialize};

use super::record::Recorder;
use super::restore::{Positions, component_key, location};
use super::{Entrypoint, Position};
use crate::coverage::Gaps;
use crate::coverage::reach::{self, Reach, ReachedByFile};
use crate::fingerprint::Key;
use crate::json::TimingResult;
use crate::resolved::{self, Report};

/// Everything that the formats say about one entrypoint.
#[derive(Serialize, Deserialize)]
pub struct Cached {
    entrypoint: Entrypoint,
    positions: Vec<Position>,
    /// The key and the cause of each finding.
    identities: Vec<(Key, Option<String>)>,
    components: Vec<Inputs>,
    kube_release: Option<String>,
    timing: Option<TimingResult>,
    gaps: Option<Gaps>,
    reached: ReachedByFile,
    unreached: usize,
}

#[derive(Serialize, Deserialize)]
struct Inputs {
    parent: Option<String>,
    cluster: String,
    source: Option<[String; 3]>,
    path: Option<String>,
    error: Option<String>,
}

impl Cached {
    /// Extracts the entrypoint with an index in `repository`. The caller must check it for secrets.
    pub fn new(report: &Report, repository: &Repository, index: usize) -> Option<Self> {
        let rendered = repository.worlds.get(index)?;
        let own = report
            .entrypoints
            .iter()
            .find(|it| it.path == rendered.entrypoint)?;
        let mut recorder = Recorder {
            paths: &str::to_owned,
            redact: &str::to_owned,
            indices: Default::default(),
            run: Default::default(),
        };

        let components = own
            .components
            .iter()
            .map(|resolved::Component { inputs, .. }| Inputs {
                parent: inputs.parent.as_ref().map(ToString::to_string),
                cluster: inputs.cluster.to_string(),
                source: inputs
                    .source
                    .as_ref()
                    .map(|it| [&it.kind, &it.namespace, &it.name].map(String::from)),
                path: inputs.path.as_ref().map(String::from),
                error: inputs.error.clone(),
            });
        let identities = own
            .findings
            .iter()
            .map(|it| (it.key.clone(), it.cause.as_ref().map(String::from)));

        Some(Cached {
            entrypoint: recorder.entrypoint(own),
            positions: recorder.run.positions,
            identities: identities.collect(),
            components: components.collect(),
            kube_release: own.kube_release.as_ref().map(String::from),
            timing: own.timing.as_ref().map(crate::document::timing),
            gaps: report
                .coverage
                .0
                .iter()
                .find(|it| it.entrypoint == own.name())
                .cloned(),
            reached: reach::reached_by(rendered, &repository.texts),
            unreached: rendered.unreached.iter().map(reach::unreached).sum(),
        })
    }

    /// Whether a finding fails a run with the given threshold.
    pub fn fails(&self, threshold: lint::Severity) -> bool {
        self.entrypoint
            .findings
            .iter()
            .any(|it| it.can_fail && it.severity >= threshold)
    }

    /// Whether the baseline suppresses a finding.
    pub fn uses_baseline(&self) -> bool {
        self.entrypoint.suppressed > 0
    }

    fn restore(&self) -> Option<resolved::Entrypoint> {
        let positions = Positions(self.positions.iter().map(location).collect::<Option<_>>()?);
        let mut restored = positions.entrypoint(&self.entrypoint, &BTreeSet::new())?;
        restored.kube_release = self.kube_release.as_ref().map(Into::into);
        restored.stored_timing.clone_from(&self.timing);

        for (finding, (key, cause)) in restored.findings.iter_mut().zip(&self.identities) {
            finding.key = key.clone();
            finding.cause = cause.as_ref().map(Into::into);
        }
        for (resolved::Component { inputs, .. }, stored) in
            restored.components.iter_mut().zip(&self.components)
        {
            inputs.parent = stored.parent.as_deref().map(component_key);
            inputs.cluster = stored.cluster.as_str().into();
            inputs.source = stored
                .source
                .as_ref()
                .map(|[kind, namespace, name]| SourceKey {
                    kind: kind.into(),
                    namespace: namespace.into(),
                    name: name.into(),
                });
            inputs.path = stored.path.as_ref().map(Into::into);
            inputs.error.clone_from(&stored.error);
        }
        Some(restored)
    }
}

impl Report {
    /// Adds the entrypoints that `repository` lacks, each after its position, in ascending order.
    /// Returns `None` if one is damaged.
    pub fn with_cached(
        mut self,
        cached: &[(usize, &Cached)],
        repository: &Repository,
    ) -> Option<Self> {
        if cached.is_empty() {
            return Some(self);
        }

        let (mut reached, mut unreached) = (ReachedByFile::new(), 0);
        for rendered in &repository.worlds {
            reach::add(&mut reached, reach::reached_by(rendered, &repository.texts));
            unreached += rendered
                .unreached
                .iter()
                .map(reach::unreached)
                .sum::<usize>();
        }
        for (position, cached) in cached {
            self.entrypoints.insert(*position, cached.restore()?);
            self.coverage.0.extend(cached.gaps.clone());
            reach::add(&mut reached, cached.reached.clone());
            unreached += cached.unreached;
        }

        let names = Vec::from_iter(self.entrypoints.iter().map(resolved::Entrypoint::name));
        self.coverage
            .0
            .sort_by_cached_key(|gaps| names.iter().position(|it| *it == gaps.entrypoint));
        self.coverage.1 = Reach::new(&reached, unreached);
        Some(self)
    }
}
