//! Lists the faults with which a reconciliation fails on a running cluster, without running a rule.
//!
//! An object that seems to be missing is no such fault, because the cluster may well have it.

use config::{Config, Date};
use link::internal::{Waiters, is_root_guessed};
use link::{Deployed, Linked};
use model::{ComponentId, ObjectId, Problem, RenderedEntrypoint, State};
use transition::Compared;
use validation::{Blocks, Diagnostic, RuleId, Validation};
use yaml::{SourceMap, Span};

use crate::query::rejected::is_forbidden_update;
use crate::rules::ids;
use crate::run::suppression::unblock_suppressed;
use crate::{FindingSource, find};

/// The reason why the reconciliation of a component fails.
pub struct Fault {
    /// The component.
    pub component: ComponentId,
    /// The step that fails.
    pub step: FailedStep,
    /// The faulty value.
    pub span: Span,
    /// Whether Git alone proves it.
    pub is_certain: bool,
}

/// A step of a reconciliation.
#[derive(Clone, Copy)]
pub enum FailedStep {
    /// The build, or the controller's check of the `spec` before it.
    Build,
    /// The apply of this object, which precedes all others.
    FirstApply(ObjectId),
    /// The apply of this object.
    Apply(ObjectId),
    /// The wait for this object.
    Health(ObjectId),
}

/// The settings with which the user can declare that an error is wrong.
struct Suppressions<'a> {
    entrypoint: &'a RenderedEntrypoint,
    config: &'a Config,
    source_map: &'a SourceMap,
    today: Date,
}

impl Suppressions<'_> {
    /// Whether an error of a rule would be neither suppressed nor lowered.
    fn reports(
        &self,
        rule: &str,
        component: ComponentId,
        object: Option<ObjectId>,
        span: Span,
    ) -> bool {
        let Some(rule) = find(rule) else {
            return false;
        };
        let rule = RuleId {
            id: rule.id,
            name: rule.name,
        };
        let mut diagnostic = Diagnostic::new(rule, component, span, "").blocks(Blocks::Apply);
        diagnostic.object = object;

        let mut validation = Validation::default();
        validation.extend([diagnostic]);
        unblock_suppressed(
            &mut validation,
            self.entrypoint,
            self.config,
            self.source_map,
            Some(self.today),
        );

        let mut diagnostics = validation.diagnostics.iter();
        diagnostics.any(|it| it.blocked_event(self.config).is_some())
    }
}

/// Returns the faults of all components of an entrypoint.
pub fn faults(linked: &Linked<'_>, source_map: &SourceMap, today: Date) -> Vec<Fault> {
    let suppressions = Suppressions {
        entrypoint: linked.world,
        config: linked.config,
        source_map,
        today,
    };

    let mut faults = failed_builds(linked, &suppressions);
    faults.extend(rejections(linked));

    // The real root may set a namespace, or apply something else.
    if !is_root_guessed(linked) {
        faults.extend(unset_namespaces(linked, &suppressions));
        faults.extend(refused_pods(linked, &suppressions));
    }
    faults
}

/// Returns the objects of the head whose update the API server rejects. Whoever suppresses that
/// error is taken to replace the object by hand.
pub fn forbidden_updates(
    compared: Compared<'_>,
    config: &Config,
    source_map: &SourceMap,
    today: Date,
) -> Vec<ObjectId> {
    let suppressions = Suppressions {
        entrypoint: compared.head,
        config,
        source_map,
        today,
    };

    validation::check_updates(compared, config)
        .iter()
        .filter(|it| is_forbidden_update(compared, it))
        .filter(|it| suppressions.reports(it.rule.id, it.component, it.object, it.span))
        .filter_map(|it| it.object)
        .collect()
}

fn failed_builds(linked: &Linked<'_>, suppressions: &Suppressions<'_>) -> Vec<Fault> {
    let mut faults = Vec::new();

    for (id, component) in linked.world.iter() {
        if !matches!(component.state, State::Failed(_)) {
            continue;
        }

        // Every other problem can follow from values that the cluster has and Git lacks.
        let is_missing = |it: &Problem| matches!(it, Problem::MissingSubstituteSource { .. });
        let is_proven =
            linked.fails_to_build(id.index()) && !component.problems.iter().any(is_missing);

        let mut causes = component
            .problems
            .iter()
            .filter_map(|it| failure(linked, it));
        let cause = causes.find(|(rule, span)| suppressions.reports(rule, id, None, *span));
        faults.push(Fault {
            component: id,
            step: FailedStep::Build,
            span: cause.map_or(Span::NONE, |(_, span)| span),
            is_certain: is_proven && cause.is_some(),
        });
    }

    faults
}

