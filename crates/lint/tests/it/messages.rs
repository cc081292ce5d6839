//! The names that messages quote in backticks.

use std::collections::HashMap;

use lint::Finding;
use lint::internal::{message_of, rename_kustomizations};

use crate::fixture::{self, Files};

/// Returns the finding on an object with a script whose expression contains backticks.
fn unsupported_expression(kind: &str, field: &str) -> Finding {
    let kustomization = "apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\n\
        metadata: {name: shop, namespace: flux-system}\n\
        spec: {interval: 1h, prune: true, path: ./shop, postBuild: {substitute: {a: b}}, \
        sourceRef: {kind: GitRepository, name: flux-system}}\n";
    let object = format!(
        "apiVersion: v1\nkind: {kind}\nmetadata: {{name: run, namespace: default}}\n\
         {field}:\n  script: echo ${{user-`canary`}} twice\n"
    );
    let files = Files::from([
        ("clusters/main/shop.yaml".into(), kustomization.into()),
        ("shop/run.yaml".into(), object),
    ]);

    let analysis = fixture::analyse(&files, None);
    let mut findings = analysis.findings();
    findings.find(|it| it.rule == "FL-S005").unwrap().clone()
}

#[test]
fn a_value_with_backticks_is_one_part_and_keeps_its_fingerprint() {
    let finding = unsupported_expression("ConfigMap", "data");

    assert_eq!(
        Vec::from_iter(message_of(&finding).quoted()),
        ["${user-`canary`}", "default/run", "flux-system/shop"]
    );
    assert_eq!(
        finding.key_names(),
        ["${user-", "}", "default/run", "flux-system/shop"]
    );
}

#[test]
fn a_secret_with_backticks_is_masked_as_a_whole() {
    let finding = unsupported_expression("Secret", "stringData");

    assert_eq!(
        Vec::from_iter(message_of(&finding).quoted()),
        ["********", "default/run", "flux-system/shop"]
    );
    assert!(!finding.help.unwrap().contains("canary"));
}

#[test]
fn the_parts_follow_a_replaced_text() {
    let mut finding = unsupported_expression("ConfigMap", "data");
    finding.message = "`a` needs `b`".into();

    assert_eq!(Vec::from_iter(message_of(&finding).quoted()), ["a", "b"]);
}

fn rename(message: &str) -> String {
    let phrases = HashMap::from([("flux/shop".to_owned(), "instance `shop`".to_owned())]);
    rename_kustomizations(message, &phrases).into()
}

#[test]
fn a_phrase_replaces_the_name_and_its_kind() {
    assert_eq!(
        rename("Kustomization `flux/shop` waits for `flux/db`, and `flux/shop` fails"),
        "instance `shop` waits for `flux/db`, and instance `shop` fails"
    );
}

#[test]
fn a_source_with_the_same_name_stays() {
    assert_eq!(
        rename("`flux/shop` needs OCIRepository `flux/shop`"),
        "instance `shop` needs OCIRepository `flux/shop`"
    );
}

#[test]
fn a_backtick_without_a_partner_stays() {
    let message = "`a`b` is invalid in `flux/shop`";
    assert_eq!(rename(message), message);
}
