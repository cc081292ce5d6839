//! FL-G002: components wait for each other.

use std::collections::BTreeSet;

use ecow::{EcoString, eco_format};
use link::{
    Break, Cause, Deadlock, EdgeKind, Import, Linked, ProducedBy, Providers, ResourceRef, Target,
};

use model::{Component, ComponentKind, HelmfileRelease};

use crate::deadlock::is_reported_elsewhere;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, legacy, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-G002",
    name: "bootstrap-deadlock",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a dependency cycle prevents components from becoming ready on an empty cluster",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for deadlock in &linked.deadlocks {
        if !is_reported_elsewhere(linked, deadlock) {
            report(linked, deadlock, sink);
        }
    }
}

fn report(linked: &Linked<'_>, deadlock: &Deadlock, sink: &mut Sink<'_>) {
    let members = deadlock.on_circle.iter().chain(&deadlock.others).copied();
    let mut report = sink
        .report(members, message(linked, deadlock))
        .key(legacy::g002(linked, &deadlock.on_circle));
    if let Some(span) = deadlock.circle.iter().find_map(|wait| wait.span) {
        report = report.at(span);
    }
    for wait in &deadlock.circle {
        report = match (wait.span, wait.component) {
            (Some(span), Some(component)) => {
                report.detail_of(wait.message.clone(), span, component)
            }
            _ => report.detail(wait.message.clone()),
        };
        if let Some(made) = wait.made {
            report = report.detail_at("the required resource comes from here", made);
        }
    }
    if !deadlock.others.is_empty() {
        report = report.detail(eco_format!(
            "also part of it: {}",
            names(linked, &deadlock.others)
        ));
    }
    if !deadlock.blocked.is_empty() {
        report = report.detail(eco_format!(
            "blocked by it: {}",
            names(linked, &deadlock.blocked)
        ));
    }
    if deadlock.only_dependencies {
        report = report.detail(
            "kustomize-controller cannot sort Kustomizations with a circular dependency, so all \
             that use this source pick up new commits only at their `interval`",
        );
    }
    if deadlock.likely {
        report = report
            .severity(Severity::Warning)
            .evidence(Evidence::Heuristic)
            .detail(
                "not certain: the chart was not rendered, and the CRD may be installed before \
                 Flux",
            );
    }
    if let Some(release) = installed_before(linked, deadlock) {
        report = report.severity(Severity::Warning).detail_at(
            "not certain: a helmfile also installs this release and its CRDs; if it runs before \
             Flux, list their API groups under `externals.crdGroups`",
            release.span,
        );
    }
    if self_dependency(linked, deadlock).is_some_and(|own| own.has_manifest) {
        report = report.severity(Severity::Warning).detail(
            "not certain: the required object has a manifest in Git, so a bootstrap script may \
             apply it before Flux starts",
        );
    }
    report.help(help(linked, deadlock)).done();
}

/// Finds a helmfile release that installs a CRD for which the cycle waits.
fn installed_before<'a>(linked: &Linked<'a>, deadlock: &Deadlock) -> Option<&'a HelmfileRelease> {
    let is_on_cycle = |at: usize| deadlock.on_circle.contains(&at);
    let imports = deadlock.imports.iter();
    let waited = imports
        .filter_map(|at| linked.imports.get(*at))
        .filter(|import| import.cause == Cause::CustomResource && is_on_cycle(import.component));
    waited
        .flat_map(|import| match linked.providers_of(import) {
            Providers::Made(exports) => exports.iter().map(|export| export.component).collect(),
            _ => Vec::new(),
        })
        .filter(|producer| is_on_cycle(*producer))
        .find_map(|producer| {
            let key = &linked.component(producer)?.key;
            let mut releases = linked.world.helmfiles.iter();
            releases.find(|release| {
                key.kind == ComponentKind::HelmRelease
                    && release.name == key.name
                    && release.namespace == key.namespace
            })
        })
}

fn names(linked: &Linked<'_>, components: &[usize]) -> EcoString {
    let names: Vec<EcoString> = components.iter().map(|at| linked.name(*at)).collect();
    phrases::list(&names)
}

fn message(linked: &Linked<'_>, deadlock: &Deadlock) -> EcoString {
    let who = match deadlock.on_circle.as_slice() {
        [] => return "a dependency cycle blocks the bootstrap of an empty cluster".into(),
        [one] => {
            return eco_format!(
                "`{}` waits for itself, so it never becomes ready on an empty cluster",
                linked.name(*one)
            );
        }
        several => names(linked, several),
    };
    eco_format!(
        "dependency cycle: {who} wait for each other and never become ready on an empty \
         cluster"
    )
}

fn help(linked: &Linked<'_>, deadlock: &Deadlock) -> EcoString {
    if let Some(own) = self_dependency(linked, deadlock) {
        return eco_format!(
            "if the object is created before Flux starts, list it under `{}` in the fluxlint \
             configuration; otherwise move it to a Kustomization that is applied earlier",
            own.externals
        );
    }
    let edit = match deadlock.breaks.first() {
        Some(first) => eco_format!("to break the cycle, {}", action(linked, first)),
        None => {
            let edit = cycle_imports(linked, deadlock)
                .filter_map(|import| partial_break(linked, import))
                .min_by_key(|found| found.why != EdgeKind::DependsOn);
            let edit = edit.map_or_else(
                || "remove one of the dependencies listed above".into(),
                |found| action(linked, &found),
            );
            eco_format!("{edit}, then check again, because several cycles overlap")
        }
    };
    let groups: BTreeSet<&EcoString> = cycle_imports(linked, deadlock)
        .filter_map(|import| match &import.place.item {
            ResourceRef::Crd { group, .. } if import.cause == Cause::CustomResource => Some(group),
            _ => None,
        })
        .collect();
    if groups.is_empty() {
        return edit;
    }
    eco_format!(
        "{edit}; if the CRDs are installed before Flux, list {} under `externals.crdGroups` in \
         the fluxlint configuration instead",
        phrases::list(&Vec::from_iter(groups))
    )
}

