//! Protection that does not reach the cluster, `force`, and suspension.

use super::*;

const PREFIX: &str = "kustomize.toolkit.fluxcd.io";

fn marked(name: &str, field: &str, marks: &[&str]) -> String {
    let marks = Vec::from_iter(marks.iter().map(|mark| format!("{PREFIX}/{mark}")));
    format!("{name}, {field}: {{{}}}", marks.join(", "))
}

#[test]
fn marks_of_an_unapplied_manifest_protect_nothing() {
    for (field, marks) in [
        ("annotations", &["reconcile: disabled"][..]),
        ("labels", &["ssa: ignore", "prune: disabled"]),
        ("annotations", &["ssa: IfNotPresent", "prune: disabled"]),
    ] {
        let parts = [removed(&claim(&marked("data", field, marks), "1Gi"))];
        assert_reports(
            &parts,
            &["warning FL-D001"],
            &[
                "may delete PersistentVolumeClaim",
                "kubectl annotate persistentvolumeclaim data -n default",
            ],
        );

        assert_eq!(
            data_at_risk(&parts),
            ["PersistentVolumeClaim/default/data: may be deleted"]
        );
    }

    let merged = marked("data", "annotations", &["ssa: Merge", "prune: disabled"]);
    assert_reports(&[removed(&claim(&merged, "1Gi"))], &["info FL-D004"], &[]);
}

#[test]
fn doubt_extends_to_the_contents() {
    let shop = namespace(&marked("shop", "annotations", &["ssa: IfNotPresent"]));
    let data = claim(&format!("data, {NO_PRUNE}"), "1Gi").replace("default", "shop");
    assert_eq!(
        data_at_risk(&[removed(&(shop + &data))]),
        [
            "Namespace/shop: may be deleted",
            "PersistentVolumeClaim/shop/data: may be deleted with `Namespace/shop`"
        ]
    );
}

#[test]
fn settings_of_an_unapplied_kustomization_protect_nothing() {
    let name = marked("a", "annotations", &["ssa: IfNotPresent"]);
    assert_reports(
        &[
            kustomization(&name, "path: a, prune: false"),
            file("a/all.yaml", &removed(&claim("data", "1Gi"))),
        ],
        &["warning FL-D001"],
        &["may delete"],
    );
}

#[test]
fn adding_protection_to_an_unapplied_manifest_is_reported() {
    for (mode, expected) in [
        ("ssa: IfNotPresent", &["warning FL-D009"][..]),
        ("reconcile: disabled", &["warning FL-D009"]),
        ("ssa: Merge", &[]),
    ] {
        let name = format!("data, annotations: {{{PREFIX}/{mode}«|, {PREFIX}/prune: disabled»}}");
        assert_reports(&[claim(&name, "1Gi")], expected, &[]);
    }
}

#[test]
fn renamed_kustomization_can_prune_before_it_is_orphaned() {
    assert_reports(
        &[
            kustomization("«a|b»", "path: a, prune: true, deletionPolicy: Orphan"),
            file(
                "a/all.yaml",
                &(config_map("a") + &removed(&claim("data", "1Gi"))),
            ),
        ],
        &["info FL-D001", "warning FL-D001"],
        &["may delete PersistentVolumeClaim", "old `spec`"],
    );
}

const INVALID: &str = "labels: {team: «a|a b»}";

