//! The `controllers` section.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::{Duration, Spanned};

/// Flags of the Flux controllers. An omitted value is read from `gotk-components.yaml` or the
/// FluxInstance, and otherwise has the controller's default.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Controllers {
    /// `--concurrent`: the number of objects that each controller reconciles in parallel.
    #[serde(default)]
    pub concurrent: Option<Concurrency>,
    /// `--requeue-dependency`: the interval at which dependencies that are not ready are
    /// checked again. Default: `30s`.
    #[serde(default)]
    pub requeue_dependency: Option<Spanned<Duration>>,
    /// The `StrictPostBuildSubstitutions` feature gate: whether an undefined variable fails the
    /// Kustomization. The default depends on the Flux version; recent versions are strict.
    #[serde(default)]
    pub strict_substitution: Option<Spanned<bool>>,
    /// Whether kustomizations may use remote bases. Set it to `false` if the controller runs
    /// with `--no-remote-bases=true`. Default: `true`.
    #[serde(default)]
    pub remote_bases: Option<Spanned<bool>>,
    /// Controller arguments that are set outside Git, such as
    /// `--feature-gates=UseHelm3Defaults=true`. They are appended to those in the repository.
    #[serde(default)]
    pub args: ControllerArgs,
}

/// Additional command-line arguments of each controller.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[non_exhaustive]
pub struct ControllerArgs {
    /// Arguments of kustomize-controller.
    #[serde(default)]
    pub kustomize: Vec<String>,
    /// Arguments of helm-controller.
    #[serde(default)]
    pub helm: Vec<String>,
    /// Arguments of source-controller.
    #[serde(default)]
    pub source: Vec<String>,
}

impl Controllers {
    /// Returns `args` together with the argument that `remoteBases` stands for.
    pub fn effective_args(&self) -> ControllerArgs {
        let mut args = self.args.clone();
        if let Some(allowed) = &self.remote_bases {
            args.kustomize
                .push(format!("--no-remote-bases={}", !allowed.value));
        }
        args
    }
}

/// The `--concurrent` flag of each controller.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Concurrency {
    /// Workers of kustomize-controller. Default: 4.
    #[serde(default)]
    pub kustomize: Option<Spanned<u32>>,
    /// Workers of helm-controller. Default: 4.
    #[serde(default)]
    pub helm: Option<Spanned<u32>>,
    /// Workers of source-controller. Default: 2.
    #[serde(default)]
    pub source: Option<Spanned<u32>>,
}
