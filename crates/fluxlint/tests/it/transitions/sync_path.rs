//! Reviews of edits to the path through which commits reach a cluster.

use super::account::assert_has;
use super::*;

fn source(fields: &str) -> String {
    object(
        "source.toolkit.fluxcd.io/v1",
        "GitRepository",
        "flux-system, namespace: flux-system",
        &format!("spec: {{interval: 1m, url: 'https://git.example.com/fleet', {fields}}}"),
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
            &source("«secretRef: {name: login}|timeout: 1m»"),
        ),
    ];

    let text = assert_check(&parts, "loses spec.secretRef");
    assert_has(&text, "each need kubectl apply -f");
    assert_eq!(text.lines().last(), Some("checked: 2 files in 1 cluster"));
}

/// Returns a root that decrypts and substitutes, with `fields` in its source.
fn root(fields: &str) -> String {
    let spec = "prune: true, path: ./cluster, decryption: {provider: sops}, \
                postBuild: {substituteFrom: [{kind: Secret, name: vars, optional: true}]}";
    let manifests = source(fields) + &kustomization("flux-system", spec);
    file("cluster/root.yaml", &manifests)
}

const LOGIN: &str = "login, namespace: flux-system";
const USES_LOGIN: &str = "secretRef: {name: login}";

#[test]
fn a_new_token_needs_a_look_however_it_reaches_the_secret() {
    let plain = |token| {
        object(
            "v1",
            "Secret",
            LOGIN,
            &format!("stringData: {{bearerToken: '{token}'}}"),
        )
    };
    let sealed = |spec| object("bitnami.com/v1alpha1", "SealedSecret", LOGIN, spec);
    let variables = |token| {
        encrypted_secret(
            "vars, namespace: flux-system",
            &[("TOKEN", token), ("OTHER", "«b25l|dHdv»")],
        )
    };

    for secret in [
        encrypted_secret(LOGIN, &[("bearerToken", "«b2xk|bmV3»")]),
        sealed("spec: {encryptedData: {bearerToken: «b2xk|bmV3»}}"),
        sealed("spec: {encryptedData: {a: b2xk}, template: {data: {bearerToken: '{{ .«a|b» }}'}}}"),
        plain("${TOKEN}") + &variables("«b2xk|bmV3»"),
        release("login", "") + &chart("login", &plain("«first|second»")),
    ] {
        assert_check(
            &[secret, root(USES_LOGIN)],
            "flux-system/login changes the key",
        );
    }

    let parts = [plain("${TOKEN}"), variables("b2xk"), root(USES_LOGIN)];
    let (_, text) = review(&repository(&parts), &[]);
    assert!(text.starts_with("safe:"), "{text}");
}

#[test]
fn an_external_secret_gets_another_target() {
    let spec = "spec: {target: {name: «login|git»}, dataFrom: [{extract: {key: git}}]}";
    let secret = object("external-secrets.io/v1", "ExternalSecret", LOGIN, spec);
    assert_check(&[secret, root(USES_LOGIN)], "no longer creates the Secret");
}

#[test]
fn another_encrypted_variable_is_another_value() {
    let variables = encrypted_secret(
        "vars, namespace: flux-system",
        &[("A", "b25l"), ("B", "dHdv")],
    );
    let root = root("secretRef: {name: '${«A|B»}'}");
    assert_check(&[variables, root], "changes spec.secretRef.name");
}

#[test]
fn a_controller_needs_its_settings_and_its_service() {
    let name = "source-controller, namespace: flux-system";
    let controller = |pod: &str, container: &str| {
        let spec = format!(
            "spec: {{selector: {{matchLabels: {{app: a}}}}, template: {{metadata: {{labels: {{app: a}}}}, \
             spec: {{{pod} containers: [{{name: manager, image: 'ghcr.io/fluxcd/source-controller:v1.7.0', {container}}}]}}}}}}"
        );
        object("apps/v1", "Deployment", name, &spec)
    };

    let limit = "env: [{name: GOMEMLIMIT, value: «900MiB|1Gi»}]";
    assert_check(&[controller("", limit)], "GOMEMLIMIT");

    let spread = "topologySpreadConstraints: [{maxSkew: 1, topologyKey: rack, whenUnsatisfiable: DoNotSchedule}],";
    assert_check(
        &[controller(&added(spread), "")],
        "gains topologySpreadConstraints",
    );

    let proxy = object(
        "v1",
        "ConfigMap",
        name,
        "data: {HTTPS_PROXY: «a|b».example.com}",
    );
    let reader = controller("", "envFrom: [{configMapRef: {name: source-controller}}]");
    assert_check(&[proxy, reader], "changes the key HTTPS_PROXY");

    let service = object(
        "v1",
        "Service",
        name,
        "spec: {selector: {app: a}, ports: [{port: 80}]}",
    );
    assert_check(
        &[controller("", ""), removed(&service)],
        "is deleted, which may keep",
    );
}
