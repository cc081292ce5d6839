//! The state of a component during the walk: its spec, inputs and latest result.

use std::sync::Arc;

use ecow::{EcoString, eco_format};
use kustomize::Documents;
use model::{ComponentKey, HelmReleaseSpec, KustomizationSpec, Object, Problem, Spec, State};
use yaml::Node;

use crate::content::{Content, ResolvedChart, SourceTable};
use crate::extract::Definitions;
use crate::objects::values::{Values, ValuesSource};
use crate::objects::{apis, spec};
use crate::repository::files::Reads;
use crate::support::usage::Usage;
use crate::walk::build::{self, Job};
use crate::walk::fixpoint::ROOT;
use crate::walk::helm_release::{self, ReleaseState};
use crate::walk::plan::{ComponentInputs, KustomizationInputs, Plan};
use crate::workspace::submodules;

/// Maximum number of builds before a component is considered not to converge. Each link in a
/// chain of substitution sources needs one more build.
const MAX_BUILDS: usize = 32;
/// Maximum nesting depth of components.
pub(super) const MAX_DEPTH: usize = 64;

/// The state of one component during the walk.
pub(crate) struct Slot {
    pub key: ComponentKey,
    /// The cluster that contains its Flux object.
    pub flux_cluster: EcoString,
    /// The cluster its objects are applied to.
    pub target_cluster: EcoString,
    /// Its Flux object, unless it is an implied root.
    pub object: Option<Arc<Object>>,
    /// The effective Flux object for the build.
    pub node: Arc<Node>,
    pub spec: Spec,
    pub suspended: bool,
    /// Whether it is built even if it is suspended or not applied.
    pub builds_inactive: bool,
    /// Components that apply it, in order.
    pub parents: Vec<usize>,
    pub depth: usize,
    /// Whether it is reachable from the root in this round.
    pub reachable: bool,
    /// Whether its source was defined in any round so far.
    pub had_source: bool,
    /// Whether it exceeded a limit and is not built again.
    pub refused: bool,
    plan: Option<Plan>,
    /// The number of times that it was built.
    pub builds: usize,
    /// The API queries of the last build.
    pub api_queries: apis::ApiQueries,
    pub state: State,
    pub problems: Vec<Problem>,
    pub usage: Usage,
    pub reads: Option<Reads>,
    pub definitions: Arc<Definitions>,
    pub release: ReleaseState,
}

/// The behaviour of kustomize-controller that depends on its version and flags.
#[derive(Clone, Copy)]
pub(crate) struct KustomizeController {
    pub strict: bool,
    pub replaces_images: bool,
}

/// The cluster properties that affect a HelmRelease.
pub(crate) struct Cluster {
    pub capabilities: Arc<helm::Capabilities>,
    pub helm3: bool,
}

impl Slot {
    /// Creates a component with an empty spec.
    pub fn new(flux_cluster: EcoString, key: ComponentKey, depth: usize) -> Self {
        let node = Arc::new(Node::map::<EcoString>([]));
        Slot {
            spec: spec::read(&key, &node),
            key,
            target_cluster: flux_cluster.clone(),
            flux_cluster,
            object: None,
            node,
            suspended: false,
            builds_inactive: false,
            parents: Vec::new(),
            depth,
            reachable: false,
            had_source: false,
            refused: false,
            plan: None,
            builds: 0,
            api_queries: apis::ApiQueries::default(),
            state: State::Opaque("not built yet".into()),
            problems: Vec::new(),
            usage: Usage::default(),
            reads: None,
            definitions: Arc::default(),
            release: ReleaseState::default(),
        }
    }

    /// Sets the component's Flux object.
    pub fn define(&mut self, object: &Arc<Object>) {
        self.set_effective_object(object.node.clone());
        self.object = Some(object.clone());
    }

    /// Sets the effective Flux object without recording a manifest for it.
    pub fn set_effective_object(&mut self, node: Arc<Node>) {
        // Every round defines all components again.
        if Arc::ptr_eq(&self.node, &node) {
            return;
        }
        self.spec = spec::read(&self.key, &node);
        self.suspended = spec::is_suspended(&node);
        self.target_cluster = match self.spec.kube_config() {
            Some(config) => eco_format!("{}/{}", config.namespace, config.name),
            None => self.flux_cluster.clone(),
        };
        self.node = node;
    }

