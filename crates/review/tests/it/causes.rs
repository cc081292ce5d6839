//! One cause gives one finding.

use review::{Policy, Verdict};

use crate::fixture::*;

fn kustomization(name: &str, path: &str) -> String {
    format!(
        "---\napiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\n\
         metadata: {{name: {name}, namespace: flux-system}}\n\
         spec: {{interval: 5m, prune: true, path: ./{path}, {SOURCE}}}\n"
    )
}

fn count(outcome: &Outcome, rule: &str) -> usize {
    let rules = outcome.rules("findings");
    rules.into_iter().filter(|it| *it == rule).count()
}

/// Returns a change that adds a ConfigMap for each of two teams, and `own` to their parent.
fn teams(directory: &str, own: &str) -> String {
    let (mut children, mut files) = (Vec::new(), Vec::new());
    for name in ["red", "blue"] {
        children.push(kustomization(name, &format!("{directory}/{name}")));
        files.push(format!(
            "=== {directory}/{name}/all.yaml\n# Settings\n«|{}»",
            config_map(name, "a: b")
        ));
    }
    repository(&format!("{}«|{own}»{}", children.concat(), files.concat()))
}

#[test]
fn a_path_that_includes_other_components_is_one_finding() {
    let outcome = plain_review(&teams("apps", ""));
    assert_eq!(count(&outcome, "FL-G003"), 1, "{}", outcome.markdown);
    outcome.says("default/red").says("default/blue");
}

#[test]
fn copied_manifests_are_separate_findings() {
    let copies = config_map("red", "a: b") + &config_map("blue", "a: b");
    let outcome = plain_review(&teams("teams", &copies));
    assert_eq!(count(&outcome, "FL-G003"), 2, "{}", outcome.markdown);
}

#[test]
fn the_deleted_crds_of_one_component_are_one_finding() {
    let objects = [("Queue", "queues"), ("Topic", "topics")].map(|(kind, plural)| {
        format!(
            "«---\napiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\n\
             metadata: {{name: {plural}.example.org}}\n\
             spec:\n  group: example.org\n  scope: Cluster\n  names: {{kind: {kind}, plural: {plural}}}\n  \
             versions: [{{name: v1, served: true, storage: true, schema: {{openAPIV3Schema: {{type: object}}}}}}]\n|»\
             ---\napiVersion: example.org/v1\nkind: {kind}\nmetadata: {{name: orders}}\n"
        )
    });

    let outcome = plain_review(&repository(&objects.concat()));
    assert_eq!(count(&outcome, "FL-D005"), 1, "{}", outcome.markdown);
    outcome.assert(Verdict::Unsafe, true);
}

#[test]
fn an_undefined_source_is_not_proven_once_its_error_is_accepted() {
    let release = remote_release("shop", "1.0.0", "").replace("name: shop}", "name: shpo}");
    let change = repository(&format!("{}«|{release}»", web("Always")));

    let outcome = plain_review(&change);
    assert_eq!(outcome.rules("findings"), ["FL-G001"]);
    assert!(
        outcome.json["notProven"][0].is_null(),
        "{}",
        outcome.markdown
    );

    let policy = accepting(Policy::default(), &outcome.words());
    review(&change, policy).assert(Verdict::NotProven, false);
}

#[test]
fn another_error_does_not_explain_an_unavailable_chart() {
    let release = remote_release("shop", "1.0.0", "dependsOn: [{name: database}]");
    let outcome = plain_review(&repository(&format!("{}«|{release}»", web("Always"))));
    assert_eq!(count(&outcome, "FL-G001"), 1, "{}", outcome.markdown);
    assert!(
        outcome.json["notProven"][0].is_object(),
        "{}",
        outcome.markdown
    );
}
