//! A fault of the base is new where a change spreads it, or touches it without repairing it.

use review::Verdict;

use crate::fixture::*;

/// Reviews a Kustomization that substitutes an empty string for an undefined variable.
fn with_variables(variables: &str, objects: &str) -> Outcome {
    let fields = format!("path: ./apps, postBuild: {{substitute: {{ZONE: a, {variables}}}}}");
    let (cluster, config) = (cluster("main", &fields), config("fluxVersion: '2.6'"));
    plain_review(&format!("{cluster}{config}=== apps/all.yaml\n{objects}"))
}

/// Returns a Deployment that requires keys of the ConfigMap `settings`.
fn reader(name: &str, tag: &str, keys: &[&str]) -> String {
    let mut lines = vec![format!("image: shop:{tag}"), "env:".into()];
    for (index, key) in keys.iter().enumerate() {
        let source = format!("configMapKeyRef: {{name: settings, key: {key}}}");
        lines.push(format!("- {{name: V{index}, valueFrom: {{{source}}}}}"));
    }
    deployment(name, &Vec::from_iter(lines.iter().map(String::as_str)))
}

fn with_settings(data: &str, objects: &str) -> Outcome {
    plain_review(&repository(&(config_map("settings", data) + objects)))
}

fn with_replicas(replicas: &str, policy: &str) -> String {
    web(policy).replace("  strategy", &format!("  replicas: {replicas}\n  strategy"))
}

#[track_caller]
fn assert_new(outcome: &Outcome, rules: &[&str]) {
    assert_eq!(outcome.rules("findings"), rules, "{}", outcome.markdown);
}

#[test]
fn an_undefined_variable_is_new_in_another_object_or_field() {
    let old = config_map("a", "host: 'a.${DOMAIN}'");
    let objects = old + &config_map("b", "host: 'b.«example.org|${DOMAIN}»'");
    with_variables("", &objects)
        .assert(Verdict::Check, false)
        .says("extends it to ConfigMap/default/b");

    for data in [
        "x: 'a.${DOMAIN}', z: 'b.«org|${DOMAIN}»'",
        "x: 'a.«${DOMAIN}|org»', z: 'b.«org|${DOMAIN}»'",
    ] {
        assert_new(&with_variables("", &config_map("a", data)), &["FL-S001"]);
    }
}

#[test]
fn edits_beside_an_undefined_variable_are_safe() {
    for (variables, name, data) in [
        ("", "a", "host: 'a.${DOMAIN}', theme: «dark|light»"),
        ("", "«old|new»", "host: 'a.${DOMAIN}'"),
        ("", "a", r#"script: "ping ${DOMAIN}\nsleep «1|2»""#),
        ("«|HOST: www»", "a", "host: '${HOST}.${DOMAIN}'"),
    ] {
        with_variables(variables, &config_map(name, data)).assert(Verdict::Safe, false);
    }
}

#[test]
fn defining_a_misspelt_variable_is_a_failed_repair() {
    let objects = config_map("a", "host: 'a.${CLUSTER_DOMAIN}'");
    assert_new(
        &with_variables("«|CLUSTER_DOMIAN: org»", &objects),
        &["FL-S001"],
    );
    assert_new(&with_variables("«|CLUSTER_DOMAIN: org»", &objects), &[]);
}

#[test]
fn each_object_without_a_namespace_counts() {
    let review = |first: &str, second: &str| {
        let [a, b] = [("a", first), ("b", second)]
            .map(|(name, field)| config_map(name, "").replace("namespace: default", field));
        plain_review(&repository(&(a + &b)))
    };

    assert_new(&review("", "«namespace: default|»"), &["FL-G013"]);
    assert_new(&review("«|namespace: default»", ""), &[]);
}

#[test]
fn another_invalid_value_is_a_failed_repair() {
    for object in [
        with_replicas("«two|three»", "Always"),
        web("«Often|Rarely»"),
    ] {
        plain_review(&repository(&object))
            .assert(Verdict::Unsafe, true)
            .says("edits the value without repairing it");
    }

    let dropped = deployment("web", &["image: web:1", "workDir: /«a|b»"]);
    assert_new(&plain_review(&repository(&dropped)), &["FL-V003"]);
}

#[test]
fn repairing_one_of_several_faults_adds_no_finding() {
    let other = deployment("other", &["image: web:1", "imagePullPolicy: Often"]);
    for objects in [
        web("«Often|Always»") + &other,
        with_replicas("two", "«Often|Always»"),
        with_replicas("«two|2»", "Often"),
    ] {
        assert_new(&plain_review(&repository(&objects)), &[]);
    }

    let both = reader("web", "1", &["colour", "size"]);
    assert_new(&with_settings("theme: dark, «|size: big»", &both), &[]);
    let corrected = reader("web", "1", &["«colour|theme»", "size"]);
    assert_new(&with_settings("theme: dark", &corrected), &[]);
}

#[test]
fn a_renamed_object_keeps_its_fault_but_a_copy_is_new() {
    let invalid = |name| deployment(name, &["image: shop:1", "imagePullPolicy: Often"]);
    assert_new(&plain_review(&repository(&invalid("«web|site»"))), &[]);

    let copied = format!("{}«|{}»", invalid("web"), invalid("site"));
    plain_review(&repository(&copied)).assert(Verdict::Unsafe, true);
}

#[test]
fn a_key_under_another_name_is_a_failed_repair() {
    let web = reader("web", "1", &["log-level"]);
    with_settings("theme: dark, «|verbosity: high»", &web)
        .assert(Verdict::Unsafe, true)
        .says("has no key log-level");

    for data in ["theme: dark, «|log-level: high»", "theme: «dark|light»"] {
        with_settings(data, &web).assert(Verdict::Safe, false);
    }
}

#[test]
fn an_object_in_another_namespace_is_a_failed_repair() {
    let misplaced = config_map("settings", "size: big").replace("default", "flux-system");
    let objects = config_map("other", "") + &reader("web", "1", &["size"]);

    let outcome = plain_review(&repository(&format!("{objects}«|{misplaced}»")));
    assert_new(&outcome, &["FL-R001"]);
}

#[test]
fn pods_that_cannot_start_must_not_be_replaced() {
    with_settings("theme: dark", &reader("web", "«1|2»", &["size"]))
        .assert(Verdict::Unsafe, true)
        .says("the new ones cannot start");
}

#[test]
fn an_object_from_outside_git_may_get_updated_and_further_users() {
    let (old, new) = (
        reader("web", "«1|2»", &["size"]),
        reader("api", "1", &["size"]),
    );
    plain_review(&repository(&format!("{old}«|{new}»"))).assert(Verdict::Safe, false);
}

#[test]
fn a_new_value_for_an_unread_key_is_reported() {
    let review = |values: &str| {
        let release = local_release("1.0.0")
            .replace(
                "interval: 5m,",
                &format!("interval: 5m, values: {{{values}}},"),
            )
            .replace(".Chart.Version", ".Values.theme");
        plain_review(&repository(&release))
    };

    assert_new(&review("theme: dark, workers: «2|3»"), &["FL-D028"]);
    assert_new(&review("theme: «dark|light», workers: 2"), &[]);
}

#[test]
fn a_rename_replaces_pods_that_cannot_start_again() {
    with_settings("a: x", &reader("«web|site»", "1", &["b"])).assert(Verdict::Unsafe, true);
}