    /// Resolves a Kustomization's current inputs. Also returns whether a referenced object is
    /// missing. With `fallback`, the root's source replaces an undefined one.
    pub fn plan_kustomization(
        &self,
        index: usize,
        spec: &KustomizationSpec,
        sources: &mut SourceTable<'_>,
        values: &Values<'_>,
        controller: KustomizeController,
        fallback: bool,
    ) -> (Plan, bool) {
        let skip = |reason: EcoString| (self.plan_with(Err(reason)), false);
        if index != ROOT
            && let Some(reason) = self.skip_reason()
        {
            return skip(reason);
        }
        if yaml::unknown::contains(&spec.path) {
            return skip("its path contains an unknown value".into());
        }

        let content = match (&spec.source, index == ROOT || fallback) {
            (_, true) => sources.content(&self.flux_cluster, &sources.root.key.clone()),
            (Some(reference), _) => sources.content(&self.flux_cluster, &reference.into()),
            (None, _) => return skip("it has no sourceRef".into()),
        };
        let documents = match content {
            Content::Tree(documents, _) => documents,
            Content::Unavailable(reason) | Content::Absent(reason) => {
                let source = spec.source.as_ref();
                let name = source.map(|s| eco_format!("{}/{}/{}", s.kind, s.namespace, s.name));
                let name = name.unwrap_or_default();
                return skip(eco_format!("its source {name} is not available: {reason}"));
            }
            Content::Missing => {
                let name = spec.source.as_ref().map(|source| source.name.as_str());
                let reason = match name.filter(|name| yaml::unknown::contains(name)) {
                    Some(_) => "its source name contains an unknown value",
                    None => "its source is not defined",
                };
                return (self.plan_with(Err(reason.into())), true);
            }
        };

        let provided = self.substitution_sources(spec, values);
        let missing = fallback || provided.contains(&ValuesSource::Missing);
        let inputs = KustomizationInputs {
            documents,
            values: provided,
            // Strictness only affects substitution.
            strict: controller.strict && spec.post_build,
            replaces_images: controller.replaces_images
                && self.node.path(&["spec", "images"]).is_some(),
        };

        (
            self.plan_with(Ok(ComponentInputs::Kustomization(inputs))),
            missing,
        )
    }

    /// Looks up each entry of `substituteFrom`.
    pub fn substitution_sources(
        &self,
        spec: &KustomizationSpec,
        values: &Values<'_>,
    ) -> Vec<ValuesSource> {
        let entries = spec.substitute_from.iter();
        entries
            .map(|entry| values.look_up(&self.flux_cluster, &entry.reference))
            .collect()
    }

    /// Resolves a HelmRelease's current inputs. Also returns whether a referenced object is
    /// missing.
    pub fn plan_release(
        &self,
        spec: &HelmReleaseSpec,
        sources: &mut SourceTable<'_>,
        values: &Values<'_>,
        cluster: Cluster,
    ) -> (Plan, bool) {
        let skip = |reason: EcoString| (self.plan_with(Err(reason)), false);
        if let Some(reason) = self.skip_reason() {
            return skip(reason);
        }

        let chart = match sources.chart(&self.flux_cluster, &self.node, spec.source.as_ref()) {
            ResolvedChart::Chart(request) => {
                let unread_in = |tree: &_| sources.workspace.unread_submodules(tree);
                if let Some(reason) = submodules::of_chart(&request, unread_in) {
                    return skip(reason);
                }
                request.prefetch(&sources.workspace.settings.mirrors);
                Ok(Arc::new(*request))
            }
            ResolvedChart::Rejected(message) => Err(message),
            ResolvedChart::Unavailable(reason) => return skip(reason),
            ResolvedChart::Missing(reason) => return (self.plan_with(Err(reason)), true),
        };

        let provided: Vec<ValuesSource> = spec
            .values_from
            .iter()
            .map(|entry| values.look_up_values(&self.flux_cluster, &entry.reference))
            .collect();
        let missing = provided.contains(&ValuesSource::Missing);

        let inputs = helm_release::ReleaseInputs {
            chart,
            values: provided,
            capabilities: cluster.capabilities,
            helm3: cluster.helm3,
            needs_secret_values: false,
            shares_chart: false,
        };

        (
            self.plan_with(Ok(ComponentInputs::Release(inputs))),
            missing,
        )
    }

    pub fn plan_with(&self, inputs: Result<ComponentInputs, EcoString>) -> Plan {
        Plan {
            node: self.node.clone(),
            inputs,
        }
    }

    /// Returns the reason why the component is not built, if any.
    pub fn skip_reason(&self) -> Option<EcoString> {
        if self.depth > MAX_DEPTH {
            return Some(eco_format!(
                "components are nested more than {MAX_DEPTH} levels deep"
            ));
        }
        if self.builds_inactive {
            return None;
        }
        if self.suspended {
            return Some("suspended: Flux does not apply it".into());
        }

        let annotation = |name: &str| self.node.str_at(&["metadata", "annotations", name]);
        let disabled = annotation("kustomize.toolkit.fluxcd.io/reconcile") == Some("disabled")
            || annotation("kustomize.toolkit.fluxcd.io/ssa")
                .is_some_and(|mode| mode.eq_ignore_ascii_case("ignore"));
        disabled.then(|| "an annotation prevents Flux from applying it".into())
    }