#[test]
fn force_deletes_an_object_whose_update_is_invalid() {
    let parts = |force: &str, data: &str| {
        [
            kustomization("a", &format!("path: a, prune: true, force: {force}")),
            file("a/all.yaml", data),
        ]
    };

    let data = claim(&format!("data, {NO_PRUNE}, {INVALID}"), "1Gi");
    assert_reports(
        &parts("true", &data),
        &["error FL-D002"],
        &["`force` deletes"],
    );

    assert_reports(
        &parts("«true|false»", &data),
        &["warning FL-D002"],
        &["`force` may delete"],
    );
    assert_reports(&parts("false", &data), &[], &[]);
    assert_eq!(data_at_risk(&parts("true", &data)).len(), 1);

    // The object does not exist yet, or the error has another status.
    assert_reports(
        &parts("true", &added(&claim("data, labels: {team: a b}", "1Gi"))),
        &[],
        &[],
    );

    let mistyped =
        claim("data", "1Gi").replace("[ReadWriteOnce]", "[ReadWriteOnce], selector: «{}|1»");
    assert!(
        !Value::from(findings(&repository(&parts("true", &mistyped))))
            .to_string()
            .contains("update is invalid")
    );
}

#[test]
fn forced_deletion_extends_to_the_contents() {
    let forced = format!("annotations: {{{PREFIX}/force: enabled}}");
    let parts = [
        release(
            &format!("a, {forced}"),
            "driftDetection: {mode: «warn|on-change»}",
        )
        .replace(&format!("charts/a, {forced}"), "charts/a"),
        namespace(&format!("shop, {forced}, {INVALID}")),
        claim("orders", "1Gi").replace("default", "shop"),
        chart("a", &claim("data", "1Gi")),
    ];

    assert_eq!(
        data_at_risk(&parts),
        [
            "Namespace/shop: `force` may delete it to apply a rejected update",
            "PersistentVolumeClaim/default/data: may be deleted with `HelmRelease/default/a`",
            "PersistentVolumeClaim/shop/orders: may be deleted with `Namespace/shop`",
        ]
    );
}

#[test]
fn force_may_recreate_an_object_that_is_applied_again() {
    let marks = format!("{PREFIX}/force: enabled«, {PREFIX}/ssa: IfNotPresent|»");
    assert_reports(
        &[claim(&format!("data, annotations: {{{marks}}}"), "1Gi")],
        &["warning FL-D002"],
        &["may delete and recreate"],
    );
}

#[test]
fn suspension_in_one_revision_does_not_hide_a_deletion() {
    for suspend in ["«false|true»", "«true|false»"] {
        let parts = [
            kustomization("a", &format!("path: a, prune: true, suspend: {suspend}")),
            file(
                "a/all.yaml",
                &(claim("kept", "1Gi") + &removed(&claim("data", "1Gi"))),
            ),
        ];

        let all = findings(&repository(&parts));
        let deletions = Vec::from_iter(all.iter().filter(|finding| finding["rule"] == "FL-D001"));
        assert_eq!(deletions.len(), 1, "{all:?}");
        assert_eq!(deletions[0]["severity"], "warning");
        assert_eq!(
            data_at_risk(&parts),
            ["PersistentVolumeClaim/default/data: may be deleted"]
        );
    }
}

#[test]
fn suspended_component_deletes_when_it_is_resumed() {
    let parts = [
        kustomization("a", "path: a, prune: true, suspend: true"),
        file("a/all.yaml", &removed(&claim("data", "1Gi"))),
    ];
    assert_reports(&parts, &[], &[]);
    assert_eq!(
        data_at_risk(&parts),
        ["PersistentVolumeClaim/default/data: may be deleted when `flux-system/a` is resumed"]
    );
}

#[test]
fn names_below_a_suspended_component_are_redacted() {
    let values = object(
        "v1",
        "Secret",
        "values, namespace: flux-system",
        "stringData: {NAME: hidden-tenant-name}",
    );

    let child = kustomization(
        "b",
        "path: b, prune: true, postBuild: {substituteFrom: [{kind: Secret, name: values}]}",
    );
    let repo = repository(&[
        kustomization("a", "path: a, prune: true, suspend: true"),
        file("a/all.yaml", &(values + &child)),
        file("b/all.yaml", &removed(&claim("'${NAME}'", "1Gi"))),
    ]);
    let (_, text) = run(&repo, &["--base", "HEAD"]);
    assert!(
        text.contains("PersistentVolumeClaim") && !text.contains("hidden-tenant"),
        "{text}"
    );
}

