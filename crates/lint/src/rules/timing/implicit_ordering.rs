//! FL-T006: an undeclared dependency that converges only through retries.

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use link::{Linked, Unordered};
use model::{Component, Retry};

use crate::advice::dependency;
use crate::framework::grouping::Grouping;
use crate::framework::supersession::Topic;
use crate::message::message;
use crate::{Evidence, FindingKey, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-T006",
    name: "implicit-ordering",
    severity: Severity::Warning,
    evidence: Evidence::Advice,
    question: FindingSource::Timing,
    summary: "a component needs a resource from another but does not wait for it, so it may fail and \
         retry",
    check,
};

/// Groups findings by producer and severity.
pub(crate) const GROUPING: Grouping = Grouping {
    group_by: |finding| {
        let producer = finding.components.get(1)?;
        Some(eco_format!("{producer} {:?}", finding.severity))
    },
    key: |finding| FindingKey::new(finding.components.get(1)),
    message: |number, finding| {
        let producer = finding.components.get(1).map(ToString::to_string);
        eco_format!(
            "{number} components need resources from `{}` but do not wait for it, so they may \
             fail and retry",
            producer.unwrap_or_default()
        )
    },
    help: Some(|first| eco_format!("{first}, and likewise for the other components")),
    keeps_member_help: true,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let stuck = |found: &Unordered| {
        let import = linked.imports.get(found.import);
        let start = |at| linked.reaches(at, found.phase);
        // A component that is permanently blocked does not succeed on a retry, in any order.
        !start(found.maker) || import.is_none_or(|i| !linked.reaches(i.component, i.phase))
    };
    let is_superseded = |import: &link::Import| {
        link::internal::fails_installation(linked, import)
            && sink.superseding.is_reported(&Topic::LateResource {
                release: import.component,
                resource: import.place.item.clone(),
            })
    };

    let mut pairs: BTreeMap<(usize, usize), Vec<Unordered>> = BTreeMap::new();
    for found in linked.unordered() {
        if let Some(import) = linked.imports.get(found.import)
            && !stuck(&found)
            && !is_superseded(import)
        {
            let pair = (import.component, found.maker);
            pairs.entry(pair).or_default().push(found);
        }
    }
    for ((consumer, producer), found) in pairs {
        report(linked, consumer, producer, &found, sink);
    }
}

fn report(
    linked: &Linked<'_>,
    consumer: usize,
    producer: usize,
    found: &[Unordered],
    sink: &mut Sink<'_>,
) {
    let imports: Vec<_> = found
        .iter()
        .filter_map(|found| linked.imports.get(found.import))
        .collect();
    let Some(first) = imports.first() else {
        return;
    };

    let (name, other) = (linked.name(consumer), linked.name(producer));
    let message = message!(
        "`{name}` needs resources from `{other}` but does not wait for it, so it may fail and \
         retry"
    );

    let worst = found.iter().filter_map(|found| found.penalty.worst).max();
    let mut report = sink
        .report([consumer, producer], message)
        .key(&name)
        .key(&other)
        .at(first.span);

    // `dependsOn` would be no faster, because dependencies are polled at this interval.
    let is_harmless = worst.is_some_and(|worst| worst <= linked.requeue(consumer));
    if is_harmless {
        report = report.severity(Severity::Info);
    }

    for import in imports.iter().take(4) {
        report = report.detail_at(linked.describe_import(import), import.span);
    }

    if imports.len() > 4 {
        report = report.detail(eco_format!("and {} more", imports.len() - 4));
    }

    if imports.iter().all(|import| linked.is_triggered_by(import)) {
        report = report.detail("the controller watches them, so it retries as soon as they exist");
    } else if let Some(worst) = worst {
        report = report.detail(eco_format!(
            "a retry delays the bootstrap by up to {} ({})",
            phrases::duration(worst),
            penalty(linked, consumer)
        ));
    }

    match dependency::between(linked, consumer, producer) {
        Some(edge) => {
            let help = dependency::help(linked, &edge);
            let fix = dependency::fix(linked, &edge).filter(|_| !is_harmless);
            report.propose(fix).help(help).done();
        }
        None => report
            .help(eco_format!(
                "move the required resources to `{name}` or to a common parent Kustomization; \
                 depending on `{other}` would create a cycle"
            ))
            .done(),
    }
}

fn penalty(linked: &Linked<'_>, consumer: usize) -> EcoString {
    let retry = match linked.component(consumer).map(Component::retry) {
        Some(Retry::Periodic { explicit: true, .. }) => "its `retryInterval`",
        Some(Retry::Periodic { .. }) => "its `interval`, since `retryInterval` is not set",
        _ => "helm-controller's maximum retry delay",
    };
    retry.into()
}
