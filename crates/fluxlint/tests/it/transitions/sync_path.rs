//! Reviews of edits to the path through which commits reach a cluster.

use super::account::assert_has;
use super::*;

fn source(name: &str, fields: &str) -> String {
    object(
        "source.toolkit.fluxcd.io/v1",
        "GitRepository",
        &format!("{name}, namespace: flux-system"),
        &format!("spec: {{interval: 1m, url: 'https://git.example.com/{name}', {fields}}}"),
    )
}

#[track_caller]
fn assert_check(parts: &[String], phrase: &str) -> String {
    let (_, text) = review(&repository(parts), &[]);
    assert!(text.starts_with("check:"), "{text}");
    assert_has(&text, phrase);
    text
}

#[test]
fn manifests_that_are_applied_by_hand_are_compared() {
    let root = kustomization("lab", "prune: true, path: ./clusters/lab, timeout: «2|3»m");
    let parts = [
        file("clusters/lab/kustomization.yaml", "resources: [all.yaml]"),
        file("clusters/lab/all.yaml", &config_map("a")),
        file("clusters/lab/root.yaml", &root),
        file(
            "clusters/lab/source.yaml",
            &source("flux-system", "«secretRef: {name: login}|timeout: 1m»"),
        ),
    ];

    let text = assert_check(&parts, "loses spec.secretRef");
    assert_has(&text, "each need kubectl apply -f");
    assert_eq!(text.lines().last(), Some("checked: 2 files in 1 cluster"));
}
