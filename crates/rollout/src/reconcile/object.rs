//! The identity and observed state of Flux objects.

use std::fmt;

use evidence::Revision;

/// A kind of Flux object.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
#[expect(missing_docs, reason = "the variants are Flux's kinds")]
pub enum Kind {
    GitRepository,
    OciRepository,
    Bucket,
    ExternalArtifact,
    Kustomization,
    HelmRelease,
}

impl Kind {
    /// Every kind.
    pub const ALL: &[Kind] = &[
        Kind::GitRepository,
        Kind::OciRepository,
        Kind::Bucket,
        Kind::ExternalArtifact,
        Kind::Kustomization,
        Kind::HelmRelease,
    ];

    /// Returns the name in manifests.
    pub fn name(self) -> &'static str {
        match self {
            Kind::GitRepository => "GitRepository",
            Kind::OciRepository => "OCIRepository",
            Kind::Bucket => "Bucket",
            Kind::ExternalArtifact => "ExternalArtifact",
            Kind::Kustomization => "Kustomization",
            Kind::HelmRelease => "HelmRelease",
        }
    }

    /// Parses the name in manifests.
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|kind| kind.name() == name)
    }

    /// Returns whether a controller handles reconciliation requests for this kind.
    pub fn accepts_requests(self) -> bool {
        self != Kind::ExternalArtifact
    }

    /// Returns whether objects of this kind provide artifacts.
    pub fn is_source(self) -> bool {
        !matches!(self, Kind::Kustomization | Kind::HelmRelease)
    }

    pub(super) fn controller(self) -> &'static str {
        match self {
            Kind::Kustomization => "kustomize-controller",
            Kind::HelmRelease => "helm-controller",
            _ => "source-controller",
        }
    }
}

/// The identity of an object. Displays as `Kind/namespace/name`, or `namespace/name` for a
/// Kustomization.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key {
    /// The kind.
    pub kind: Kind,
    /// The namespace.
    pub namespace: String,
    /// The name.
    pub name: String,
}

impl Key {
    /// Parses `namespace/name`.
    pub fn parse(kind: Kind, name: &str) -> Self {
        let (namespace, name) = name.split_once('/').unwrap_or(("", name));
        Key::new(kind, namespace, name)
    }

    /// Creates a key.
    pub fn new(kind: Kind, namespace: &str, name: &str) -> Self {
        Key {
            kind,
            namespace: namespace.into(),
            name: name.into(),
        }
    }
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.kind != Kind::Kustomization {
            write!(f, "{}/", self.kind.name())?;
        }
        write!(f, "{}/{}", self.namespace, self.name)
    }
}

/// A summary of an object's conditions.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Health {
    /// The controller has not reported on the current generation.
    #[default]
    Unobserved,
    /// The controller is reconciling the object.
    Progressing,
    /// The controller is waiting for `dependsOn`.
    DependencyNotReady,
    /// The last reconciliation failed.
    Failed,
    /// The last reconciliation succeeded.
    Ready,
    /// The controller is waiting for a release's chart.
    SourceNotReady,
}

/// The live state of an object. Absent strings are empty.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Observation {
    /// `metadata.generation`.
    pub generation: i64,
    /// `spec.suspend`.
    pub is_suspended: bool,
    /// `spec.path`.
    pub path: String,
    /// `spec.sourceRef`.
    pub source: Option<Key>,
    /// `spec.dependsOn`.
    pub dependencies: Vec<Key>,
    /// Whether `spec.valuesFrom` has entries.
    pub has_values_from: bool,
    /// The summary of the conditions.
    pub health: Health,
    /// The message of the `Ready` condition, or the cause of a failure if that names only its
    /// consequence.
    pub message: String,
    /// The revision of a source's artifact, or the one that a Kustomization last applied.
    pub revision: String,
    /// The revision that a source's artifact was built from.
    pub origin_revision: String,
    /// The annotation `reconcile.fluxcd.io/requestedAt`.
    pub requested_at: String,
    /// `status.lastHandledReconcileAt`.
    pub handled_at: String,
    /// `metadata.resourceVersion`.
    pub resource_version: String,
    /// Whether `Reconciling` is true: a reconciliation is running, or will be retried.
    pub is_reconciling: bool,
    /// `status.lastAttemptedRevision`.
    pub attempted_revision: String,
    /// Whether a Kustomization has applied that revision, and its health checks run or have failed.
    pub is_awaiting_health: bool,
    /// `spec.wait`.
    pub waits_for_all: bool,
    /// The Flux objects in `spec.healthChecks`.
    pub health_checks: Vec<Key>,
}

impl Observation {
    /// Returns whether the controller has written to the status since an earlier observation.
    pub(super) fn has_report_since(&self, earlier: &Observation) -> bool {
        self.health != Health::Unobserved
            && (self.health != earlier.health
                || self.message != earlier.message
                || self.handled_at != earlier.handled_at
                || self.revision != earlier.revision)
    }

    /// Compares `spec.path`, ignoring redundant dots and slashes.
    pub fn has_path(&self, expected: &str) -> bool {
        segments(&self.path) == segments(expected)
    }

    pub(super) fn has_revision(&self, expected: &Revision) -> bool {
        expected.matches(&self.revision)
            || (matches!(expected, Revision::Commit(_)) && expected.matches(&self.origin_revision))
    }
}

fn segments(path: &str) -> Vec<&str> {
    let mut segments = Vec::new();
    for segment in path.split('/') {
        match segment {
            "" | "." => {}
            ".." => segments.truncate(segments.len().saturating_sub(1)),
            name => segments.push(name),
        }
    }
    segments
}
