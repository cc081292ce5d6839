//! Integration tests of admission control.

#![cfg(test)]

mod kyverno;
mod matching;
mod pod_security;
mod policy;

/// Parses YAML, in which `UNKNOWN` stands for an unknown value.
fn parse(text: &str) -> yaml::Node {
    let text = text.replace("UNKNOWN", &yaml::unknown::marker("test"));
    yaml::sigs_to_json(&text, yaml::FileId::NONE, false).unwrap()
}

fn namespace() -> admission::Namespace {
    admission::Namespace::new("shop", &[&parse("metadata: {labels: {tier: prod}}")])
}

fn deployment() -> yaml::Node {
    parse(
        "apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop, labels: {team: a, owner: UNKNOWN}}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      hostNetwork: false
      containers: [{name: web, image: web, resources: {requests: {cpu: 0.5, memory: 1Gi}}}]",
    )
}
