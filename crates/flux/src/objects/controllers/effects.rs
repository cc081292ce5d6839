//! Applies controller flags to rendered components.
//!
//! This runs after the walk, because a component that the flags reject may be the one that
//! defines them.

use ecow::{EcoString, eco_format};
use kubeapi::internal::words::DOCUMENT_FILES;
use kustomize::git_url::GitUrl;
use model::{Component, ControllerFlags, Fault, Flags, Problem, Rendered, Spec, State};
use yaml::Span;

/// Sets the defaults that feature gates change, and fails components that a controller rejects.
pub(crate) fn apply(controllers: &ControllerFlags, components: &mut [Component]) {
    for component in components {
        let flags = controllers.of(component);
        set_defaults(component, flags);
        if component.suspended {
            continue;
        }
        let denied = denied_source(component, flags).or_else(|| denied_base(component, flags));
        if let Some(problem) = denied {
            component.problems.insert(0, problem);
            component.state = State::Failed(Rendered {
                objects: component.objects().to_vec(),
            });
        }
    }
}

fn set_defaults(component: &mut Component, flags: &Flags) {
    let [install, upgrade] = ["install", "upgrade"].map(|action| {
        let strategy = component.field(&["spec", action, "strategy", "name"]);
        strategy.is_none() && flags.is_enabled("DefaultToRetryOnFailure")
    });
    let is_additive = flags.is_enabled("AdditiveCELDependencyCheck");
    let require_ready = |dependency: &mut model::Dependency| dependency.ready_expr &= !is_additive;
    if let Spec::HelmRelease(spec) = &mut component.spec {
        spec.retry_on_failure |= install;
        spec.upgrade.retry_on_failure |= upgrade;
        spec.depends_on.iter_mut().for_each(require_ready);
    } else if let Spec::Kustomization(spec) = &mut component.spec {
        spec.depends_on.iter_mut().for_each(require_ready);
    }
}

/// Returns the controller's error if the component may not use its source.
fn denied_source(component: &Component, flags: &Flags) -> Option<Problem> {
    // The source of an implied root is a guess.
    component.object.as_ref()?;

    let source = component.spec.source()?;
    let (kind, namespace, name) = (&source.kind, &source.namespace, &source.name);
    let own = &component.key.namespace;
    let is_known = |name: &str| !name.is_empty() && !yaml::unknown::contains(name);
    let crosses = namespace != own && is_known(namespace) && is_known(own);
    if crosses && flags.is_set("no-cross-namespace-refs") {
        let message = if component.chart().is_some() {
            eco_format!(
                "cross-namespace references are not allowed: cannot access HelmChart {namespace}/{own}-{}",
                component.key.name
            )
        } else if component.key.kind.installs_chart() {
            eco_format!(
                "cross-namespace references are not allowed: cannot access {kind} {namespace}/{name}"
            )
        } else {
            eco_format!(
                "can't access '{kind}/{namespace}/{name}', cross-namespace references have been blocked"
            )
        };
        return Some(failure(message, source.span, Fault::CrossNamespace));
    }

    let is_allowed = flags
        .gate("ExternalArtifact")
        .unwrap_or(!flags.is_complete());
    (kind == "ExternalArtifact" && !is_allowed).then(|| {
        let message = eco_format!(
            "can't access '{kind}/{namespace}/{name}', ExternalArtifact feature gate is disabled"
        );
        failure(message, source.span, Fault::ExternalArtifactDisabled)
    })
}

/// Returns an error if the build clones a repository although `--no-remote-bases` is set.
fn denied_base(component: &Component, flags: &Flags) -> Option<Problem> {
    if !flags.is_set("no-remote-bases") {
        return None;
    }
    component.problems.iter().find_map(|problem| match problem {
        Problem::RemoteBase { url, span, .. } if is_cloned(url) => {
            Some(failure(remote_base_denied(url), *span, Fault::Other))
        }
        _ => None,
    })
}

/// The flag denies access to the directory of a clone. kustomize downloads single files into
/// memory.
fn is_cloned(url: &str) -> bool {
    let is_file = DOCUMENT_FILES.matches(url);
    !is_file && GitUrl::parse(url).is_some()
}

/// Returns the error for a remote base under `--no-remote-bases`.
pub(crate) fn remote_base_denied(url: &str) -> EcoString {
    eco_format!(
        "kustomize build failed: remote base {url} is not allowed: the controller runs with --no-remote-bases"
    )
}

fn failure(message: EcoString, span: Span, fault: Fault) -> Problem {
    Problem::Build {
        message,
        span: (!span.is_none()).then_some(span),
        fault,
        lost: Vec::new(),
    }
}