/// Returns the imports that are edges of the reported cycle.
fn cycle_imports<'a>(
    linked: &'a Linked<'_>,
    deadlock: &'a Deadlock,
) -> impl Iterator<Item = &'a Import> {
    let imports = deadlock
        .imports
        .iter()
        .filter_map(|at| linked.imports.get(*at));
    imports.filter(|import| {
        let mut waits = deadlock.circle.iter();
        waits.any(|wait| wait.component == Some(import.component) && wait.span == Some(import.span))
    })
}

/// Returns the edit that removes an import from a cycle, where no single edit ends the deadlock.
fn partial_break(linked: &Linked<'_>, import: &Import) -> Option<Break> {
    let (why, on) = match (import.cause, linked.target(import)) {
        (Cause::DependsOn { .. }, Target::Component(on)) => (EdgeKind::DependsOn, Some(on)),
        (Cause::HealthCheck, _) => (EdgeKind::HealthCheck, None),
        (Cause::CustomResource | Cause::Namespace | Cause::TargetNamespace, _) => {
            (EdgeKind::Import, None)
        }
        _ => return None,
    };
    Some(Break {
        why,
        cause: Some(import.cause),
        component: import.component,
        on,
        span: import.span,
    })
}

/// A component that creates an object which it needs before it can apply anything.
struct SelfDependency {
    /// The configuration key that declares the object as pre-existing.
    externals: &'static str,
    /// Whether the object has a manifest that can be applied by hand, as opposed to being
    /// created by a controller.
    has_manifest: bool,
}

fn self_dependency(linked: &Linked<'_>, deadlock: &Deadlock) -> Option<SelfDependency> {
    let ([component], [_], Some(import)) = (
        deadlock.on_circle.as_slice(),
        deadlock.circle.as_slice(),
        deadlock
            .imports
            .first()
            .and_then(|at| linked.imports.get(*at)),
    ) else {
        return None;
    };
    let externals = match import.cause {
        Cause::Decryption | Cause::KubeConfig => "externals.secrets",
        Cause::Substitute => "externals.substitutions",
        _ => return None,
    };
    let has_manifest = match linked.providers_of(import) {
        Providers::Made(exports) => exports
            .iter()
            .all(|export| export.component == *component && export.how == ProducedBy::Manifest),
        _ => false,
    };
    Some(SelfDependency {
        externals,
        has_manifest,
    })
}

fn action(linked: &Linked<'_>, found: &Break) -> EcoString {
    let consumer = linked.name(found.component);
    let other = found.on.map(|on| linked.name(on));
    let on = other.clone().unwrap_or_else(|| "the dependency".into());
    match (found.why, found.cause) {
        (EdgeKind::DependsOn, _) => eco_format!("remove `{on}` from `dependsOn` of `{consumer}`"),
        (EdgeKind::Waits, _)
            if linked
                .component(found.component)
                .is_some_and(Component::waits_by_default) =>
        {
            eco_format!("set `install.disableWait: true` on `{consumer}`")
        }
        (EdgeKind::Waits, _) => eco_format!("remove `wait: true` from `{consumer}`"),
        (EdgeKind::HealthCheck, _) => eco_format!("remove the health check from `{consumer}`"),
        (EdgeKind::Import | EdgeKind::Likely, Some(Cause::CustomResource)) => eco_format!(
            "move the custom resources from `{consumer}` to a new Kustomization that depends on \
             the one that installs the CRD"
        ),
        (EdgeKind::Import, Some(Cause::Namespace | Cause::TargetNamespace)) => {
            eco_format!("add the Namespace manifest to `{consumer}` or to its parent Kustomization")
        }
        (EdgeKind::Import, Some(Cause::PodAccount)) => {
            "move the ServiceAccount to a Kustomization that is applied earlier".into()
        }
        (EdgeKind::Import, Some(Cause::Source | Cause::Substitute | Cause::Values)) => eco_format!(
            "move the object that `{consumer}` reads from {} to a Kustomization that is applied \
             earlier",
            other.map_or_else(
                || "its current component".into(),
                |other| eco_format!("`{other}`")
            )
        ),
        (EdgeKind::Import, Some(Cause::Pod | Cause::Credentials | Cause::Class | Cause::Store)) => {
            eco_format!(
                "create the object that `{consumer}` needs from a plain manifest, or in a \
                 component that does not depend on `{consumer}`"
            )
        }
        (EdgeKind::Import | EdgeKind::Likely, Some(Cause::Controller | Cause::Issuer)) => {
            eco_format!(
                "create the object that `{consumer}` needs without using the controller that `{on}` \
             installs"
            )
        }
        _ => eco_format!("move `{consumer}` out of `{on}`"),
    }
}
