//! A root builds a commit with the `spec` that it has in the cluster.

use review::Verdict;

use crate::fixture::*;

const DECRYPTION: &str = "«|decryption: {provider: sops, secretRef: {name: key}}»";
const FIRST_VARIABLE: &str = "«|postBuild: {substitute: {TAG: v2}}»";
const SECOND_VARIABLE: &str = "postBuild: {substitute: {ZONE: a, «|TAG: v2»}}";

fn settings(flux: &str) -> String {
    let key = "externals: {secrets: [{namespace: flux-system, name: key}]}";
    config(&format!("fluxVersion: '{flux}', {key}"))
}

/// Returns a repository whose root has further `fields`, and applies `objects` itself.
fn root(fields: &str, objects: &str) -> String {
    let path = "path: ./clusters/main";
    let files = repository(&config_map("a", "")).replace(path, &format!("{path}, {fields}"));
    format!("{files}=== clusters/main/own.yaml\n{objects}")
}

fn in_root(fields: &str, objects: &str) -> Outcome {
    plain_review(&(settings("2.9") + &root(fields, objects)))
}

fn in_child(fields: &str, objects: &str) -> Outcome {
    let cluster = settings("2.9") + &cluster("main", &format!("path: ./apps, {fields}"));
    plain_review(&format!("{cluster}=== apps/all.yaml\n{objects}"))
}

fn new_secret(field: &str) -> String {
    let value = "ENC[AES256_GCM,data:c2hvcA==,iv:AAAA,tag:AAAAAAAAAAAAAAAAAAAAAA==,type:str]";
    format!(
        "«|apiVersion: v1\nkind: Secret\nmetadata: {{name: login, namespace: default}}\n\
         {field}:\n  user: {value}\nsops:\n  lastmodified: '2026-01-01T00:00:00Z'\n  mac: {value}\n  encrypted_regex: ^{field}$\n  \
         age: [{{recipient: age1shop, enc: key}}]\n»"
    )
}

fn new_tag() -> String {
    deployment("web", &["image: web:«v1|${TAG}»"])
}

#[test]
fn a_root_does_not_follow_its_directory() {
    let moved = root("", &claim("data")).replace("clusters/main", "clusters/«main|prod»");
    plain_review(&moved)
        .assert(Verdict::NotProven, true)
        .says("path not found");
}

#[test]
fn a_redirected_root_first_prunes_what_has_left_its_directory() {
    let moved = root("", &claim("data")).replace("clusters/main", "clusters/«main|prod»");
    let new = cluster("prod", "");
    let manifest = new
        .split("=== ")
        .nth(1)
        .unwrap()
        .replacen("prod", "main", 1);

    let files = format!("{moved}«|=== {manifest}»");
    plain_review(&files)
        .assert(Verdict::Unsafe, true)
        .says("PersistentVolumeClaim default/data (1Gi) is deleted");

    // In the layout of `flux bootstrap`, the old directory is no longer an entrypoint.
    plain_review(&files.replace("root.yaml", "flux-system/gotk-sync.yaml"))
        .assert(Verdict::NotProven, true)
        .says("prunes everything else");
}

#[test]
fn the_first_variable_of_a_root_is_applied_literally() {
    in_root(FIRST_VARIABLE, &new_tag())
        .assert(Verdict::Check, false)
        .says("first applies Deployment default/web with unresolved variables");

    in_root(FIRST_VARIABLE, &web("Always")).assert(Verdict::Safe, false);
}

#[test]
fn the_first_variable_blocks_a_root_if_it_is_in_a_name() {
    let added = format!("«|{}»", config_map("'release-${TAG}'", ""));
    in_root(FIRST_VARIABLE, &added)
        .assert(Verdict::Unsafe, true)
        .says("never arrives");
}

#[test]
fn another_variable_blocks_a_root_but_not_a_child() {
    in_root(SECOND_VARIABLE, &new_tag())
        .assert(Verdict::Unsafe, true)
        .says("variable not set");

    in_child(SECOND_VARIABLE, &new_tag()).assert(Verdict::Safe, false);
}

#[test]
fn without_strict_substitution_another_variable_is_empty_at_first() {
    let host = config_map("site", "host: 'www.«v1|${TAG}»'");
    plain_review(&(settings("2.6") + &root(SECOND_VARIABLE, &host)))
        .assert(Verdict::Check, false)
        .says("with unresolved variables");
}

