//! The behaviour of a component, independent of its kind.
//!
//! Every `match` here is exhaustive, so the compiler lists the decisions that a new kind requires.

use ecow::EcoString;
use yaml::{Node, Span};

use crate::{Component, Duration, Reference, Spec, SubstituteSource};

/// The controller's response to a failed reconciliation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Retry {
    /// Retries indefinitely after a fixed pause.
    Periodic {
        /// `retryInterval`, else `interval`, else zero.
        pause: Duration,
        /// Whether `retryInterval` is set.
        explicit: bool,
    },
    /// Retries with exponential backoff.
    Backoff {
        /// The number of retries after a failed installation, or `None` if unlimited.
        retries: Option<u64>,
        /// The pause of the `RetryOnFailure` strategy, if that is used.
        pause: Option<Duration>,
    },
}

impl Component {
    /// Whether the component waits for all its objects to become healthy: `wait: true`, or a
    /// HelmRelease without `disableWait`.
    pub fn waits_for_all(&self) -> bool {
        match &self.spec {
            Spec::Kustomization(spec) => spec.wait,
            Spec::HelmRelease(spec) => !spec.disable_wait,
            Spec::ResourceSet(spec) => spec.wait,
        }
    }

    /// Whether waiting for all objects includes Jobs.
    pub fn waits_for_jobs(&self) -> bool {
        match &self.spec {
            Spec::Kustomization(spec) => spec.wait,
            Spec::HelmRelease(spec) => !spec.disable_wait && !spec.disable_wait_for_jobs,
            Spec::ResourceSet(spec) => spec.wait,
        }
    }

    /// Whether the component waits for its objects unless it opts out. If not, `wait: true` opts
    /// in.
    pub fn waits_by_default(&self) -> bool {
        match &self.spec {
            Spec::Kustomization(_) | Spec::ResourceSet(_) => false,
            Spec::HelmRelease(_) => true,
        }
    }

    /// Returns the `healthChecks` in effect. The controller ignores them with `wait: true`.
    pub fn health_checks(&self) -> &[Reference] {
        match &self.spec {
            Spec::Kustomization(spec) => {
                if spec.wait {
                    &[]
                } else {
                    &spec.health_checks
                }
            }
            Spec::HelmRelease(_) | Spec::ResourceSet(_) => &[],
        }
    }

    /// Whether readiness depends on the health of any object.
    pub fn checks_health(&self) -> bool {
        self.waits_for_all() || !self.health_checks().is_empty()
    }

    /// Returns the timeout of one attempt, with defaults applied.
    pub fn timeout(&self) -> Duration {
        match &self.spec {
            Spec::Kustomization(spec) => spec.effective_timeout(),
            Spec::HelmRelease(spec) => spec.effective_timeout(),
            Spec::ResourceSet(spec) => spec.effective_timeout(),
        }
    }

    /// Returns `spec.timeout`, if set.
    pub fn explicit_timeout(&self) -> Option<Duration> {
        match &self.spec {
            Spec::Kustomization(spec) => spec.timeout,
            Spec::HelmRelease(spec) => spec.timeout,
            Spec::ResourceSet(spec) => spec.timeout,
        }
    }

    /// Returns `spec.interval`.
    pub fn interval(&self) -> Option<Duration> {
        match &self.spec {
            Spec::Kustomization(spec) => spec.interval,
            Spec::HelmRelease(spec) => spec.interval,
            Spec::ResourceSet(spec) => Some(spec.effective_interval()),
        }
    }

    /// Returns the interval at which unchanged objects are applied again, if they are.
    pub fn reapply_interval(&self) -> Option<Duration> {
        match &self.spec {
            Spec::Kustomization(spec) => spec.interval,
            Spec::HelmRelease(_) => None,
            Spec::ResourceSet(spec) => Some(spec.effective_interval()),
        }
    }

    /// Returns the retry policy.
    pub fn retry(&self) -> Retry {
        match &self.spec {
            Spec::Kustomization(spec) => Retry::Periodic {
                pause: spec.effective_retry_interval().unwrap_or(0),
                explicit: spec.retry_interval.is_some(),
            },
            Spec::HelmRelease(spec) => Retry::Backoff {
                retries: u64::try_from(spec.effective_retries()).ok(),
                pause: spec
                    .retry_on_failure
                    .then(|| spec.effective_retry_interval()),
            },
            Spec::ResourceSet(_) => Retry::Backoff {
                retries: None,
                pause: None,
            },
        }
    }

    /// Returns the pause between attempts under [`Retry::Periodic`].
    pub fn retry_period(&self) -> Option<Duration> {
        match self.retry() {
            Retry::Periodic { pause, .. } => Some(pause),
            Retry::Backoff { .. } => None,
        }
    }

    /// Returns the number of retries before the component stalls, or `None` if unlimited.
    pub fn retry_limit(&self) -> Option<u64> {
        match self.retry() {
            Retry::Periodic { .. } => None,
            Retry::Backoff { retries, .. } => retries,
        }
    }

    /// Whether readiness requires Helm tests to pass.
    pub fn runs_tests(&self) -> bool {
        match &self.spec {
            Spec::Kustomization(_) | Spec::ResourceSet(_) => false,
            Spec::HelmRelease(spec) => spec.tests,
        }
    }

