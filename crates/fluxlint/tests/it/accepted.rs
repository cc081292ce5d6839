//! An accepted error blocks nothing in summaries, `graph` and `timing`.

use serde_json::Value;
use testkit::TempRepo;

use crate::common::{ROOT, run_in, tree};

const NAMESPACE: &str = "{apiVersion: v1, kind: Namespace, metadata: {name: data}}\n";
const IN_NAMESPACE: &str =
    "{apiVersion: v1, kind: ConfigMap, metadata: {name: a, namespace: data}}\n";
const EMPTY: &str = "resources: []\n";

fn kustomization(name: &str, spec: &str) -> String {
    format!(
        "---\napiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\n\
         metadata: {{name: {name}, namespace: flux-system}}\nspec:\n  interval: 1m\n  prune: true\n  \
         path: ./{name}\n  sourceRef: {{kind: GitRepository, name: flux-system}}\n  {spec}\n"
    )
}

/// `web` depends on `shop`, which depends on `base`.
fn repository(base_spec: &str, base: &str, shop: &str) -> TempRepo {
    let all = kustomization("base", base_spec)
        + &kustomization("shop", "dependsOn: [{name: base}]")
        + &kustomization("web", "dependsOn: [{name: shop}]");
    tree(&[
        ("cluster/flux-system/gotk-sync.yaml", ROOT),
        ("cluster/all.yaml", &all),
        ("base/all.yaml", base),
        ("shop/all.yaml", shop),
        ("web/kustomization.yaml", EMPTY),
    ])
}

/// `base` needs a namespace from `shop`, which only an empty cluster lacks.
fn rebuild_cycle() -> TempRepo {
    repository("", IN_NAMESPACE, NAMESPACE)
}

/// Returns the number of blocked components, on which `graph` and `timing` must agree.
#[track_caller]
fn blocked(repo: &TempRepo, flags: &[&str]) -> usize {
    let entrypoint = |command: &str| {
        let (_, output, errors) = run_in(repo, &[&[command, "--format=json"], flags].concat());
        let report: Value = serde_json::from_str(&output).expect(&errors);
        report["entrypoints"][0].clone()
    };
    let graph = entrypoint("graph");
    let nodes = graph["nodes"].as_array().unwrap().iter();
    let count = nodes
        .filter(|it| it["ready"] == false && it["state"] != "missing")
        .count();
    assert_eq!(entrypoint("timing")["neverReady"], count);
    count
}

#[track_caller]
fn assert_converges(repo: &TempRepo) {
    let (passes, output, _) = run_in(repo, &["check"]);
    assert!(
        passes && output.contains("bootstrap: converges\n"),
        "{output}"
    );
    assert_eq!(blocked(repo, &[]), 0);
}

#[test]
fn a_baseline_unblocks_each_kind_of_error() {
    for repo in [
        rebuild_cycle(),
        repository("dependsOn: [{name: web}]", NAMESPACE, IN_NAMESPACE),
        repository("dependsOn: [{name: gone}]", NAMESPACE, IN_NAMESPACE),
        repository("", "not: [yaml\n", ""),
        repository("", &NAMESPACE.replace("data", "Not_A_Name"), ""),
    ] {
        assert_eq!(blocked(&repo, &[]), 3);
        run_in(&repo, &["check", "--write-baseline"]);
        assert_converges(&repo);
        assert_eq!(blocked(&repo, &["--no-baseline"]), 3);
    }
}

#[test]
fn an_accepted_wait_leaves_only_the_suspended_component() {
    let repo = repository("suspend: true", NAMESPACE, IN_NAMESPACE);
    assert_eq!(blocked(&repo, &[]), 3);
    run_in(&repo, &["check", "--write-baseline"]);
    assert_eq!(blocked(&repo, &[]), 1);
    let (_, output, _) = run_in(&repo, &["check"]);
    assert!(
        output.contains("except for 1 suspended component\n"),
        "{output}"
    );
}

#[test]
fn settings_unblock_a_cycle() {
    for config in [
        "rebuild: advisory\n",
        "ignore: [{rule: FL-G002}]\n",
        "rules: {FL-G002: warning}\n",
        "rules: {FL-G002: off}\n",
    ] {
        let repo = rebuild_cycle();
        assert!(!run_in(&repo, &["check"]).0);
        repo.write(".fluxlint.yaml", config);
        assert_converges(&repo);
    }
}

#[test]
fn other_errors_and_suspensions_still_block() {
    for spec in ["dependsOn: [{name: gone}]", "suspend: true"] {
        let repo = rebuild_cycle();
        run_in(&repo, &["check", "--write-baseline"]);
        repo.write("cluster/mail.yaml", kustomization("mail", spec));
        repo.write("mail/kustomization.yaml", EMPTY);
        assert_eq!(blocked(&repo, &[]), 1, "{spec}");
    }
}

#[test]
fn an_advisory_rebuild_excuses_nothing_in_a_running_cluster() {
    let cycle = repository("dependsOn: [{name: web}]", NAMESPACE, IN_NAMESPACE);
    cycle.write(".fluxlint.yaml", "rebuild: advisory\n");
    assert!(!run_in(&cycle, &["check"]).0);
    assert_eq!(blocked(&cycle, &[]), 3);

    // The running cluster lacks the namespace too, if the change adds it.
    let repo = repository("", "", "");
    repo.write(".fluxlint.yaml", "rebuild: advisory\n");
    repo.commit();
    repo.write("base/all.yaml", IN_NAMESPACE);
    repo.write("shop/all.yaml", NAMESPACE);
    let (passes, output, _) = run_in(&repo, &["review", "--base", "HEAD"]);
    assert!(!passes && output.contains("unsafe"), "{output}");
}
