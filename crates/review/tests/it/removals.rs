//! An orphaned component keeps running, and a deleted operator does not.

use review::Verdict;

use crate::fixture::*;

const PROTECTED: &str = "annotations: {kustomize.toolkit.fluxcd.io/prune: disabled}";

/// Reviews the rename of a protected Kustomization, whose manifests are in `directory`.
fn renamed(fields: &str, directory: &str) -> Outcome {
    let cluster =
        cluster("main", fields).replace("name: apps,", &format!("name: «apps|shop», {PROTECTED},"));
    plain_review(&format!(
        "{cluster}=== {directory}/all.yaml\n{}",
        web("Always")
    ))
}

#[test]
fn an_orphaned_kustomization_contests_the_objects_that_it_still_builds() {
    for path in ["path: ./apps/web", "path: ./apps«/web|»"] {
        renamed(path, "apps/web")
            .assert(Verdict::Check, false)
            .says("keeps running beside flux-system/shop")
            .says("both apply Deployment default/web");
    }
}

#[test]
fn an_orphan_that_applies_nothing_is_harmless() {
    renamed("path: ./«apps|shop»", "«apps|shop»").assert(Verdict::Safe, false);

    let suspended = renamed("path: ./apps, «suspend: true|»", "apps");
    assert!(!suspended.rules("findings").contains(&"FL-D004"));
}

#[test]
fn an_orphaned_release_runs_beside_its_successor() {
    let release =
        local_release("1.0.0").replace("name: shop,", &format!("name: «shop|store», {PROTECTED},"));
    plain_review(&repository(&release))
        .assert(Verdict::Check, false)
        .says("both apply ConfigMap flux-system/shop");

    let named_after_release = release.replace("{name: shop}", "{name: '{{ .Release.Name }}'}");
    plain_review(&repository(&named_after_release))
        .assert(Verdict::Check, false)
        .says("two copies");
}

/// Whether the deletion of a custom resource with a finalizer is reported, given further manifests.
fn can_hang(finalizer: &str, others: &str) -> bool {
    let outcome = plain_review(&repository(&format!(
        "«apiVersion: brokers.example.org/v1\nkind: Queue\n\
         metadata: {{name: jobs, namespace: default, finalizers: [{finalizer}]}}\n|»{others}"
    )));
    outcome.rules("findings").contains(&"FL-D006")
}

#[test]
fn an_operator_without_known_permissions_is_recognised_by_its_name() {
    let own = "brokers.example.org/drain";
    let removed = |name| format!("«{}|»", deployment(name, &["image: manager:1"]));
    let elsewhere = |name| format!("=== clusters/main/operator.yaml\n{}", removed(name));

    assert!(can_hang(own, &removed("controller-manager")));
    assert!(can_hang(own, &elsewhere("brokers-operator")));

    assert!(!can_hang(own, &removed("web")));
    assert!(!can_hang(own, &elsewhere("backup-operator")));
    assert!(!can_hang(
        "foregroundDeletion",
        &removed("controller-manager")
    ));
    assert!(!can_hang(
        own,
        &deployment("«old|new»-operator", &["image: manager:1"])
    ));
}
