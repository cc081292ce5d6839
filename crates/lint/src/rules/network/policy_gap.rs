//! FL-N001: the NetworkPolicies differ from the connections that the manifests show.

use ecow::eco_format;
use link::{Deployed, InferredNetwork, Linked};
use netpol::{Connection, Denial, Evaluator, Peer, UnusedRule};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-N001",
    name: "policy-gap",
    severity: Severity::Info,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a NetworkPolicy denies a configured connection, or has an unused rule",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let policies: Vec<_> = linked
        .local_objects("networking.k8s.io", "NetworkPolicy")
        .collect();
    if policies.is_empty() {
        return;
    }

    let inferred = link::internal::connections(linked);
    let nodes: Vec<_> = policies.iter().map(|policy| &*policy.object.node).collect();
    let namespaces = linked
        .local_objects("", "Namespace")
        .map(|namespace| &*namespace.object.node);
    let evaluator = Evaluator::new(&inferred.network, &nodes, namespaces);
    let mut seen = FxHashSet::default();
    let mut undecided = FxHashMap::default();

    // A role does not prove that a workload calls the API server, whose port is unknown too.
    // Connections on all ports, as between replicas, are precautions.
    let connections = inferred.network.connections().iter();
    for connection in connections.filter(|connection| {
        !matches!(connection.to, Peer::Unidentified(_)) && !connection.ports.is_empty()
    }) {
        let mut denials = evaluator.denials(connection);
        denials.retain(|denial| {
            let namespace = policies[denial.policies[0]].namespace();
            !*undecided
                .entry(namespace)
                .or_insert_with(|| linked.may_have_other_policies(namespace))
        });
        if !denials.is_empty() && seen.insert(describe(&inferred, connection)) {
            report_denied(&inferred, connection, &denials, &policies, sink);
        }
    }

    for rule in evaluator.unused_rules() {
        if !rule
            .clients
            .iter()
            .any(|client| inferred.opaque.contains(client))
        {
            report_unused(&rule, policies[rule.policy], sink);
        }
    }
}

/// Names the client, the server and the ports.
fn describe(inferred: &InferredNetwork<'_>, connection: &Connection) -> [ecow::EcoString; 3] {
    let ports: Vec<_> = connection.ports.iter().map(ToString::to_string).collect();
    [
        inferred.network.describe(&connection.from),
        inferred.network.describe(&connection.to),
        ports.join(", ").into(),
    ]
}

fn report_denied(
    inferred: &InferredNetwork<'_>,
    connection: &Connection,
    denials: &[Denial],
    policies: &[Deployed<'_>],
    sink: &mut Sink<'_>,
) {
    let [from, to, ports] = describe(inferred, connection);
    let first = policies[denials[0].policies[0]];
    let mut report = sink
        .report(
            [first.owner()],
            message!("traffic from {from} to {to} on {ports} is denied"),
        )
        .key(first.identity())
        .object(first.identity())
        .at(connection.reason.span);

    for peer in [&connection.from, &connection.to] {
        report = match peer {
            Peer::Workload(at) => report.key(inferred.objects[*at].identity()),
            _ => report.key(inferred.network.describe(peer)),
        };
    }

    for denial in denials {
        let policy = policies[denial.policies[0]];
        let note = eco_format!(
            "{} restricts {}, and no policy allows this connection",
            phrases::object(policy.identity()),
            denial.direction.field()
        );
        report = report.detail_at(note, policy.span(&["spec", "podSelector"]));
    }
    report.key(ports).help("add the rule that `fluxlint netpol` generates; a policy needs the pod's port, not the Service's").done();
}

fn report_unused(rule: &UnusedRule, policy: Deployed<'_>, sink: &mut Sink<'_>) {
    let field = eco_format!("spec.{}[{}]", rule.direction.field(), rule.index);
    let message = message!(
        "no known connection uses `{field}` of {}",
        phrases::object(policy.identity())
    );
    sink.report([policy.owner()], message)
        .key(policy.identity())
        .key(field)
        .object(policy.identity())
        .at(rule.span)
        .help("remove the rule, unless the client has the address in its image or its stored settings")
        .done();
}
