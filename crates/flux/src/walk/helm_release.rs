//! Builds one HelmRelease during the walk.

use std::sync::Arc;

use ecow::EcoString;
use model::internal::FetchCause;
use model::{ComponentKey, HelmReleaseSpec, Problem};
use yaml::{Node, SourceMap};

use crate::build::Outcome;
use crate::cache::{ReleaseRequest, Rendered};
use crate::extract::extract;
use crate::inputs::engine::{ComposedRelease, Engine};
use crate::inputs::mirror::FailedRequest;
use crate::objects::apis::ApiQueries;
use crate::objects::values::ValuesSource;
use crate::release::chart::{ChartLocation, ChartRequest, LazyChart, LoadError};
use crate::release::compose::effects::Inputs;
use crate::release::compose::{self, Release, RenderError, Request, chart_span};
use crate::support::usage::Usage;
use crate::walk::build::{JobResult, state};
use crate::walk::component::Slot;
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
    /// Whether another component reads one of its Secrets.
    pub needs_secret_values: bool,
    /// Whether another release in the same batch has the same chart.
    pub shares_chart: bool,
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

/// What the render of a release yields besides its objects.
#[derive(Default)]
pub(crate) struct ReleaseState {
    /// The events of the chart's hooks.
    pub hook_events: Vec<EcoString>,
    /// Whether digests replace the values of the Secrets, because the build was stored.
    pub has_digests: bool,
    /// The inputs, if the chart is available.
    pub inputs: Option<Arc<Inputs>>,
    /// The failed request, if it is not.
    pub unfetched: Option<Box<FailedRequest>>,
}

/// Renders the release, or reuses an earlier result.
pub(crate) fn build(
    workspace: &Workspace<'_>,
    key: &ComponentKey,
    object: &Arc<Node>,
    spec: &HelmReleaseSpec,
    inputs: &ReleaseInputs,
) -> JobResult {
    let request = inputs.chart.clone().map_err(LoadError::Rejected);
    let mut reads = None;
    let chart = request.and_then(|request| {
        let chart;
        (chart, reads) = workspace.chart(&request);
        Ok((chart?, request))
    });

    let rendered = chart
        .clone()
        .and_then(|(chart, _)| render(workspace, key, (object, spec), inputs, &chart));
    let unfetched = match &rendered {
        Err(LoadError::Unfetched(failed)) => Some(failed.clone()),
        _ => None,
    };

    let Rendered {
        mut release,
        mut usage,
        has_digests,
    } = rendered.unwrap_or_else(|error| Rendered {
        release: compose::from_error(match error {
            LoadError::Unavailable(reason) => RenderError::Unknown(reason),
            LoadError::Unfetched(failed) if failed.error.cause == FetchCause::NotRequested => {
                RenderError::Unknown(failed.error.reason)
            }
            // The end of the walk decides whether Flux fails too.
            LoadError::Unfetched(failed) => {
                RenderError::Failed(failed.error.reason, chart_span(object))
            }
            LoadError::Filtered(reason) => RenderError::Failed(reason, chart_span(object)),
            LoadError::Rejected(message) => RenderError::Rejected(message, chart_span(object)),
        }),
        usage: Usage::default(),
        has_digests: false,
    });

    let own = chart.ok().map(|(chart, request)| Inputs {
        key: key.clone(),
        object: Node::clone(object),
        spec: spec.clone(),
        request,
        chart,
        provided: inputs.values.clone(),
        capabilities: inputs.capabilities.clone(),
        helm3: inputs.helm3,
        installation: Arc::new(release.clone()),
    });
    if let Some(own) = &own {
        own.locate_problems(&mut usage, &mut release.problems, &workspace.source_map);
    }

    if let (Some(chart), Ok(request)) = (usage.chart_with_contracts.take(), &inputs.chart) {
        usage.contracts = super::contracts::of_release(
            workspace,
            &chart,
            &request.location,
            &release.objects,
            chart_span(object),
        );
    }

    if let Ok(request) = &inputs.chart
        && let ChartLocation::Files { files, path } = &request.location
    {
        let (tree, span) = (files.tree(), chart_span(object));
        super::contracts::add_of_source(
            workspace,
            tree,
            &release.objects,
            span,
            &mut usage.contracts,
        );

        if release.outcome == Outcome::Failed {
            let chart = match tree.probe(path) {
                Some(_) => vfs::join(path, "Chart.yaml"),
                None => vfs::normalize(path),
            };
            let values = request.values_files.iter().map(|file| vfs::normalize(file));
            usage.exclusions = workspace.exclusions(tree, values.chain([chart]).flatten());
        }
    }

    JobResult {
        definitions: extract(&release.objects, &workspace.summaries),
        release: ReleaseState {
            hook_events: release.hook_events,
            has_digests,
            inputs: own.map(Arc::new),
            unfetched,
        },
        state: state(release.outcome, release.objects),
        problems: release.problems,
        usage,
        api_queries: release.api_queries,
        reads,
    }
}

