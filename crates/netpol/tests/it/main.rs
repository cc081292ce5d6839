//! Generation and evaluation of policies.

#![cfg(test)]

mod inference;
mod strings;
mod words;

use std::collections::BTreeSet;

use netpol::{Connection, Evaluator, GapKind, Network, Peer, Port, Reason, Service, Workload};
use testkit::Random;
use yaml::{FileId, Limits, Node, Span};

fn parse(text: &str) -> Node {
    yaml::parse(text, FileId(0), &Limits::MANIFEST)
        .unwrap()
        .remove(0)
}

fn reason() -> Reason {
    Reason::new("test", Span::NONE)
}

/// Creates pods in the namespaces `n0` and `n1`. Each label occurs in both.
fn network(size: usize) -> Network {
    let pod = |at| {
        let (namespace, app) = (at % 2, at / 2);
        Workload::from_object(&parse(&format!(
            "{{apiVersion: v1, kind: Pod, metadata: {{name: p{at}, namespace: n{namespace}, labels: {{app: a{app}}}}},
              spec: {{containers: [{{ports: [{{name: http, containerPort: 8080}}]}}]}}}}"
        )))
    };
    Network::new((0..size).filter_map(pod).collect())
}

fn service(at: usize) -> Service {
    let (namespace, app) = (at % 2, at / 2);
    Service::from_object(&parse(&format!(
        "{{metadata: {{namespace: n{namespace}}}, spec: {{selector: {{app: a{app}}}, ports: [{{port: 80, targetPort: http}}, {{port: 90}}]}}}}"
    )))
}

fn probe(from: usize, to: usize, port: u16) -> Connection {
    Connection {
        from: Peer::Workload(from),
        to: Peer::Workload(to),
        ports: vec![Port::tcp(port)],
        reason: reason(),
    }
}

#[test]
fn policies_allow_exactly_the_calls_in_any_order() {
    for seed in 0..100 {
        let mut random = Random::new(seed);
        let size = 2 + random.below(6);
        let mut calls: Vec<_> = (0..random.below(12))
            .map(|_| {
                (
                    random.below(size),
                    random.below(size),
                    random.pick(&[None, Some(80), Some(90)]),
                )
            })
            .collect();

        let [(network, policies), (_, shuffled)] = [(); 2].map(|()| {
            random.shuffle(&mut calls);
            let mut network = network(size);
            for (from, to, port) in &calls {
                network.call(Peer::Workload(*from), &service(*to), *port, reason());
            }
            let policies: Vec<_> = network
                .policies()
                .into_iter()
                .map(|policy| policy.object)
                .collect();
            (network, policies)
        });
        assert_eq!(policies, shuffled);

        let mut allowed = BTreeSet::new();
        for (from, to, port) in calls {
            allowed.extend((port != Some(90)).then_some((from, to, 8080)));
            allowed.extend((port != Some(80)).then_some((from, to, 90)));
        }

        let policies: Vec<_> = policies.iter().collect();
        let evaluator = Evaluator::new(&network, &policies, []);
        assert!(evaluator.unused_rules().is_empty());

        for (from, to) in (0..size * size).map(|pair| (pair / size, pair % size)) {
            for port in [53, 80, 90, 8080] {
                let expected = if from == to || allowed.contains(&(from, to, port)) {
                    0
                } else {
                    2
                };
                assert_eq!(
                    evaluator.denials(&probe(from, to, port)).len(),
                    expected,
                    "seed {seed}: {from} > {to}:{port}"
                );
            }
        }
    }
}

