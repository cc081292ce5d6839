//! The contents of an evidence file.

use std::collections::BTreeMap;
use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::Source;

/// The version of the format. Added fields do not change it.
pub const SCHEMA_VERSION: u64 = 1;

/// The verdicts of one commit.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Evidence {
    /// The version of the format.
    #[schemars(extend("const" = SCHEMA_VERSION))]
    pub schema_version: u64,
    /// The inputs of the run.
    #[serde(flatten)]
    pub binding: Binding,
    /// Whether the analysed files differ from the commit.
    pub dirty: bool,
    /// The error that ended the run early. No verdict is valid if it is set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// The analysed entrypoints.
    pub entrypoints: Vec<Entrypoint>,
}

/// The verdicts of one commit.
#[derive(Clone, Debug, Default, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Evidence")]
#[non_exhaustive]
pub struct EvidenceFile {
    /// The fields that readers use.
    #[serde(flatten)]
    pub evidence: Evidence,
    /// A line that counts what was not checked; absent if everything was.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub not_checked: Option<String>,
}

/// The inputs that evidence is valid for.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Binding {
    /// The hash of the commit; null if there is none.
    pub commit: Option<String>,
    /// The hash of the Git tree of the analysed directory in that commit.
    pub tree: Option<String>,
    /// The SHA-256 digest of the configuration file; null if there is none.
    pub config_digest: Option<String>,
    /// The version of fluxlint, which determines the rules and the built-in schemas.
    pub tool_version: String,
}

/// The verdicts of one cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Entrypoint {
    /// The entrypoint's directory; `.` for the root of the repository.
    pub entrypoint: String,
    /// The root Kustomization, as `namespace/name`.
    pub root: String,
    /// `spec.path` of the root without a leading `./` or `/`; `.` for the root of its source.
    pub root_path: String,
    /// The Kubernetes release that objects were validated against.
    pub kube_version: String,
    /// The Flux release that objects were validated against.
    pub flux_version: String,
    /// The verdict of each Kustomization, by `namespace/name`. The key of a Kustomization whose
    /// object is in another cluster ends in `@` and that cluster.
    pub verdicts: BTreeMap<String, Verdict>,
}

/// The result for one Kustomization and its releases.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Verdict {
    /// The worst outcome of the findings, the assumptions and the rendering.
    pub status: Status,
    /// How the manifests were built.
    pub render_mode: RenderMode,
    /// The errors and warnings that are attributed to it.
    pub findings: Vec<Finding>,
    /// The assumptions that the result depends on.
    pub assumptions: Vec<Assumption>,
    /// What was not rendered or not checked, and why.
    pub not_proven: Vec<String>,
    /// `spec.path`, in the form of `rootPath`.
    pub path: String,
    /// The nearest Kustomization that applies it; null for a root.
    pub parent: Option<String>,
    /// `spec.dependsOn`, as `namespace/name`. A target may have no verdict.
    pub depends_on: Vec<String>,
    /// `spec.suspend`.
    pub suspended: bool,
    /// The kubeconfig Secret of the cluster that contains its object, unless that is the
    /// entrypoint's own cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster: Option<String>,
    /// `spec.sourceRef`.
    pub source: Option<Source>,
    /// The HelmReleases that it applies to the entrypoint's own cluster, by `namespace/name`.
    pub releases: BTreeMap<String, Release>,
}

/// The status of a Kustomization, from best to worst.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
pub enum Status {
    /// Rendered and checked, without warnings or assumptions.
    Pass,
    /// Rendered and checked, with warnings or assumptions.
    Warn,
    /// Not completely rendered, or not checked by every rule.
    #[default]
    NotProven,
    /// Has an authoritative error.
    Fail,
    /// A status that this version does not support. It is never written.
    #[serde(other)]
    #[schemars(skip)]
    Unknown,
}

impl fmt::Display for Status {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Status::Pass => "Pass",
            Status::Warn => "Warn",
            Status::NotProven => "NotProven",
            Status::Fail => "Fail",
            Status::Unknown => "Unknown",
        })
    }
}

/// How the manifests of a Kustomization were built.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum RenderMode {
    /// From the kustomization file in its path.
    Kustomize,
    /// From all manifests below its path, which has no kustomization file.
    Generated,
    /// Its path is unavailable, or in an artifact that is not a plain Git or OCI tree.
    #[default]
    Unknown,
}

/// A HelmRelease. Its findings are in the verdict of the Kustomization that applies it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Release {
    /// `spec.dependsOn`: other releases, as `namespace/name`.
    pub depends_on: Vec<String>,
    /// `spec.suspend`.
    pub suspended: bool,
    /// `spec.chart.spec.sourceRef` or `spec.chartRef`.
    pub source: Option<Source>,
}

/// An error or a warning.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Finding {
    /// The rule's ID.
    pub rule: String,
    /// The rule's name.
    pub name: String,
    /// `error` or `warning`, as `fluxlint check` reports it.
    pub severity: String,
    /// The status that this finding alone would give.
    pub effect: Status,
    /// `authoritative`, `heuristic` or `advice`.
    pub evidence: String,
    /// `graph`, `render`, `core-schema`, `crd`, `catalog`, `policy` or `timing`.
    pub source: String,
    /// `bootstrap` if the problem affects only an empty cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scope: Option<String>,
    /// The Kustomization, or the release or ResourceSet that it applies.
    pub component: String,
    /// The affected object, as `Kind/namespace/name`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub object: Option<String>,
    /// The file that contains the offending value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// The line in that file, starting at 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line: Option<u32>,
    /// A one-line statement of the problem.
    pub message: String,
}

/// A resource that is assumed to exist although Git does not provide it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Assumption {
    /// The resource and the grounds for assuming it.
    pub message: String,
    /// The file that contains the grounds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// The line in that file, starting at 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line: Option<u32>,
}

impl Evidence {
    /// Returns the JSON Schema of the file.
    pub fn schema() -> serde_json::Value {
        schemars::schema_for!(EvidenceFile).into()
    }
}