/// Replaces the installation of a release with its result in a running cluster, if there is one.
pub(super) fn use_live_result(workspace: &Workspace<'_>, entrypoint: &EcoString, slot: &mut Slot) {
    let (Some(all), Some(inputs)) = (workspace.live_releases, &slot.release.inputs) else {
        return;
    };
    let Some(live) = all.get(entrypoint, &slot.flux_cluster, &slot.key) else {
        return;
    };
    let Some(result) = live.result.clone().filter(|_| live.has_inputs(inputs)) else {
        return;
    };

    // Only the installation looks for unread values, but its violations of a schema are obsolete.
    let is_unread = |problem: &Problem| matches!(problem, Problem::UnreadValues { .. });
    slot.problems.retain(is_unread);
    slot.problems
        .extend(result.problems.into_iter().filter(|it| !is_unread(it)));
    if !inputs.installation.has_objects() && result.outcome != Outcome::Failed {
        slot.usage.value_problems.clear();
        slot.usage.value_spans.clear();
    }

    workspace.source_map.include(&live.source_map);
    slot.definitions = extract(&result.objects, &workspace.summaries);
    slot.release.hook_events = result.hook_events;
    slot.release.has_digests = false;
    slot.state = state(result.outcome, result.objects);
}

fn render(
    workspace: &Workspace<'_>,
    key: &ComponentKey,
    (object, spec): (&Arc<Node>, &HelmReleaseSpec),
    inputs: &ReleaseInputs,
    chart: &LazyChart,
) -> Result<Rendered, LoadError> {
    let run = |source_map: &Arc<SourceMap>| {
        let usage = std::cell::RefCell::default();
        let loaded = chart.load()?;
        let request = Request {
            key,
            object,
            spec,
            loaded: &loaded,
            chart: inputs.chart.as_deref().ok(),
            provided: &inputs.values,
            capabilities: &inputs.capabilities,
            helm3: inputs.helm3,
            action: None,
            settings: workspace.settings,
            source_map,
            usage: &usage,
            reads: Default::default(),
        };

        let release = compose::compose(&request);
        if let Some(engine) = &workspace.settings.engine {
            notify_hook(engine.as_ref(), &request, &release);
        }
        if !inputs.shares_chart && !release.api_queries.may_change(&inputs.capabilities) {
            chart.unload_if_used_once();
        }

        Ok(Rendered {
            release,
            usage: usage.into_inner(),
            has_digests: false,
        })
    };

    let Some(cached) = &workspace.cached else {
        return run(&workspace.source_map);
    };

    let request = ReleaseRequest {
        key,
        object,
        values: &inputs.values,
        chart,
        capabilities: &inputs.capabilities,
        helm3: inputs.helm3,
        needs_secret_values: inputs.needs_secret_values
            || workspace
                .compared_secrets
                .is_some_and(|all| all.contains(key)),
    };
    cached.release(&request, run)
}

/// Passes the final result to the render hook.
fn notify_hook(engine: &dyn Engine, request: &Request<'_>, release: &Release) {
    let object = |provided: &ValuesSource| provided.object().cloned();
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
