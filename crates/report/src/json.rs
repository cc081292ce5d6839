//! The types of `check --format json`. Keys are a stable interface: never rename or remove one.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::coverage::Coverage;

/// Incremented when a key changes its meaning, but not when one is added.
pub const SCHEMA_VERSION: u32 = 1;

/// The result of one run of `check`.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Document {
    /// The version of fluxlint.
    pub version: String,
    /// The version of this format.
    pub schema_version: u32,
    /// The duration of the run, in milliseconds.
    pub elapsed_ms: u64,
    /// One result per entrypoint, in the requested order.
    pub entrypoints: Vec<EntrypointResult>,
    /// Messages about the run itself, such as settings that have no effect.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub notices: Vec<NoticeResult>,
    /// Present with `--shard`: the report then covers only a part of the entrypoints.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shard: Option<crate::ShardResult>,
}

/// The result of one run of `check`.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Document")]
pub(crate) struct Report {
    #[serde(flatten)]
    pub document: Document,
    /// What was not checked, by entrypoint. Absent if everything was.
    #[serde(skip_serializing_if = "Coverage::is_complete")]
    pub not_checked: Coverage,
    /// How many of the repository's Kustomizations and HelmReleases were reached. Absent if all
    /// were, or if only some entrypoints were checked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub flux_objects: Option<crate::coverage::reach::Reach>,
}

/// The result for one entrypoint.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct EntrypointResult {
    /// The directory, relative to the repository root; `.` for the root.
    pub entrypoint: String,
    /// The Kubernetes release that it was checked against.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kube_release: Option<String>,
    /// The number of objects for which no schema is available. Only their metadata is validated.
    pub objects_without_schema: usize,
    /// Assumptions that fluxlint made, such as the bootstrap method and the Kubernetes and Flux
    /// versions, followed by the resources that are assumed to exist.
    pub assumptions: Vec<NoticeResult>,
    /// Whether the bootstrap of an empty cluster converges if the assumptions hold.
    pub converges: bool,
    /// Usage of the `externals` configuration.
    pub externals: ExternalsResult,
    /// Errors first, then by file, line, column and rule.
    pub findings: Vec<FindingResult>,
    /// The bootstrap timing, or null if it cannot be computed.
    pub timing: Option<TimingResult>,
    /// The effect of the change, with `--base`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub impact: Option<impact::Impact>,
    /// All components, roots first.
    pub components: Vec<ComponentResult>,
}

/// Usage of the resources that the configuration declares as external.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ExternalsResult {
    /// The number of entries.
    pub entries: usize,
    /// The entries that nothing requires.
    pub unused: Vec<NoticeResult>,
}

/// A message with an optional location.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct NoticeResult {
    /// For an assumed resource, the kind of evidence: `bootstrap`, `credentials`, `unrendered`,
    /// `operator`, `webhook`, `guessed-root` or `platform`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub basis: Option<String>,
    /// The message.
    pub message: String,
    /// File, relative to the repository root.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// Line, from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub line: Option<u32>,
}

/// One finding.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct FindingResult {
    /// The rule's ID: `FL-G001`.
    pub rule: String,
    /// The rule's name: `dangling-reference`.
    pub name: String,
    /// The severity.
    pub severity: SeverityName,
    /// The strength of the evidence.
    pub evidence: EvidenceName,
    /// The analysis that produced the finding.
    pub source: SourceName,
    /// `bootstrap` if the problem affects only a rebuild from an empty cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scope: Option<String>,
    /// The entrypoint's directory.
    pub entrypoint: String,
    /// The primary component: `namespace/name` for a Kustomization, or
    /// `HelmRelease/namespace/name`. Empty if the finding concerns the entrypoint.
    pub component: String,
    /// All components it is attributed to, the primary one first.
    pub components: Vec<String>,
    /// The affected object: `Kind/namespace/name`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub object: Option<String>,
    /// File of the value that causes it, relative to the repository root.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// Line, from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub line: Option<u32>,
    /// Column in characters, from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub column: Option<u32>,
    /// The problem, as one sentence.
    pub message: String,
    /// Notes and related locations.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub detail: Vec<DetailResult>,
    /// The suggested fix, as one sentence.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub help: Option<String>,
    /// Source edits that apply the fix.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub fix: Vec<FixResult>,
    /// Whether the base revision also has this finding. Present only when comparing with a
    /// base.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub existing: Option<bool>,
}

