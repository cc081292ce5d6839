//! Configurations in the form of the Go fluxlint.

use testkit::TempRepo;

use crate::common::{ROOT, run_in, tree};

/// A Kustomization that needs a source, variables and, through them, a namespace.
const APPS: &str = "\
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: fleet, namespace: flux-system}
spec: {interval: 1m, url: 'https://git.example.org/alias.git'}
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: apps, namespace: flux-system}
spec:
  interval: 1m
  path: ./apps
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: fleet}
  postBuild: {substituteFrom: [{kind: Secret, name: site}]}
";

const SITE: &str = "substitutions: [{kind: Secret, name: site, variables: {TEAM: shop}}]";

/// Creates the clusters `lab` and `live`, which apply the same directory.
fn fleet(config: &str) -> TempRepo {
    let cluster = |name| ROOT.replace("./cluster", name) + APPS;
    tree(&[
        (".fluxlint.yaml", config),
        ("lab/all.yaml", &cluster("./lab")),
        ("live/all.yaml", &cluster("./live")),
        (
            "apps/map.yaml",
            "{apiVersion: v1, kind: ConfigMap, metadata: {name: a, namespace: '${TEAM}'}}",
        ),
    ])
}

/// Returns the rules with errors or warnings in `lab` and in `live`.
fn rules(repo: &TempRepo) -> [String; 2] {
    let (_, output, errors) = run_in(repo, &["check", "--strict", "--format", "json"]);
    let report: serde_json::Value = output.parse().expect(&errors);
    [0, 1].map(|index| {
        let findings = report["entrypoints"][index]["findings"].as_array().unwrap();
        let serious = findings.iter().filter(|it| it["severity"] != "info");
        Vec::from_iter(serious.map(|it| it["rule"].as_str().unwrap())).join(" ")
    })
}

#[test]
fn settings_apply_only_to_their_entrypoint() {
    let source = "repoSource: {name: fleet}";
    let all = format!("externals: {{namespaces: [shop], {SITE}}}");
    for (shared, own, expected) in [
        (all.clone(), source.to_owned(), ["", "FL-X001"]),
        (source.to_owned(), all.clone(), ["", "FL-S002"]),
        (
            format!("{source}\nexternals: {{{SITE}}}"),
            "externals: {namespaces: [shop]}".to_owned(),
            ["", "FL-G004"],
        ),
        (
            format!("{source}\n{all}"),
            "timing: {maxBootstrapBound: 1s}".to_owned(),
            ["FL-T100", ""],
        ),
    ] {
        let config = format!("entrypoints: [{{path: ./lab/, {own}}}, live]\n{shared}");
        assert_eq!(rules(&fleet(&config)), expected, "{config}");
    }
}

#[test]
fn each_entrypoint_has_its_own_variables_and_they_are_redacted() {
    let entry = |path, value| {
        let externals = SITE.replace("shop", value);
        format!("- {{path: {path}, externals: {{namespaces: [shop], {externals}}}}}\n")
    };
    let repo = fleet(&format!(
        "repoSource: fleet\nentrypoints:\n{}{}",
        entry("lab", "shop"),
        entry("live", "x9k2-hidden-7q4z")
    ));
    assert_eq!(rules(&repo), ["", "FL-G004"]);
    let (_, output, errors) = run_in(&repo, &["check", "--strict", "--format", "json"]);
    assert!(!(output + &errors).contains("x9k2-hidden"));
}

#[test]
fn the_summary_counts_the_externals_of_every_entrypoint() {
    let repo = fleet("entrypoints: [lab, {path: live, externals: {namespaces: [a, b]}}]");
    let (_, output, _) = run_in(&repo, &["check", "-v"]);
    assert!(output.contains("externals: 0 to 2 entries"), "{output}");
}

#[test]
fn entries_for_another_namespace_are_pointed_out() {
    let repo = fleet(
        "entrypoints: [lab]\nrepoSource: fleet\n\
         externals: {substitutions: [{kind: Secret, name: site, namespace: a}]}\n\
         sources: {overrides: [{kind: GitRepository, name: fleet, namespace: b, path: apps}]}",
    );
    let (_, output, errors) = run_in(&repo, &["check", "--strict"]);
    let all = output + &errors;
    for expected in ["entry applies only to `a`", "override applies only to `b`"] {
        assert!(all.contains(expected), "{all}");
    }
}

#[cfg(unix)]
#[test]
fn a_configured_program_runs_only_if_the_flag_names_it() {
    use std::os::unix::fs::PermissionsExt;

    let policy = "\
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: {name: team}
spec:
  rules:
    - name: required
      match: {any: [{resources: {kinds: [GitRepository]}}]}
      validate: {failureAction: Enforce, pattern: {metadata: {labels: {team: '?*'}}}}
";
    let config = "kyverno: {command: ./tool}\nexternals: {crdGroups: [kyverno.io]}";
    let repo = tree(&[
        (".fluxlint.yaml", config),
        ("cluster/root.yaml", ROOT),
        ("cluster/policy.yaml", policy),
    ]);
    let marker = repo.join("ran");
    repo.write("tool", format!("#!/bin/sh\n: >{marker:?}\n"));
    std::fs::set_permissions(repo.join("tool"), PermissionsExt::from_mode(0o755)).unwrap();
    for command in ["check", "check --allow-program tool", "validate cluster"] {
        let (_, output, errors) = run_in(&repo, &Vec::from_iter(command.split(' ')));
        let all = output + &errors;
        assert!(!marker.exists(), "{command}");
        for expected in ["--allow-program", "1 policy not evaluated"] {
            assert!(all.contains(expected), "{command}: {all}");
        }
    }
    let (_, output, errors) = run_in(&repo, &["check", "--allow-program", "./tool"]);
    assert!(marker.exists() && !(output + &errors).contains("--allow-program"));
}

#[test]
fn init_does_not_drop_the_settings_of_an_entrypoint() {
    let config = "entrypoints: [{path: lab, externals: {namespaces: [shop]}}, live]\n";
    let repo = fleet(config);
    let (succeeded, _, error) = run_in(&repo, &["init", "--force", "lab", "live"]);
    assert!(
        !succeeded && error.contains("the settings of `lab`"),
        "{error}"
    );
    assert_eq!(repo.read(".fluxlint.yaml"), config);
}

#[test]
fn a_cluster_file_with_settings_keeps_its_imports() {
    let repo = TempRepo::from_text(
        "=== .fluxlint.yaml
entrypoints: [{path: cluster.yaml, externals: {namespaces: [other]}}]
=== cluster.yaml
{apiVersion: kix.run/v1alpha1, kind: Cluster, metadata: {name: a}, spec: {instances: {a: {a: {package: a}}}}}
=== packages/a/package.yaml
apiVersion: kix.run/v1alpha1
kind: Package
metadata: {name: a}
spec: {resources: [{id: token, secretRef: {name: token}}]}
",
    );
    let (succeeded, report, _) = run_in(&repo, &["check", "cluster.yaml", "--strict"]);
    assert!(succeeded, "{report}");
}