#[test]
fn uninstall_spares_any_resource_policy() {
    let data = claim("data, annotations: {helm.sh/resource-policy: Keep}", "1Gi");
    assert_reports(
        &[removed(&release("a", "")), chart("a", &data)],
        &["info FL-D001", "info FL-D004"],
        &[],
    );
    assert_reports(
        &[release("a", ""), chart("a", &removed(&data))],
        &["warning FL-D001"],
        &[],
    );
}

#[test]
fn renamed_chart_can_be_upgraded_in_place() {
    let parts = |fields| {
        [
            release("a", fields),
            chart("a", &claim("data", "1Gi")).replace("name: a\n", "name: «a|b»\n"),
        ]
    };
    assert_reports(&parts(""), &["warning FL-D003"], &["InPlaceUpdate"]);
    assert_reports(
        &parts("upgrade: {«|chartNameChangeStrategy: InPlaceUpdate»}"),
        &[],
        &[],
    );
}

#[test]
fn old_flux_is_not_advised_to_use_a_deletion_policy() {
    assert_reports(
        &[
            kustomization("«a|b»", "path: a, prune: true"),
            file("a/all.yaml", &config_map("a")),
            file(".fluxlint.yaml", "fluxVersion: '2.4'\n"),
        ],
        &["info FL-D001", "info FL-D003"],
        &["set `prune: false`"],
    );
}

#[test]
fn a_kustomization_that_is_never_updated_keeps_force() {
    let name = marked("a", "annotations", &["ssa: IfNotPresent"]);
    assert_reports(
        &[
            kustomization(&name, "path: «a|b», prune: true, force: «true|false»"),
            file("«a|b»/all.yaml", &claim(&format!("data, {INVALID}"), "1Gi")),
        ],
        &["warning FL-D002"],
        &["`force` may delete"],
    );
}

#[test]
fn a_mark_from_a_spec_that_is_never_applied_protects_nothing() {
    let name = marked("a", "annotations", &["ssa: IfNotPresent"]);
    let fields = format!("path: a, prune: true, commonMetadata: {{{NO_PRUNE}}}");
    let parts = |name| {
        [
            kustomization(name, &fields),
            file("a/all.yaml", &removed(&claim("data", "1Gi"))),
        ]
    };
    assert_reports(&parts(&name), &["warning FL-D001"], &["may delete"]);
    assert_reports(&parts("a"), &["info FL-D004"], &[]);
}

#[test]
fn an_orphaned_kustomization_keeps_pruning() {
    let parts = |data: String| {
        let owner = kustomization(&format!("a, {NO_PRUNE}"), "path: a, prune: true");
        [removed(&owner), file("a/all.yaml", &data)]
    };
    let data = claim("data", "1Gi");
    assert_eq!(
        data_at_risk(&parts(removed(&data))),
        ["PersistentVolumeClaim/default/data: may be deleted"]
    );
    assert_reports(
        &parts(data),
        &["info FL-D004", "info FL-D004"],
        &["removes an object from `a` deletes it"],
    );
}

#[test]
fn a_need_is_only_a_warning_if_its_deletion_is_not_certain() {
    let severities = |name: &str| {
        let secret = object("v1", "Secret", &format!("{name}, namespace: default"), "");
        let user = "image: a:1, envFrom: [{secretRef: {name: login}}]";
        let all = findings(&repository(&[
            removed(&secret),
            workload("Deployment", "web", "", user),
        ]));
        let needs = all.iter().filter(|finding| finding["rule"] == "FL-R001");
        Vec::from_iter(needs.map(|finding| finding["severity"].clone()))
    };
    assert_eq!(severities("login"), ["error"]);
    let unapplied = marked("login", "annotations", &["ssa: IfNotPresent"]);
    assert_eq!(severities(&unapplied), ["warning"]);
}
