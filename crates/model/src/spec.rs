//! The typed specs of components, with the spans that findings refer to.

use ecow::EcoString;
use yaml::Span;

/// A duration in nanoseconds.
pub type Duration = u64;

/// A reference to another object, with defaults applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reference {
    /// `apiVersion`, if set.
    pub api_version: Option<EcoString>,
    /// Kind.
    pub kind: EcoString,
    /// Namespace with the controller's default applied; empty when the
    /// controller has none (a health check without a namespace).
    pub namespace: EcoString,
    /// Name.
    pub name: EcoString,
    /// The location of the reference.
    pub span: Span,
}

/// One entry of `dependsOn`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dependency {
    /// Namespace, defaulting to that of the dependent component.
    pub namespace: EcoString,
    /// Name.
    pub name: EcoString,
    /// Whether a `readyExpr` replaces the readiness check.
    pub ready_expr: bool,
    /// The location of the entry.
    pub span: Span,
}

/// One entry of `substituteFrom` or `valuesFrom`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SubstituteSource {
    /// The ConfigMap or Secret, in the component's namespace.
    pub reference: Reference,
    /// Whether the object may be missing.
    pub optional: bool,
}

/// One entry of `healthCheckExprs`: a custom health check for a kind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HealthExpression {
    /// `apiVersion`.
    pub api_version: EcoString,
    /// `kind`.
    pub kind: EcoString,
    /// The location of the entry.
    pub span: Span,
}

/// `spec` of a Flux Kustomization, any API version.
#[derive(Clone, Debug, Default)]
pub struct KustomizationSpec {
    /// `dependsOn`.
    pub depends_on: Vec<Dependency>,
    /// `sourceRef`.
    pub source: Option<Reference>,
    /// `path`, as written.
    pub path: EcoString,
    /// The span of `path`, or of the spec if it is omitted.
    pub path_span: Span,
    /// `interval`.
    pub interval: Option<Duration>,
    /// `retryInterval`.
    pub retry_interval: Option<Duration>,
    /// `timeout`.
    pub timeout: Option<Duration>,
    /// `wait`.
    pub wait: bool,
    /// `prune`.
    pub prune: bool,
    /// `force`.
    pub force: bool,
    /// `healthChecks`. Not read by the controller when `wait` is set.
    pub health_checks: Vec<Reference>,
    /// `healthCheckExprs`.
    pub health_expressions: Vec<HealthExpression>,
    /// `deletionPolicy`; the default is `MirrorPrune`.
    pub deletion_policy: Option<EcoString>,
    /// `targetNamespace`.
    pub target_namespace: Option<EcoString>,
    /// Whether `postBuild` is set.
    pub post_build: bool,
    /// `postBuild.substituteFrom`.
    pub substitute_from: Vec<SubstituteSource>,
    /// Whether `decryption` is set.
    pub decryption: bool,
    /// `decryption.secretRef`.
    pub decryption_secret: Option<Reference>,
    /// `serviceAccountName`.
    pub service_account: Option<Reference>,
    /// `kubeConfig.secretRef` or `configMapRef`.
    pub kube_config: Option<Reference>,
}

/// The minimum timeout, and the margin between the interval and the default timeout.
const HALF_MINUTE: Duration = 30_000_000_000;

impl KustomizationSpec {
    /// Returns the health check timeout: `timeout`, else `interval` minus 30 s, and at least 30
    /// s.
    pub fn effective_timeout(&self) -> Duration {
        self.timeout
            .unwrap_or_else(|| self.interval.unwrap_or(0).saturating_sub(HALF_MINUTE))
            .max(HALF_MINUTE)
    }

    /// Returns the pause after a failed reconciliation: `retryInterval`, else `interval`.
    pub fn effective_retry_interval(&self) -> Option<Duration> {
        self.retry_interval.or(self.interval)
    }
}

