//! Builds one HelmRelease during the walk.

use std::sync::Arc;

use ecow::EcoString;
use model::{ComponentKey, HelmReleaseSpec, Problem};
use yaml::Node;

use crate::apis::ApiQueries;
use crate::build::Outcome;
use crate::chart::{ChartRequest, LoadError};
use crate::compose::{self, Release, RenderError, Request, chart_span, version_span};
use crate::engine::{ComposedRelease, Engine};
use crate::extract::{Definitions, extract};
use crate::values::ValuesSource;
use crate::walk::build::{JobResult, state};
use crate::workspace::Workspace;

/// The resolved inputs of a HelmRelease.
#[derive(Clone)]
pub(crate) struct ReleaseInputs {
    /// The chart to load, or Flux's error for an invalid reference.
    pub chart: Result<Arc<ChartRequest>, EcoString>,
    /// The lookup result for each entry of `valuesFrom`.
    pub values: Vec<ValuesSource>,
    /// The cluster's Kubernetes version and APIs.
    pub capabilities: Arc<helm::Capabilities>,
    /// Whether post-renderers skip hooks by default, as in Helm 3.
    pub helm3: bool,
}

impl ReleaseInputs {
    /// Whether both inputs yield the same result. Only the APIs that the chart queried are
    /// compared.
    pub fn is_same(&self, other: &ReleaseInputs, api_queries: &ApiQueries) -> bool {
        self.chart == other.chart
            && self.values == other.values
            && self.helm3 == other.helm3
            && (Arc::ptr_eq(&self.capabilities, &other.capabilities)
                || api_queries.same_results(&self.capabilities, &other.capabilities))
    }
}

/// Loads the chart and renders the release.
pub(crate) fn build(
    workspace: &Workspace<'_>,
    key: &ComponentKey,
    object: &Node,
    spec: &HelmReleaseSpec,
    inputs: &ReleaseInputs,
) -> JobResult {
    let mut api_queries = ApiQueries::None;
    let usage = std::cell::RefCell::default();
    let rejected = |message: EcoString| RenderError::Rejected(message, chart_span(object));
    let release = match &inputs.chart {
        Err(message) => compose::from_error(rejected(message.clone())),
        Ok(chart) => match workspace.chart(chart) {
            Err(LoadError::Unavailable(reason)) => {
                compose::from_error(RenderError::Unknown(reason))
            }
            Err(LoadError::Failed(reason)) => {
                compose::from_error(RenderError::Failed(reason, chart_span(object)))
            }
            Err(LoadError::Absent(reason)) => {
                compose::from_error(RenderError::Absent(reason, version_span(object)))
            }
            Err(LoadError::Rejected(message)) => compose::from_error(rejected(message)),
            Ok(loaded) => {
                let request = Request {
                    key,
                    object,
                    spec,
                    loaded: &loaded,
                    provided: &inputs.values,
                    capabilities: &inputs.capabilities,
                    helm3: inputs.helm3,
                    settings: workspace.settings,
                    source_map: &workspace.source_map,
                    usage: &usage,
                };
                let release = match &workspace.cached {
                    Some(cached) => cached.release(&request, &inputs.capabilities),
                    None => compose::compose(&request),
                };
                if let Some(engine) = &workspace.settings.engine {
                    notify_hook(engine.as_ref(), &request, &release);
                }
                api_queries = match loaded.lists_apis {
                    true => ApiQueries::All,
                    false => release.api_queries.clone(),
                };
                release
            }
        },
    };
    let mut usage = usage.into_inner();
    if let (Some(chart), Ok(request)) = (usage.chart_with_contracts.take(), &inputs.chart) {
        usage.contracts = super::contracts::of_release(
            workspace,
            &chart,
            &request.location,
            &release.objects,
            chart_span(object),
        );
    }
    JobResult {
        definitions: Definitions {
            hook_events: release.hook_events,
            ..extract(&release.objects)
        },
        state: state(release.outcome, release.objects),
        problems: release.problems,
        usage,
        api_queries,
    }
}

/// Passes the final result to the render hook.
fn notify_hook(engine: &dyn Engine, request: &Request<'_>, release: &Release) {
    let object = |provided: &ValuesSource| match provided {
        ValuesSource::Object(object) => Some(object.clone()),
        _ => None,
    };
    let values: Vec<_> = request.provided.iter().map(object).collect();
    let message = release.problems.iter().find_map(|problem| match problem {
        Problem::Build { message, .. } => Some(message.as_str()),
        _ => None,
    });
    engine.release(&ComposedRelease {
        component: request.key,
        object: request.object,
        chart: request.loaded.package.chart(),
        values: &values,
        capabilities: request.capabilities,
        helm3: request.helm3,
        objects: match &release.outcome {
            Outcome::Rendered => Ok(&release.objects),
            Outcome::Partial(reason) | Outcome::Opaque(reason) => Err(reason),
            _ => Err(message.unwrap_or("a value is missing")),
        },
    });
}
