//! Changes to a repository that already has a bootstrap cycle.

use review::Verdict;

use crate::fixture::{SOURCE, plain_review, repository};

fn crd(group: &str, kind: &str) -> String {
    let plural = kind.to_lowercase() + "s";
    format!(
        "---\napiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\n\
         metadata: {{name: {plural}.{group}}}\n\
         spec:\n  group: {group}\n  scope: Namespaced\n  names: {{kind: {kind}, plural: {plural}}}\n  \
         versions: [{{name: v1, served: true, storage: true, schema: {{openAPIV3Schema: {{type: object}}}}}}]\n"
    )
}

fn resource(group: &str, kind: &str) -> String {
    format!("---\napiVersion: {group}/v1\nkind: {kind}\nmetadata: {{name: a, namespace: shop}}\n")
}

fn kustomization(name: &str, fields: &str) -> String {
    format!(
        "---\napiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\n\
         metadata: {{name: {name}, namespace: flux-system}}\n\
         spec: {{interval: 5m, prune: true, path: ./{name}, {fields} {SOURCE}}}\n"
    )
}

/// Returns a repository in which `apps` needs a CRD of its child, and a namespace of `spaces`.
fn with_cycle(in_apps: &str, spaces_fields: &str) -> String {
    repository(in_apps)
        + &resource("acme.io", "Zone")
        + &kustomization("crds", "")
        + "=== crds/all.yaml\n"
        + &crd("acme.io", "Zone")
        + &crd("acme.io", "Record")
        + &crd("other.io", "Queue")
        + "=== clusters/main/spaces.yaml\n"
        + &kustomization("spaces", spaces_fields)
        + "=== spaces/all.yaml\napiVersion: v1\nkind: Namespace\nmetadata: {name: shop}\n"
}

#[test]
fn another_problem_does_not_make_a_cycle_new() {
    for (fields, rule) in [
        ("«|dependsOn: [{name: absent}],»", "FL-G001"),
        ("«|components: [absent],»", "FL-G008"),
    ] {
        let outcome = plain_review(&with_cycle("", fields));
        outcome.assert(Verdict::Unsafe, true).says(rule);
        assert!(
            !outcome.markdown.contains("FL-G002"),
            "{}",
            outcome.markdown
        );
    }
}

#[test]
fn a_further_kind_is_new_unless_it_has_the_same_remedy() {
    let add = |group, kind| plain_review(&with_cycle(&format!("«|{}»", resource(group, kind)), ""));

    add("acme.io", "Record").assert(Verdict::Safe, false);
    add("other.io", "Queue").says("FL-G002");
    assert_ne!(add("acme.io", "Undefined").verdict, Verdict::Safe);
}