    /// Whether the latest result is still valid for `plan`.
    pub fn is_up_to_date(&self, plan: &Plan) -> bool {
        let undefined = self
            .problems
            .iter()
            .any(|problem| matches!(problem, Problem::UndefinedVariable { .. }));
        let before = self.plan.as_ref();
        before.is_some_and(|before| before.is_same(plan, undefined, &self.api_queries))
    }

    /// Records a new plan. Returns the job to run, or marks the component as opaque if it
    /// cannot be built.
    pub fn schedule(&mut self, plan: Plan) -> Option<Job> {
        let inputs = plan.inputs.clone();
        self.plan = Some(plan);
        match inputs {
            Ok(_) if self.builds >= MAX_BUILDS => {
                self.problems = vec![Problem::RenderGap {
                    what: "substitution values that depend on themselves and do not converge"
                        .into(),
                    span: self.node.span,
                }];
                self.state = State::Opaque(
                    "its substitution values depend on themselves and do not converge".into(),
                );
                None
            }
            Ok(inputs) => {
                self.builds += 1;
                Some(Job {
                    key: self.key.clone(),
                    node: self.node.clone(),
                    spec: self.spec.clone(),
                    inputs,
                })
            }
            Err(reason) => {
                self.state = State::Opaque(reason);
                self.problems = Vec::new();
                self.usage = Usage::default();
                self.reads = None;
                self.definitions = Arc::default();
                self.release = ReleaseState::default();
                None
            }
        }
    }

    /// Returns a job that repeats the last render of a release, with the values of its Secrets.
    pub fn job_with_secret_values(&self) -> Option<Job> {
        let plan = self.plan.as_ref()?;
        let Ok(ComponentInputs::Release(inputs)) = &plan.inputs else {
            return None;
        };
        Some(Job {
            key: self.key.clone(),
            spec: spec::read(&self.key, &plan.node),
            node: plan.node.clone(),
            inputs: ComponentInputs::Release(helm_release::ReleaseInputs {
                needs_secret_values: true,
                ..inputs.clone()
            }),
        })
    }

    /// Fails the component permanently and discards its objects.
    pub fn refuse(&mut self, message: EcoString) {
        self.refused = true;
        self.state = State::Failed(model::Rendered::default());
        self.definitions = Arc::default();
        self.release = ReleaseState::default();
        self.problems = vec![Problem::Build {
            message,
            span: None,
            fault: model::Fault::Other,
            lost: Vec::new(),
        }];
    }

    /// Stores the result of a build.
    pub fn set_result(&mut self, built: build::JobResult) {
        self.state = built.state;
        self.problems = built.problems;
        self.usage = built.usage;
        self.reads = built.reads;
        self.api_queries = built.api_queries;
        self.definitions = built.definitions;
        self.release = built.release;
    }

    /// Returns the objects of the last build.
    pub fn objects(&self) -> &[Arc<Object>] {
        match &self.state {
            State::Rendered(built) | State::Partial(built, _) | State::Failed(built) => {
                &built.objects
            }
            State::Opaque(_) => &[],
        }
    }

    /// Whether the last build lacked its chart, a remote base or a remote file.
    pub fn lacks_remote_content(&self) -> bool {
        let is_lacking = |it: &Problem| {
            matches!(
                it,
                Problem::RemoteBase {
                    available: false,
                    ..
                }
            )
        };
        self.release.unfetched.is_some() || self.problems.iter().any(is_lacking)
    }

    /// Returns the sources of the variables of the last build.
    pub fn variable_sources(&self) -> &[ValuesSource] {
        match self.plan.as_ref().map(|plan| &plan.inputs) {
            Some(Ok(ComponentInputs::Kustomization(inputs))) => &inputs.values,
            _ => &[],
        }
    }

    /// Returns the artifact of the last build.
    pub fn documents(&self) -> Option<&Arc<Documents>> {
        match &self.plan.as_ref()?.inputs {
            Ok(ComponentInputs::Kustomization(inputs)) => Some(&inputs.documents),
            _ => None,
        }
    }

    /// Returns the capabilities of the last render, if it is a release.
    pub fn capabilities(&self) -> Option<&helm::Capabilities> {
        match &self.plan.as_ref()?.inputs {
            Ok(ComponentInputs::Release(inputs)) => Some(&inputs.capabilities),
            _ => None,
        }
    }

    /// Returns the lookup result for each `substituteFrom` entry in the last build.
    pub fn provided(&self) -> &[ValuesSource] {
        match self.plan.as_ref().map(|plan| &plan.inputs) {
            Some(Ok(ComponentInputs::Kustomization(inputs))) => &inputs.values,
            _ => &[],
        }
    }
}