/// `spec` of a HelmRelease, any API version.
#[derive(Clone, Debug, Default)]
pub struct HelmReleaseSpec {
    /// `dependsOn`.
    pub depends_on: Vec<Dependency>,
    /// `chart.spec.sourceRef` or `chartRef`.
    pub source: Option<Reference>,
    /// `chart.spec.chart`.
    pub chart: Option<EcoString>,
    /// `chart.spec.version`.
    pub version: Option<EcoString>,
    /// The span of `version`.
    pub version_span: Span,
    /// `interval`.
    pub interval: Option<Duration>,
    /// `timeout`.
    pub timeout: Option<Duration>,
    /// `releaseName`.
    pub release_name: Option<EcoString>,
    /// `install.timeout`.
    pub install_timeout: Option<Duration>,
    /// `install.remediation.retries`; `None` when not set.
    pub install_retries: Option<i64>,
    /// Whether the install strategy is `RetryOnFailure`.
    pub retry_on_failure: bool,
    /// `install.strategy.retryInterval`.
    pub retry_interval: Option<Duration>,
    /// `install.disableWait`.
    pub disable_wait: bool,
    /// `install.disableWaitForJobs`.
    pub disable_wait_for_jobs: bool,
    /// `install.disableHooks`.
    pub disable_hooks: bool,
    /// `test.enable`: the release is ready only when its tests pass.
    pub tests: bool,
    /// `install.createNamespace`.
    pub create_namespace: bool,
    /// `targetNamespace`.
    pub target_namespace: Option<EcoString>,
    /// `valuesFrom` objects with whether each is optional.
    pub values_from: Vec<SubstituteSource>,
    /// `serviceAccountName`.
    pub service_account: Option<Reference>,
    /// `kubeConfig.secretRef` or `configMapRef`.
    pub kube_config: Option<Reference>,
    /// `upgrade`.
    pub upgrade: HelmAction,
    /// Whether `upgrade.remediation.strategy` is `uninstall` instead of `rollback`.
    pub uninstalls_failed_upgrade: bool,
    /// `rollback`.
    pub rollback: HelmAction,
    /// `uninstall`.
    pub uninstall: HelmAction,
    /// `test`.
    pub test: HelmAction,
    /// The events of the rendered chart's hooks, such as `pre-delete`: one entry per hook and event.
    pub hook_events: Vec<EcoString>,
}

/// The settings of one Helm action of a release, such as `spec.upgrade`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct HelmAction {
    /// `timeout`.
    pub timeout: Option<Duration>,
    /// `remediation.retries`; negative if unlimited.
    pub retries: i64,
    /// Whether the strategy is `RetryOnFailure`.
    pub retry_on_failure: bool,
    /// `disableWait`.
    pub disable_wait: bool,
    /// `disableHooks`.
    pub disable_hooks: bool,
}

/// The default timeout of a Helm action.
const RELEASE_TIMEOUT: Duration = 300_000_000_000;

impl HelmReleaseSpec {
    /// Returns the settings of `spec.install`.
    pub fn install(&self) -> HelmAction {
        HelmAction {
            timeout: self.install_timeout,
            retries: self.install_retries.unwrap_or(0),
            retry_on_failure: self.retry_on_failure,
            disable_wait: self.disable_wait,
            disable_hooks: self.disable_hooks,
        }
    }

    /// Returns the timeout of an action: its own, else `timeout`, else 5 minutes.
    pub fn timeout_of(&self, action: HelmAction) -> Duration {
        action.timeout.or(self.timeout).unwrap_or(RELEASE_TIMEOUT)
    }

    /// Returns the installation timeout: `install.timeout`, else `timeout`, else 5 minutes.
    pub fn effective_timeout(&self) -> Duration {
        self.timeout_of(self.install())
    }

    /// Returns the pause after a failed installation under `RetryOnFailure`, 5 minutes by
    /// default.
    pub fn effective_retry_interval(&self) -> Duration {
        self.retry_interval.unwrap_or(RELEASE_TIMEOUT)
    }

    /// Returns the number of retries after a failed installation; negative if unlimited.
    ///
    /// `RetryOnFailure` retries an installation as an upgrade, so the upgrade's settings decide
    /// what happens after the second failure.
    pub fn effective_retries(&self) -> i64 {
        if !self.retry_on_failure {
            self.install_retries.unwrap_or(0)
        } else if self.upgrade.retry_on_failure {
            -1
        } else if self.uninstalls_failed_upgrade {
            // Each uninstall is followed by an installation and its retry.
            self.upgrade.retries.saturating_mul(2).saturating_add(1)
        } else {
            // There is no successful revision to roll back to ("MissingRollbackTarget").
            1
        }
    }
}

/// The `spec` of a component's Flux object.
#[derive(Clone, Debug)]
pub enum Spec {
    /// A Kustomization.
    Kustomization(Box<KustomizationSpec>),
    /// A HelmRelease.
    HelmRelease(Box<HelmReleaseSpec>),
    /// A ResourceSet.
    ResourceSet(Box<crate::ResourceSetSpec>),
}

impl Spec {
    /// Returns `dependsOn`, if its entries refer to components of the same kind.
    pub fn depends_on(&self) -> &[Dependency] {
        match self {
            Spec::Kustomization(spec) => &spec.depends_on,
            Spec::HelmRelease(spec) => &spec.depends_on,
            Spec::ResourceSet(_) => &[],
        }
    }

    /// Returns the source reference.
    pub fn source(&self) -> Option<&Reference> {
        match self {
            Spec::Kustomization(spec) => spec.source.as_ref(),
            Spec::HelmRelease(spec) => spec.source.as_ref(),
            Spec::ResourceSet(_) => None,
        }
    }

    /// Returns the `kubeConfig` reference.
    pub fn kube_config(&self) -> Option<&Reference> {
        match self {
            Spec::Kustomization(spec) => spec.kube_config.as_ref(),
            Spec::HelmRelease(spec) => spec.kube_config.as_ref(),
            Spec::ResourceSet(_) => None,
        }
    }
}
