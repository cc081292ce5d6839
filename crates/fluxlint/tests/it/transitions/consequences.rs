//! What follows from a deletion: unmet needs, lost operators, lost data and the loss of Flux.

use super::*;

#[test]
fn orphan_loses_what_it_needs() {
    let app = |container| workload("Deployment", &format!("app, {NO_PRUNE}"), "", container);
    let reader = app("image: a, envFrom: [{configMapRef: {name: settings}}]");
    assert_reports(
        &[removed(&(reader.clone() + &config_map("settings")))],
        &["info FL-D001", "warning FL-D004"],
        &["Deployment `default/app` stays in the cluster, but loses ConfigMap `default/settings`"],
    );
    assert_reports(
        &[removed(&reader), config_map("settings")],
        &["info FL-D004"],
        &[],
    );

    let both = reader + &config_map(&format!("settings, {NO_PRUNE}"));
    assert_reports(&[removed(&both)], &["info FL-D004"], &[]);

    let optional = app("image: a, envFrom: [{configMapRef: {name: settings, optional: true}}]");
    assert_reports(
        &[removed(&(optional + &config_map("settings")))],
        &["info FL-D001", "info FL-D004"],
        &[],
    );

    let mounting = app("image: a, volumeMounts: [{name: a, mountPath: /a}]").replace(
        "containers:",
        "volumes: [{name: a, persistentVolumeClaim: {claimName: data}}], containers:",
    );
    assert_reports(
        &[removed(&(mounting + &claim("data", "1Gi")))],
        &["warning FL-D001", "warning FL-D004"],
        &["loses PersistentVolumeClaim"],
    );
}

#[test]
fn orphaned_kustomization_loses_its_dependency() {
    let orphan = kustomization(
        &format!("a, {NO_PRUNE}"),
        "path: a, prune: true, dependsOn: [{name: b}]",
    );
    assert_reports(
        &[
            removed(&(orphan + &kustomization("b", "path: b, prune: true"))),
            file("a/all.yaml", ""),
            file("b/all.yaml", ""),
        ],
        &["info FL-D001", "warning FL-D004"],
        &["loses Kustomization `flux-system/b`"],
    );
}

#[test]
fn orphan_loses_the_secret_that_an_operator_deletes() {
    for (policy, expected) in [("Owner", "warning FL-D004"), ("Orphan", "info FL-D004")] {
        let external = object(
            "external-secrets.io/v1",
            "ExternalSecret",
            "login, namespace: default",
            &format!("spec: {{target: {{creationPolicy: {policy}}}}}"),
        );

        let container = "image: a, envFrom: [{secretRef: {name: login}}]";
        let app = workload("Deployment", &format!("app, {NO_PRUNE}"), "", container);
        assert_reports(
            &[removed(&(external + &app))],
            &["info FL-D001", expected],
            &[],
        );
    }
}

/// A controller of Widgets, whose CRD is in `crds/` and so outlives it.
fn operator() -> [String; 2] {
    let rbac = "rbac.authorization.k8s.io";
    let role = object(
        &format!("{rbac}/v1"),
        "ClusterRole",
        "operator",
        "rules: [{apiGroups: [a.io], resources: [widgets/status, widgets/finalizers], verbs: [update]}]",
    );

    let binding = object(
        &format!("{rbac}/v1"),
        "ClusterRoleBinding",
        "operator",
        &format!(
            "roleRef: {{apiGroup: {rbac}, kind: ClusterRole, name: operator}}\nsubjects: [{{kind: ServiceAccount, name: operator, namespace: default}}]"
        ),
    );

    let controller = workload("Deployment", "operator", "", "image: a")
        .replace("containers:", "serviceAccountName: operator, containers:");
    [
        chart("a", &(role + &binding + &controller)),
        file("charts/a/crds/a.yaml", &crd("a.io", "")),
    ]
}

#[test]
fn finalizers_lose_their_operator() {
    let user = widget("a.io", "", "");
    assert_reports(
        &[
            removed(&release("a", "")),
            removed(&user),
            operator().concat(),
        ],
        &[
            "info FL-D001",
            "info FL-D001",
            "info FL-D004",
            "info FL-D045",
            "warning FL-D006",
        ],
        &["together with Deployment `default/operator` can hang"],
    );
    assert_reports(
        &[
            removed(&release("a", "")),
            user.clone(),
            operator().concat(),
        ],
        &[
            "info FL-D001",
            "info FL-D001",
            "info FL-D004",
            "warning FL-D006",
        ],
        &["leaves Widget `default/one` without a controller"],
    );

    assert_reports(
        &[release("a", ""), removed(&user), operator().concat()],
        &["info FL-D001", "info FL-D045"],
        &[],
    );
}

#[test]
fn operator_deletes_the_namespace_of_a_resource() {
    let project = object("kargo.akuity.io/v1alpha1", "Project", "shop", "");
    assert_eq!(
        data_at_risk(&[
            removed(&project),
            claim("data", "1Gi").replace("default", "shop")
        ]),
        [
            "PersistentVolumeClaim/shop/data: deleted with `Project/shop`",
            "Project/shop: deleted"
        ]
    );
}

