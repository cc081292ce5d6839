//! FL-D018: a network policy denies a connection that worked, or that the change adds.

use ecow::eco_format;
use link::Deployed;
use link::internal::ClusterTraffic;
use netpol::Direction;
use netpol::internal::{Access, Blocker, End, Enforcement, Flow, Purpose};
use rustc_hash::FxHashSet;
use yaml::internal::{Edit, Operation};
use yaml::{Node, Span, Step};

use crate::advice::premise::Premise;
use crate::checks::facts::Basis;
use crate::finding::Proposal;
use crate::message::message;
use crate::query::change_set::Before;
use crate::query::connections::Connections;
use crate::{ChangeSet, Evidence, FindingBuilder, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D018",
    name: "denied-connection",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a network policy denies a connection that worked, or that the change adds",
    check: |_, sink| sink.check_change(check),
};

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    for cluster in &change.connections {
        report_undecided(change, cluster, sink);

        let head = &cluster.head;
        for (flow, access) in head.traffic.flows.iter().zip(&head.access) {
            let Access::Denied(blockers) = access else {
                continue;
            };

            // A setting can name an external host that the program never calls.
            let basis = if flow.purpose == Purpose::External {
                Basis::Guessed
            } else {
                Basis::Inferred
            };
            let before = cluster.before(flow);
            if basis.is_reported(before) {
                report_denied(change, cluster, flow, blockers, before, sink);
            }
        }
    }
}

/// Reports each edited policy whose unknown labels or ports decide on a connection of the base.
/// Encrypting a value must not make a denial pass.
fn report_undecided(change: &ChangeSet<'_>, cluster: &Connections<'_>, sink: &mut Sink<'_>) {
    let head = &cluster.head;
    let mut seen = FxHashSet::default();
    for (flow, access) in head.traffic.flows.iter().zip(&head.access) {
        if !matches!(access, Access::Unknown) || cluster.before(flow) != Before::Held {
            continue;
        }

        for end in [&flow.from, &flow.to] {
            let End::Workload(workload) = end else {
                continue;
            };
            for (at, _) in head.policies.of_workload(*workload) {
                if seen.insert(at) && change.is_edited(head.objects[at]) {
                    report_unknown_value(head, flow, head.objects[at], sink);
                }
            }
        }
    }
}

fn report_unknown_value(
    head: &ClusterTraffic<'_>,
    flow: &Flow,
    policy: Deployed<'_>,
    sink: &mut Sink<'_>,
) {
    let Some(value) = unknown_value(&policy.object.node) else {
        return;
    };

    let [from, to, _] = head.traffic.describe(flow);
    let name = phrases::object(policy.identity());
    let message = message!("an unknown value in {name} decides whether {from} still reaches {to}");
    sink.report_object(policy, message)
        .at(value.span)
        .help("check the rule against the real value, or keep labels and ports out of Secrets")
        .done();
}

/// Returns a label or port in the rules of a policy that Git does not show.
fn unknown_value(policy: &Node) -> Option<&Node> {
    let selects = |step: &Step<'_>| {
        matches!(
            step,
            Step::Key("matchLabels" | "matchExpressions" | "ports")
        )
    };

    let mut found = None;
    policy.each_scalar(&mut |path, value| {
        if found.is_none() && value.unknown && path.iter().any(selects) {
            found = Some(value);
        }
    });
    found
}

/// Returns the policy to name: one that the change edits, or else one with rules of its own.
fn culprit<'a>(
    change: &ChangeSet<'_>,
    head: &ClusterTraffic<'a>,
    blocker: &Blocker,
) -> Option<Deployed<'a>> {
    // `max_by_key` returns the last of equal items.
    let policies = blocker.policies.iter().rev().map(|at| head.objects[*at]);
    policies.max_by_key(|policy| {
        let rules = policy.items(&["spec", blocker.direction.field()]);
        (change.is_edited(*policy), rules.len())
    })
}