    /// Whether objects that are no longer rendered are deleted from the cluster.
    pub fn prunes(&self) -> bool {
        match &self.spec {
            Spec::Kustomization(spec) => spec.prune,
            Spec::HelmRelease(_) | Spec::ResourceSet(_) => true,
        }
    }

    /// Whether SOPS documents are decrypted.
    pub fn decrypts(&self) -> bool {
        match &self.spec {
            Spec::Kustomization(spec) => spec.decryption,
            Spec::HelmRelease(_) | Spec::ResourceSet(_) => false,
        }
    }

    /// Returns the Secret that contains the decryption keys.
    pub fn decryption_secret(&self) -> Option<&Reference> {
        match &self.spec {
            Spec::Kustomization(spec) => spec.decryption_secret.as_ref(),
            Spec::HelmRelease(_) | Spec::ResourceSet(_) => None,
        }
    }

    /// Returns the ServiceAccount that the controller impersonates.
    pub fn service_account(&self) -> Option<&Reference> {
        match &self.spec {
            Spec::Kustomization(spec) => spec.service_account.as_ref(),
            Spec::HelmRelease(spec) => spec.service_account.as_ref(),
            Spec::ResourceSet(spec) => spec.service_account.as_ref(),
        }
    }

    /// Whether the component can have a `postBuild` section.
    pub fn supports_substitution(&self) -> bool {
        match &self.spec {
            Spec::Kustomization(_) => true,
            Spec::HelmRelease(_) | Spec::ResourceSet(_) => false,
        }
    }

    /// Whether the component has a `postBuild` section.
    pub fn has_post_build(&self) -> bool {
        match &self.spec {
            Spec::Kustomization(spec) => spec.post_build,
            Spec::HelmRelease(_) | Spec::ResourceSet(_) => false,
        }
    }

    /// Returns the ConfigMaps and Secrets in `postBuild.substituteFrom`.
    pub fn variable_sources(&self) -> &[SubstituteSource] {
        match &self.spec {
            Spec::Kustomization(spec) => &spec.substitute_from,
            Spec::HelmRelease(_) | Spec::ResourceSet(_) => &[],
        }
    }

    /// Returns the ConfigMaps and Secrets in `valuesFrom`.
    pub fn value_sources(&self) -> &[SubstituteSource] {
        match &self.spec {
            Spec::Kustomization(_) | Spec::ResourceSet(_) => &[],
            Spec::HelmRelease(spec) => &spec.values_from,
        }
    }

    /// Returns `spec.targetNamespace`.
    pub fn target_namespace(&self) -> Option<&EcoString> {
        match &self.spec {
            Spec::Kustomization(spec) => spec.target_namespace.as_ref(),
            Spec::HelmRelease(spec) => spec.target_namespace.as_ref(),
            Spec::ResourceSet(_) => None,
        }
    }

    /// Returns the namespace that replaces that of every object. It also renames Namespace
    /// objects.
    pub fn namespace_override(&self) -> Option<&EcoString> {
        match &self.spec {
            Spec::Kustomization(spec) => spec.target_namespace.as_ref(),
            Spec::HelmRelease(_) | Spec::ResourceSet(_) => None,
        }
    }

    /// Returns the namespace that objects without one receive when they are applied.
    pub fn default_namespace(&self) -> Option<&EcoString> {
        match &self.spec {
            Spec::Kustomization(_) | Spec::ResourceSet(_) => None,
            Spec::HelmRelease(spec) => Some(
                spec.target_namespace
                    .as_ref()
                    .unwrap_or(&self.key.namespace),
            ),
        }
    }

    /// Whether `install.createNamespace` is set. It has no effect without a target namespace.
    pub fn creates_namespace(&self) -> bool {
        match &self.spec {
            Spec::Kustomization(_) | Spec::ResourceSet(_) => false,
            Spec::HelmRelease(spec) => spec.create_namespace,
        }
    }

    /// Returns the directory of the source that is built.
    pub fn path(&self) -> Option<&EcoString> {
        match &self.spec {
            Spec::Kustomization(spec) => Some(&spec.path),
            Spec::HelmRelease(_) | Spec::ResourceSet(_) => None,
        }
    }

    /// Returns the chart name in `chart.spec.chart`.
    pub fn chart(&self) -> Option<&EcoString> {
        match &self.spec {
            Spec::Kustomization(_) | Spec::ResourceSet(_) => None,
            Spec::HelmRelease(spec) => spec.chart.as_ref(),
        }
    }

    /// Returns `chart.spec.version` and its span.
    pub fn chart_version(&self) -> Option<(&EcoString, Span)> {
        match &self.spec {
            Spec::Kustomization(_) | Spec::ResourceSet(_) => None,
            Spec::HelmRelease(spec) => Some((spec.version.as_ref()?, spec.version_span)),
        }
    }

    /// Returns the Helm settings of a component that installs a chart.
    pub fn release(&self) -> Option<&crate::HelmReleaseSpec> {
        if let Spec::HelmRelease(spec) = &self.spec {
            Some(spec)
        } else {
            None
        }
    }

    /// Returns a field of the Flux object.
    pub fn field(&self, path: &[&str]) -> Option<&Node> {
        self.object.as_ref()?.node.path(path)
    }
}