#[test]
fn a_root_reads_the_old_version_of_variables_that_it_applies() {
    let fields = "postBuild: {substituteFrom: [{kind: ConfigMap, name: vars, optional: true}]}";
    let variables = |data| config_map("vars", data).replace("default", "flux-system");

    in_root(fields, &(variables("ZONE: a, «|TAG: v2»") + &new_tag()))
        .assert(Verdict::Unsafe, true)
        .says("merge the new variables first");

    let user = deployment("web", &["image: web:${TAG}"]);
    in_root(fields, &(variables("TAG: «v1|v2»") + &user)).assert(Verdict::Safe, false);
}

#[test]
fn a_root_needs_decryption_before_its_first_encrypted_secret() {
    in_root(DECRYPTION, &new_secret("data"))
        .assert(Verdict::Unsafe, true)
        .says("cannot decrypt Secret default/login");
    in_root(DECRYPTION, &new_secret("stringData"))
        .assert(Verdict::Check, false)
        .says("first applies Secret default/login without decryption");

    in_root(DECRYPTION, "").assert(Verdict::Safe, false);
    in_child(DECRYPTION, &new_secret("data")).assert(Verdict::Safe, false);
}

#[test]
fn without_decryption_only_encrypted_data_fails_to_apply() {
    in_root("", &new_secret("data"))
        .assert(Verdict::Unsafe, true)
        .says("fails to apply");

    let outcome = in_root("", &new_secret("stringData"));
    outcome
        .assert(Verdict::Unsafe, true)
        .says("applies the ciphertext");
    assert!(!outcome.markdown.contains("fails to apply"));
}

#[test]
fn a_root_that_omits_its_own_manifest_has_the_patches_of_its_bootstrap() {
    let review = |field: &str, value: &str, objects: &str| {
        let files = root("", objects).replace("root.yaml", "flux-system/gotk-sync.yaml");
        let lists = format!(
            "=== clusters/main/kustomization.yaml\nresources: [apps.yaml, own.yaml]\n\
             === clusters/main/flux-system/kustomization.yaml\nresources: [gotk-sync.yaml]\n\
             patches:\n- target: {{kind: Kustomization}}\n  \
             patch: '- {{op: add, path: /spec/{field}, value: {value}}}'\n"
        );
        plain_review(&(settings("2.9") + &lists + &files))
    };

    let (secret, key) = (
        new_secret("stringData"),
        "{provider: sops, secretRef: {name: key}}",
    );
    review("decryption", key, &secret).assert(Verdict::Safe, false);
    review("postBuild", "{substitute: {TAG: v2}}", &new_tag()).assert(Verdict::Safe, false);
    review("timeout", "1m", &secret).assert(Verdict::Unsafe, true);
}

/// Returns a repository with an edit in `k8s/shop`, and a Kustomization for it that no root applies.
/// The text continues in the file `manifest`.
fn unapplied(manifest: &str) -> String {
    format!(
        "{}=== k8s/shop/kustomization.yaml\nresources: [map.yaml]\n=== k8s/shop/map.yaml\n{}\
         === {manifest}\napiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\n\
         metadata: {{name: shop, namespace: flux-system}}\n\
         spec: {{interval: 5m, prune: true, {SOURCE}, path: ./k8s/shop}}\n",
        repository(&config_map("a", "")).replace("root.yaml", "flux-system/gotk-sync.yaml"),
        config_map("shop", "size: «small|large»"),
    )
}

#[test]
fn the_files_of_a_kustomization_that_may_be_applied_by_hand_are_not_verified() {
    let automation = "---\napiVersion: image.toolkit.fluxcd.io/v1\nkind: ImageUpdateAutomation\n\
                      metadata: {name: shop, namespace: flux-system}\n";
    let inside = unapplied("k8s/shop/sync.yaml");
    for files in [&inside, &(unapplied("k8s/shop.yaml") + automation)] {
        plain_review(files)
            .assert(Verdict::Check, false)
            .says("may be applied by hand")
            .says("k8s/shop/map.yaml");
    }

    let declared = config("entrypoints: [{path: clusters/main, roots: [k8s/shop/sync.yaml]}]");
    plain_review(&(declared + &inside))
        .assert(Verdict::Safe, false)
        .says("1 file in 1 cluster");
}

#[test]
fn the_files_of_a_disabled_kustomization_reach_no_cluster() {
    let inside = unapplied("k8s/shop/sync.yaml");
    for files in [
        format!(
            "{inside}=== apps/kustomization.yaml\nresources:\n- all.yaml\n# - ../k8s/shop/sync.yaml\n"
        ),
        format!("{inside}=== k8s/kustomization.yaml\nresources: []\n"),
        inside.replace("k8s/", "archive/"),
        inside.replace("k8s/", "examples/"),
        inside.replace("[map.yaml]", "[]"),
        unapplied("k8s/shop.yaml"),
    ] {
        plain_review(&files)
            .assert(Verdict::Safe, false)
            .says("reaches no cluster");
    }
}
