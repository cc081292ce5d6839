//! FL-T008: a Kustomization may time out before its resources are ready.

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use link::{Inversion, Linked, field_span};
use model::Component;
use yaml::Span;

use crate::compat::legacy;
use crate::framework::grouping::Grouping;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-T008",
    name: "timeout-inversion",
    severity: Severity::Info,
    evidence: Evidence::Advice,
    question: FindingSource::Timing,
    summary: "a Kustomization's `timeout` is shorter than its resources may need, or longer than its \
         `interval`",
    check,
};

/// The excess that is ignored, because stage waits and polling rarely take their maximum time.
const TOLERANCE: u64 = 120_000_000_000;

/// Groups timeouts that are too short in the worst case. Those that are too long are rare and
/// have no help.
pub(crate) const GROUPING: Grouping = Grouping {
    group_by: |finding| {
        (finding.help.is_some() && finding.evidence == Evidence::Advice).then(EcoString::new)
    },
    key: |_| legacy::t008_group(),
    message: |number, _| {
        eco_format!("{number} Kustomization timeouts may expire before the resources become ready")
    },
    help: Some(|_| {
        "raise each `spec.timeout` to the time shown, lower the timeouts of the resources, or \
         remove `wait` and `healthChecks` from Kustomizations that nothing depends on"
            .into()
    }),
    keeps_member_help: false,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    // A timeout that a patch sets on many Kustomizations is reported once.
    let mut short: BTreeMap<(Span, bool), Vec<Inversion>> = BTreeMap::new();
    let measured = linked.measured_inversions();
    let mut possible = linked.inversions();
    possible.retain(|one| {
        one.takes > one.timeout.saturating_add(TOLERANCE)
            && measured
                .binary_search_by_key(&one.parent, |other| other.parent)
                .is_err()
    });

    for (inversions, is_measured) in [(measured, true), (possible, false)] {
        for inversion in inversions {
            let span = timeout_span(linked, inversion.parent);
            short
                .entry((span, is_measured))
                .or_default()
                .push(inversion);
        }
    }

    for ((span, is_measured), mut inversions) in short {
        inversions.sort_by_key(|one| std::cmp::Reverse(one.takes));
        too_short(linked, span, &inversions, is_measured, sink);
    }

    let mut long: BTreeMap<(Span, u64, u64), Vec<usize>> = BTreeMap::new();
    for (at, component) in linked.world.components.iter().enumerate() {
        if let Some((timeout, interval)) = too_long(component)
            && !linked
                .world
                .flags
                .of(component)
                .is_enabled("CancelHealthCheckOnNewRevision")
        {
            let key = (timeout_span(linked, at), timeout, interval);
            long.entry(key).or_default().push(at);
        }
    }

    for ((span, timeout, interval), components) in long {
        report_long(linked, span, (timeout, interval), &components, sink);
    }
}

/// Returns the location of `spec.timeout`, or of the Flux object if it is unset.
fn timeout_span(linked: &Linked<'_>, at: usize) -> Span {
    match linked.component(at) {
        Some(component) if component.explicit_timeout().is_some() => {
            field_span(component, &["spec", "timeout"])
        }
        Some(component) => component.span(),
        None => Span::NONE,
    }
}

fn too_short(
    linked: &Linked<'_>,
    span: Span,
    inversions: &[Inversion],
    is_measured: bool,
    sink: &mut Sink<'_>,
) {
    let Some(inversion) = inversions.first() else {
        return;
    };

    let (timeout, takes) = (
        phrases::duration(inversion.timeout),
        phrases::duration(inversion.takes),
    );
    let name = linked.name(inversion.parent);
    let on = match inversion.component {
        Some(at) => eco_format!("`{}`", linked.name(at)),
        None => inversion.on.clone(),
    };

    let verb = if is_measured { "took" } else { "can take" };
    let message = message!("`{name}` times out after {timeout}, but {on} {verb} {takes}");
    let parents = inversions.iter().map(|one| one.parent);
    let mut report = sink
        .report(parents.chain(inversion.component), message)
        .key(&name)
        .key(legacy::quoted_in(&on))
        .at(span)
        .detail(eco_format!(
            "`{name}` then reports \"HealthCheckFailed\" until its next retry, even if the \
             rollout succeeds"
        ));

    if is_measured {
        report = report
            .severity(Severity::Warning)
            .evidence(Evidence::Authoritative);
    }
    if let Some(at) = inversion.component
        && let Some(component) = linked.component(at)
    {
        report = report.detail_of("it waits for this component", component.span(), at);
    }

    if inversions.len() > 1 {
        let others: Vec<usize> = inversions.iter().skip(1).map(|one| one.parent).collect();
        report = report.detail(eco_format!(
            "the same timeout is too short for {}",
            phrases::components(linked, &others)
        ));
    }

    let interval = linked
        .component(inversion.parent)
        .and_then(Component::interval);
    let fields = if interval.is_some_and(|interval| interval < inversion.takes) {
        "`spec.timeout` and `spec.interval`"
    } else {
        "`spec.timeout`"
    };

    let alternative = if is_measured {
        "more".into()
    } else {
        eco_format!("lower the timeout of {on}")
    };
    report
        .help(eco_format!(
            "raise {fields} of `{name}` to {takes} or {alternative}; if \
             nothing depends on `{name}`, remove its `wait` and `healthChecks`"
        ))
        .done();
}

/// Returns the timeout and interval if health checks can outlast the interval, which only
/// delays the next reconciliation.
fn too_long(component: &Component) -> Option<(u64, u64)> {
    let (timeout, interval) = (component.explicit_timeout()?, component.reapply_interval()?);
    (timeout > interval && component.checks_health()).then_some((timeout, interval))
}

fn report_long(
    linked: &Linked<'_>,
    span: Span,
    (timeout, interval): (u64, u64),
    components: &[usize],
    sink: &mut Sink<'_>,
) {
    let key = legacy::t008_long(linked, components, timeout, interval);
    let (timeout, interval) = (phrases::duration(timeout), phrases::duration(interval));
    let message = match components {
        [one] => message!(
            "`{}` has a `timeout` of {timeout} but an `interval` of {interval}, so health \
             checks can delay the next reconciliation",
            linked.name(*one)
        ),
        several => message!(
            "{} have a `timeout` of {timeout} but an `interval` of {interval}, so health checks \
             can delay the next reconciliation",
            phrases::components(linked, several)
        ),
    };
    sink.report(components.iter().copied(), message)
        .key(key)
        .at(span)
        .done();
}
