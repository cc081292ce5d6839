//! FL-D018: a network policy denies a connection that worked, or that the change adds.

use ecow::eco_format;
use link::internal::ClusterTraffic;
use link::{Deployed, Linked};
use netpol::internal::{Access, Blocker, End, Flow, Purpose};
use yaml::internal::{Edit, Operation};
use yaml::{Node, Step};

use crate::connections::Connections;
use crate::facts::{Basis, Before};
use crate::fix::Proposal;
use crate::premise::Premise;
use crate::{Change, phrases};
use crate::{Evidence, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D018",
    name: "denied-connection",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a network policy denies a connection that worked, or that the change adds",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(change) = sink.change() else { return };
    for cluster in &change.connections {
        let head = &cluster.head;
        report_undecided(change, cluster, sink);
        for (flow, access) in head.traffic.flows.iter().zip(&head.access) {
            let basis = if flow.purpose == Purpose::External {
                Basis::Guessed
            } else {
                Basis::Inferred
            };
            if let Access::Denied(blockers) = access
                && basis.is_reported(cluster.before(flow))
            {
                report(
                    linked,
                    change,
                    head,
                    flow,
                    blockers,
                    cluster.before(flow),
                    sink,
                );
            }
        }
    }
}

/// Reports each edited policy whose unknown labels or ports decide on a connection of the base.
/// Encrypting a value must not make a denial pass.
fn report_undecided(change: &Change<'_>, cluster: &Connections<'_>, sink: &mut Sink<'_>) {
    let (head, mut seen) = (&cluster.head, rustc_hash::FxHashSet::default());
    for (flow, access) in head.traffic.flows.iter().zip(&head.access) {
        if !matches!(access, Access::Unknown) || cluster.before(flow) != Before::Held {
            continue;
        }
        for end in [&flow.from, &flow.to] {
            let End::Workload(workload) = end else {
                continue;
            };
            for (at, _) in head.policies.of_workload(*workload) {
                let policy = head.objects[at];
                if seen.insert(at)
                    && change.counterparts.is_edited(policy)
                    && let Some(value) = unknown_value(&policy.object.node)
                {
                    let ([from, to, _], name) = (
                        head.traffic.describe(flow),
                        phrases::object(policy.identity()),
                    );
                    sink.report_object(policy, eco_format!("an unknown value in {name} decides whether {from} still reaches {to}"))
                        .at(value.span)
                        .help("check the rule against the real value, or keep labels and ports out of Secrets")
                        .done();
                }
            }
        }
    }
}

/// Returns a label or port in the rules of a policy that Git does not show.
fn unknown_value(policy: &Node) -> Option<&Node> {
    let mut found = None;
    policy.each_scalar(&mut |path, value| {
        let selects = path
            .iter()
            .any(|it| matches!(it, Step::Key("matchLabels" | "matchExpressions" | "ports")));
        found = found.or((selects && value.unknown).then_some(value));
    });
    found
}

/// Returns the policy to name: one that the change edits, or else one with rules of its own.
fn culprit<'a>(
    change: &Change<'_>,
    head: &ClusterTraffic<'a>,
    blocker: &Blocker,
) -> Option<Deployed<'a>> {
    let policies = blocker.policies.iter().rev().map(|at| head.objects[*at]);
    policies.max_by_key(|it| {
        (
            change.counterparts.is_edited(*it),
            it.items(&["spec", blocker.direction.field()]).len(),
        )
    })
}

fn report(
    linked: &Linked<'_>,
    change: &Change<'_>,
    head: &ClusterTraffic<'_>,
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
        .report_object(workload, eco_format!("{from} {verb} reach {to}{on}{ports}"))
        .key(from)
        .key(to)
        .key(ports)
        .at(flow.reason.span);
    for blocker in blockers {
        let Some(policy) = culprit(change, head, blocker) else {
            continue;
        };
        let (name, direction) = (
            phrases::object(policy.identity()),
            blocker.direction.field(),
        );
        let span = blocker.deny_rule.unwrap_or(
            [direction, "policyTypes", "podSelector"]
                .iter()
                .find_map(|it| policy.field(&["spec", it]))
                .map_or(policy.object.node.span, |it| it.span),
        );
        if change.counterparts.is_edited(policy) {
            finding = finding.at(span);
        }
        if blocker.deny_rule.is_some() {
            let help = "narrow the deny rule: it overrides every rule that allows";
            finding = finding
                .detail_at(eco_format!("{name} denies this {direction}"), span)
                .extend_help(Some(help.into()));
            continue;
        }
        finding = finding.detail_at(
            eco_format!("{name} restricts {direction}, and no rule allows this (\"i/o timeout\")"),
            span,
        );
        let Some(remedy) = head.policies.remedy(&head.traffic.network, flow, blocker) else {
            finding = finding.extend_help(Some(eco_format!(
                "add an {direction} rule for it; policies see the port of a pod, not that of its Service"
            )));
            continue;
        };
        let end = if blocker.direction == netpol::Direction::Ingress {
            "server"
        } else {
            "client"
        };
        let proviso = if flow.purpose == Purpose::External {
            "; it needs a DNS rule with `rules.dns`"
        } else {
            ""
        };
        finding = finding.extend_help(Some(eco_format!(
            "add the {direction} rule `{}` to a policy that selects only the {end}{proviso}",
            yaml::to_json(&remedy.rule)
        )));
        if let Some((at, spec)) = remedy
            .policy
            .filter(|(at, _)| head.objects[*at].object.template.is_none())
        {
            let title = eco_format!(
                "add an {direction} rule to {}",
                phrases::object(head.objects[at].identity())
            );
            finding = finding.propose(Proposal::guess(
                title,
                [Edit::new(spec.span, Operation::Append(remedy.rule)).to(direction)],
            ));
        }
    }
    let doubt = linked.unrendered_policies(workload.cluster(), workload.namespace());
    finding
        .detail_at(
            eco_format!("inferred from: {}", flow.reason.text),
            flow.reason.span,
        )
        .premise(doubt.map(Premise::Unknown))
        .done();
}