/// Returns the rule and the location of a problem that fails a build.
fn failure(linked: &Linked<'_>, problem: &Problem) -> Option<(&'static str, Span)> {
    match problem {
        Problem::PathMissing { span, .. } => Some((ids::BUILD_FAILED, *span)),
        Problem::Build { span, .. } | Problem::SubstitutedTextInvalid { span, .. } => {
            Some((ids::BUILD_FAILED, span.unwrap_or(Span::NONE)))
        }
        Problem::UnsupportedExpression { span, .. } => Some((ids::UNSUPPORTED_EXPRESSION, *span)),
        Problem::InvalidVariableName { span, .. } => Some((ids::INVALID_VARIABLE_NAME, *span)),
        // The real root may add variables or decryption.
        _ if is_root_guessed(linked) => None,
        Problem::UndefinedVariable {
            span, strict: true, ..
        } => Some((ids::UNDEFINED_VARIABLE, *span)),
        Problem::EncryptedWithoutDecryption { span, .. } => Some((ids::NOT_DECRYPTED, *span)),
        _ => None,
    }
}

/// Returns the errors of validation, from which the suppressed ones are removed already.
fn rejections(linked: &Linked<'_>) -> Vec<Fault> {
    let mut faults = Vec::new();

    for diagnostic in &linked.validation.diagnostics {
        let Some(blocks) = diagnostic.blocked_event(linked.config) else {
            continue;
        };
        let step = match (blocks, diagnostic.object) {
            (Blocks::Start | Blocks::Apply, None) => FailedStep::Build,
            (Blocks::Start, Some(object)) => FailedStep::FirstApply(object),
            (Blocks::Apply, Some(object)) => FailedStep::Apply(object),
            (Blocks::Health, Some(object)) => {
                // Pods that started before the namespace got its label keep running.
                let workload = linked.deployed(object).into_iter();
                faults.extend(
                    workload.flat_map(|it| failed_waits(linked, it, diagnostic.span, false)),
                );
                continue;
            }
            (Blocks::Health, None) | (Blocks::Ready, _) => continue,
        };

        // A policy may exempt the objects that exist, and an upgrade may not run a hook.
        let is_policy =
            find(diagnostic.rule.id).is_some_and(|it| it.question == FindingSource::Policy);
        let object = diagnostic.object.and_then(|id| linked.world.object(id));
        faults.push(Fault {
            component: diagnostic.component,
            step,
            span: diagnostic.span,
            is_certain: !is_policy && object.is_none_or(|it| it.hook().is_none()),
        });
    }

    faults
}

fn unset_namespaces(linked: &Linked<'_>, suppressions: &Suppressions<'_>) -> Vec<Fault> {
    let mut faults = Vec::new();

    for (id, component) in linked.world.iter() {
        // The finding, and so its suppression, is at the first object.
        let unset = linked.without_namespace(component).into_iter();
        let Some(first) = unset.min_by_key(|object| &object.identity) else {
            continue;
        };
        let Some(index) = component
            .objects()
            .iter()
            .position(|it| it.identity == first.identity)
        else {
            continue;
        };

        let (object, span) = (id.object(index), first.node.span);
        if suppressions.reports(ids::NAMESPACE_UNSET, id, Some(object), span) {
            faults.push(Fault {
                component: id,
                step: FailedStep::Apply(object),
                span,
                is_certain: true,
            });
        }
    }

    faults
}

fn refused_pods(linked: &Linked<'_>, suppressions: &Suppressions<'_>) -> Vec<Fault> {
    let mut faults = Vec::new();

    for workload in linked.pod_owners() {
        let Some(refusal) = linked.refusals(workload.id).find(|it| it.is_certain()) else {
            continue;
        };

        let (id, span) = (workload.id, refusal.value.span);
        if suppressions.reports(ids::POD_CANNOT_START, id.component(), Some(id), span) {
            // The health of a custom resource need not depend on its pods.
            let is_certain =
                workload.identity().group == "apps" && workload.object.hook().is_none();
            faults.extend(failed_waits(linked, workload, span, is_certain));
        }
    }

    faults
}

/// Returns a fault for each component that waits for an object which never becomes healthy.
fn failed_waits(
    linked: &Linked<'_>,
    object: Deployed<'_>,
    span: Span,
    is_certain: bool,
) -> Vec<Fault> {
    let waiters = Waiters::new(linked).of(object).into_iter();
    waiters
        .map(|index| Fault {
            component: ComponentId::new(index),
            step: FailedStep::Health(object.id),
            span,
            is_certain,
        })
        .collect()
}