/// The severity of a finding.
#[derive(Clone, Copy, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum SeverityName {
    /// Flux will not converge, or the API server rejects the object.
    Error,
    /// Convergence is delayed or depends on timing, or something is lost.
    Warning,
    /// Informational.
    Info,
}

/// The strength of the evidence for a finding.
#[derive(Clone, Copy, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum EvidenceName {
    /// The API server or Flux will reject the input.
    Authoritative,
    /// Inferred from conventions or community data.
    Heuristic,
    /// Advice on timing; correctness is not affected.
    Advice,
}

/// The analysis that produced a finding.
#[derive(Clone, Copy, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum SourceName {
    /// The dependency graph.
    Graph,
    /// Rendering.
    Render,
    /// The built-in Kubernetes schemas.
    CoreSchema,
    /// A CRD of the repository.
    Crd,
    /// Community schemas.
    Catalog,
    /// A policy.
    Policy,
    /// The timed event graph.
    Timing,
}

/// A note or related location of a finding.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct DetailResult {
    /// The note's text.
    pub message: String,
    /// File, relative to the repository root.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// Line, from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub line: Option<u32>,
    /// The component that the note refers to.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub component: Option<String>,
}

/// An edit that replaces bytes `start..end` of `file` with `text`.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct FixResult {
    /// File, relative to the repository root.
    pub file: String,
    /// The start byte offset, inclusive.
    pub start: u32,
    /// The end byte offset, exclusive.
    pub end: u32,
    /// The new text.
    pub text: String,
}

/// The bootstrap timing. Times are nanoseconds from the start.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct TimingResult {
    /// Whether all components and delays are included. If false, the worst case can exceed
    /// `bound`.
    pub complete: bool,
    /// The worst case, or null if unbounded.
    pub bound: Option<u64>,
    /// The best case.
    pub best: u64,
    /// The longest sequence of waits.
    pub critical_path: Vec<PathStepResult>,
    /// All events.
    pub events: Vec<EventResult>,
}

/// One step of the critical path.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PathStepResult {
    /// The event that is waited for.
    pub event: String,
    /// The event's worst-case time.
    pub at: u64,
    /// The delay that this step adds.
    pub added: u64,
    /// The cause of the delay.
    pub reason: String,
}

/// The time window of an event.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct EventResult {
    /// The event.
    pub event: String,
    /// The best-case time.
    pub earliest: u64,
    /// The worst-case time, or null if unbounded.
    pub latest: Option<u64>,
    /// The delay that the event can absorb without increasing `bound`.
    pub slack: Option<u64>,
}

/// One component.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ComponentResult {
    /// `namespace/name` of a Kustomization or `HelmRelease/namespace/name`.
    pub component: String,
    /// The component that applies it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parent: Option<String>,
    /// The target cluster, if it is a remote one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster: Option<String>,
    /// The source its files come from: `Kind/namespace/name`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub source: Option<String>,
    /// The directory in the source that is built.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
    /// The renderer: `kustomize`, `helm`, or `template` for a ResourceSet.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub render_mode: Option<String>,
    /// Present when it is suspended.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub suspended: bool,
    /// Whether it was rendered.
    pub rendered: bool,
    /// The number of rendered objects.
    pub objects: usize,
    /// The reason why fluxlint could not render it completely.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub not_rendered: Option<String>,
    /// The error with which Flux will fail to render it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}
