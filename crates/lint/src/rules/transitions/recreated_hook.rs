//! FL-D023: an upgrade deletes a Helm hook and creates it again.

use std::collections::BTreeMap;

use link::Deployed;
use transition::internal::{Upgrade, is_recreated, may_hold_data, replaces_pods};

use crate::framework::supersession::Topic;
use crate::message::{Message, message};
use crate::phrases::{self, omitted, summarise};
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D023",
    name: "recreated-hook",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "an upgrade deletes a Helm hook and creates it again",
    check: |_, sink| sink.check_change(check),
};

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let mut harmless: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for pair in &change.transition.paired {
        if !is_recreated(change.compared(), pair)
            || sink.superseding.is_reported(&Topic::Data(pair.base))
        {
            continue;
        }
        let Some(hook) = change.head.deployed(pair.head) else {
            continue;
        };
        if change.is_rejected(hook) {
            continue;
        }

        // No change could avoid an upgrade that every commit causes.
        let is_avoidable =
            change.effects.upgrade(hook.id.component()) != Some(Upgrade::EveryCommit);
        if is_avoidable && is_meant_to_last(change, hook) {
            report_lasting(hook, sink);
        } else {
            harmless
                .entry(hook.owner())
                .or_default()
                .push(phrases::object(hook.identity()));
        }
    }

    for (release, names) in harmless {
        report_harmless(change, release, &names, sink);
    }
}

/// Whether a hook runs a server or stores data. Charts declare short-lived Secrets for their Jobs.
fn is_meant_to_last(change: &ChangeSet<'_>, hook: Deployed<'_>) -> bool {
    replaces_pods(hook.object)
        || hook.identity().kind != "Secret" && may_hold_data(change.catalog, hook.object)
}

fn report_lasting(hook: Deployed<'_>, sink: &mut Sink<'_>) {
    let message = message!(
        "the upgrade of `{}` deletes {} and creates it again",
        hook.component.key,
        phrases::object(hook.identity())
    );
    sink.report_object(hook, message)
        .at(hook.component.span())
        .detail("it is a hook, which Helm deletes before each run (`before-hook-creation`)")
        .help("set `spec.upgrade.disableHooks: true`, or run it outside this chart")
        .done();
}

fn report_harmless(change: &ChangeSet<'_>, at: usize, names: &[Message], sink: &mut Sink<'_>) {
    let release = &change.head.world.components[at];
    let message = message!(
        "the upgrade of `{}` replaces {} to run its hooks",
        release.key,
        summarise(names)
    );
    sink.report([at], message)
        .key(change.head.name(at))
        .at(release.span())
        .severity(Severity::Info)
        .details(omitted(names))
        .done();
}