#[test]
fn pruning_flux_is_a_warning() {
    let remote = |chart: &str| {
        object(
            "helm.toolkit.fluxcd.io/v2",
            "HelmRelease",
            "platform, namespace: flux-system",
            &format!(
                "spec: {{interval: 5m, chart: {{spec: {{chart: {chart}, sourceRef: {{kind: HelmRepository, name: charts}}}}}}}}"
            ),
        )
    };

    let controller = workload("Deployment", "source-controller", "", "image: a");
    for part in [
        object(
            "fluxcd.controlplane.io/v1",
            "FluxInstance",
            "flux, namespace: flux-system",
            "",
        ),
        remote("flux-operator"),
        object(
            "v1",
            "Service",
            "source-controller, namespace: flux-system, labels: {app.kubernetes.io/part-of: flux}",
            "spec: {ports: [{port: 80}]}",
        ),
        controller.replace("default", "flux-system"),
    ] {
        assert_reports(&[removed(&part)], &["warning FL-D001"], &["a part of Flux"]);
    }

    for other in [remote("flux-dashboard"), controller] {
        assert_reports(&[removed(&other)], &["info FL-D001"], &[]);
    }
}

#[test]
fn root_that_prunes_itself_endangers_everything() {
    let parts = [
        claim("data", "1Gi"),
        file(
            "cluster/kustomization.yaml",
            "resources: [all.yaml«, root.yaml|»]\n",
        ),
    ];

    assert_reports(
        &parts,
        &["warning FL-D001", "warning FL-D001"],
        &["it is the root Kustomization", "source of the root"],
    );
    assert_eq!(
        data_at_risk(&parts),
        [
            "PersistentVolumeClaim/default/data: may be deleted with `Kustomization/flux-system/flux-system`"
        ]
    );
}

#[test]
fn databases_and_resources_that_request_storage_hold_data() {
    let warning: &[&str] = &["warning FL-D001"];
    let notes: &[&str] = &["info FL-D001", "info FL-D045"];
    for (api_version, kind, spec, expected) in [
        ("acid.zalan.do/v1", "postgresql", "", warning),
        ("postgresql.cnpg.io/v1", "Database", "", warning),
        (
            "a.io/v1",
            "Ledger",
            "nodes: [{storage: {size: 5Gi}}]",
            warning,
        ),
        ("a.io/v1", "Ledger", "storage: {type: memory}", notes),
    ] {
        let resource = object(
            api_version,
            kind,
            "one, namespace: default",
            &format!("spec: {{{spec}}}"),
        );
        assert_reports(&[removed(&resource)], expected, &[]);
    }
}

#[test]
fn a_protected_claim_loses_its_volume() {
    let volume = object("v1", "PersistentVolume", "disk", "");
    let data =
        claim(&format!("data, {NO_PRUNE}"), "1Gi").replace("fast,", "fast, volumeName: disk,");
    assert_reports(
        &[removed(&(volume + &data))],
        &["warning FL-D001", "warning FL-D004"],
        &["loses PersistentVolume `disk`"],
    );
}

#[test]
fn the_values_of_an_unrendered_release_tell_what_it_holds_and_needs() {
    let remote = |values: &str| {
        let spec = format!(
            "interval: 5m, chartRef: {{kind: OCIRepository, name: logs}}, values: {{{values}}}"
        );
        let name = "logs, namespace: default";
        object(
            "helm.toolkit.fluxcd.io/v2",
            "HelmRelease",
            name,
            &format!("spec: {{{spec}}}"),
        )
    };

    let stateful = [removed(&remote("persistence: {size: 5Gi}"))];
    assert_reports(&stateful, &["warning FL-D001"], &["request storage"]);
    assert_eq!(
        data_at_risk(&stateful),
        ["HelmRelease/default/logs: deleted"]
    );

    assert_reports(&[removed(&remote("replicas: 2"))], &["info FL-D001"], &[]);
    assert_reports(
        &[
            remote("existingConfig: rules"),
            removed(&config_map("rules")),
        ],
        &["warning FL-D001"],
        &["still name it"],
    );
}

#[test]
fn protection_is_not_enough_if_the_namespace_goes() {
    let data = claim("data", "1Gi").replace("default", "shop");
    assert_reports(
        &[removed(&(namespace("shop") + &data))],
        &["warning FL-D001", "warning FL-D001"],
        &["earlier change, and keep Namespace `shop`"],
    );
}

#[test]
fn a_missing_patch_is_new_beside_a_missing_entry() {
    let list = "resources: [all.yaml, root.yaml, gone.yaml]\n«|patches: [{path: patch.yaml}]»\n";
    let repo = repository(&[config_map("a"), file("cluster/kustomization.yaml", list)]);
    let (status, text) = run(&repo, &["--base", "HEAD"]);
    assert!(status == 1 && text.contains("patch.yaml"), "{text}");
}