#[test]
fn existing_policies_deny_only_what_is_certain() {
    let allowing = [
        "policyTypes: [Egress]",
        "podSelector: {matchLabels: {app: other}}",
        "ingress: [{}]",
        "ingress: [{from: [{namespaceSelector: {}}]}]",
        "ingress: [{from: [{namespaceSelector: {matchLabels: {team: a}}}]}]",
        "ingress: [{from: [{ipBlock: {cidr: 10.0.0.0/8}}]}]",
        "ingress: [{ports: [{port: http}]}]",
        "ingress: [{ports: [{port: '${PORT}'}]}]",
        "ingress: [{ports: [{port: 8000, endPort: 8080}]}]",
    ];

    let denying = [
        "podSelector: {}",
        "egress: [{}]",
        "ingress: [{from: [{podSelector: {}}]}]",
        "ingress: [{from: [{namespaceSelector: {}, podSelector: {matchExpressions: [{key: app, operator: NotIn, values: [a0]}]}}]}]",
        "ingress: [{ports: [{port: metrics}]}]",
        "ingress: [{ports: [{protocol: UDP}]}]",
    ];

    for spec in allowing.iter().chain(&denying) {
        let policy = parse(&format!(
            "{{metadata: {{namespace: n1}}, spec: {{{spec}}}}}"
        ));
        let denials = Evaluator::new(&network(2), &[&policy], []).denials(&probe(0, 1, 8080));
        assert_eq!(denials.is_empty(), allowing.contains(spec), "{spec}");
    }
}

#[test]
fn an_unresolved_call_is_a_gap_and_allows_nothing() {
    let alias = Service::from_object(&parse(
        "spec: {type: ExternalName, selector: {app: a0}, ports: [{port: 80}]}",
    ));
    for (service, port) in [
        (alias, None),
        (Service::default(), None),
        (service(1), Some(81)),
    ] {
        let mut network = network(2);
        network.call(Peer::Workload(0), &service, port, reason());
        assert!(network.connections().is_empty());
        assert_eq!(network.gaps().next().unwrap().kind, GapKind::Unresolved);
    }
}

#[test]
fn pods_that_cannot_be_selected_have_no_policy() {
    for rest in ["}", ", labels: {a: b}}, spec: {hostNetwork: true}"] {
        let pod = parse(&format!(
            "{{apiVersion: v1, kind: Pod, metadata: {{name: a, namespace: a{rest}}}"
        ));
        let network = Network::new(vec![Workload::from_object(&pod).unwrap()]);
        assert_eq!((network.policies().len(), network.gaps().count()), (0, 1));
    }
}

#[test]
fn an_invalid_declaration_allows_nothing() {
    let mut network = network(1);
    let invalid = "ingress: [apiServer, {ports: [80]}, {cidr: 10.0.0.0/33}, {cidr: '::/0', port: 80}, {cidr: '::/0', ports: 80}, {cidr: '::/0', ports: [0]}]";
    assert_eq!(network.declare(0, &parse(invalid)).len(), 6);
    assert!(network.connections().is_empty());
    let valid = "egress: [apiServer, {cidr: '::/0', ports: [80, {port: 123, protocol: UDP}]}, {namespace: a, selector: {a: b}}]";
    assert!(network.declare(0, &parse(valid)).is_empty());
    assert_eq!(network.connections().len(), 3);
    assert_eq!(network.gaps().next().unwrap().kind, GapKind::BroadRule);
}

#[test]
fn policies_apply_between_the_replicas_of_a_workload() {
    let policy = parse("{metadata: {name: deny, namespace: n}, spec: {podSelector: {}}}");
    for (replicas, denials) in [(1, 0), (3, 1)] {
        let workload = Workload::from_object(&parse(&format!(
            "{{apiVersion: apps/v1, kind: StatefulSet, metadata: {{name: db, namespace: n}},
              spec: {{replicas: {replicas}, template: {{metadata: {{labels: {{app: db}}}}}}}}}}"
        )));
        let (network, policies) = (Network::new(Vec::from_iter(workload)), [&policy]);
        let evaluator = Evaluator::new(&network, &policies, []);
        assert_eq!(evaluator.denials(&probe(0, 0, 80)).len(), denials);
    }
}