/// Returns the part of a policy that denies a connection.
fn denying_span(policy: Deployed<'_>, blocker: &Blocker) -> Span {
    let fields = [blocker.direction.field(), "policyTypes", "podSelector"];
    let field = fields.iter().find_map(|key| policy.field(&["spec", key]));
    blocker
        .deny_rule
        .unwrap_or(field.unwrap_or(&policy.object.node).span)
}

fn report_denied(
    change: &ChangeSet<'_>,
    Connections { base, head, .. }: &Connections<'_>,
    flow: &Flow,
    blockers: &[Blocker],
    before: Before,
    sink: &mut Sink<'_>,
) {
    let Some((End::Workload(at), _)) = blockers.first().map(|it| flow.ends(it.direction)) else {
        return;
    };
    let workload = head.workload(*at);

    let [from, to, ports] = head.traffic.describe(flow);
    let verb = if before == Before::Held {
        "can no longer"
    } else {
        "cannot"
    };
    let on = if ports.is_empty() { "" } else { " on " };
    let mut finding = sink
        .report_object(workload, message!("{from} {verb} reach {to}{on}{ports}"))
        .key(from)
        .key(to)
        .key(ports)
        .at(flow.reason.span);

    if base.policies.enforcement == Enforcement::Never {
        finding = finding.detail("the network plugin starts to enforce policies with this change");
    }

    for blocker in blockers {
        let Some(policy) = culprit(change, head, blocker) else {
            let note = eco_format!(
                "the network plugin is set to deny by default, and no policy allows this {}",
                blocker.direction.field()
            );
            finding = suggest_rule(finding.detail(note), head, flow, blocker);
            continue;
        };
        let span = denying_span(policy, blocker);
        if change.is_edited(policy) {
            finding = finding.at(span);
        }

        let name = phrases::object(policy.identity());
        let direction = blocker.direction.field();
        finding = if blocker.deny_rule.is_some() {
            let help = "narrow the deny rule: it overrides every rule that allows";
            finding
                .detail_at(eco_format!("{name} denies this {direction}"), span)
                .extend_help(Some(help.into()))
        } else {
            let note = eco_format!(
                "{name} restricts {direction}, and no rule allows this (\"i/o timeout\")"
            );
            suggest_rule(finding.detail_at(note, span), head, flow, blocker)
        };
    }

    let doubt = change
        .head
        .unrendered_policies(workload.cluster(), workload.namespace());
    finding
        .detail_at(
            eco_format!("inferred from: {}", flow.reason.text),
            flow.reason.span,
        )
        .premise(doubt.map(Premise::Unknown))
        .done();
}

/// Adds the rule that would allow a connection to the help, and proposes it as a fix.
fn suggest_rule<'s, 'l>(
    finding: FindingBuilder<'s, 'l>,
    head: &ClusterTraffic<'_>,
    flow: &Flow,
    blocker: &Blocker,
) -> FindingBuilder<'s, 'l> {
    let direction = blocker.direction.field();
    let Some(remedy) = head.policies.remedy(&head.traffic.network, flow, blocker) else {
        return finding.extend_help(Some(eco_format!(
            "add an {direction} rule for it; policies see the port of a pod, not that of its Service"
        )));
    };

    let end = if blocker.direction == Direction::Ingress {
        "server"
    } else {
        "client"
    };
    let proviso = if flow.purpose == Purpose::External {
        "; it needs a DNS rule with `rules.dns`"
    } else {
        ""
    };
    let finding = finding.extend_help(Some(eco_format!(
        "add the {direction} rule `{}` to a policy that selects only the {end}{proviso}",
        yaml::to_json(&remedy.rule)
    )));

    // A policy from a chart has no manifest that could be edited.
    let Some((at, spec)) = remedy
        .policy
        .filter(|(at, _)| head.objects[*at].object.template.is_none())
    else {
        return finding;
    };
    let policy = phrases::object(head.objects[at].identity());
    let edit = Edit::new(spec.span, Operation::Append(remedy.rule)).to(direction);
    finding.propose(Proposal::guess(
        eco_format!("add an {direction} rule to {policy}"),
        [edit],
    ))
}
