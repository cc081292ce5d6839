//! Reviews of edits that render the same objects, although the cluster may get others.

use super::account::assert_has;
use super::*;

#[track_caller]
fn assert_notice(parts: &[String], notice: Option<&str>) {
    let (status, text) = review(&repository(parts), &[]);
    assert!(status == 0 && text.starts_with("safe: "), "{text}");
    match notice {
        Some(notice) => assert_has(&text, notice),
        None => assert!(!text.contains("not checked"), "{text}"),
    }
}

#[test]
fn an_edited_expression_of_an_unknown_variable_is_named() {
    let notice = Some("apps/all.yaml has an edited expression of HOST");
    let spec = "prune: true, retryInterval: 1m, path: ./apps, \
                postBuild: {substituteFrom: [{kind: Secret, name: vars}]}";

    for (variables, expression, notice) in [
        ("[HOST]", "HOST/./«-|_»", notice),
        ("[HOST]", "HOST«|,,»", notice),
        ("[]", "HOST:=«a|b»", notice),
        ("[HOST]", "HOST:=«a|b»", None),
        ("{HOST: a.example.org}", "HOST/./«-|_»", None),
    ] {
        let settings = format!(
            "externals: {{substitutions: [{{kind: Secret, name: vars, variables: {variables}}}]}}"
        );
        let manifest = config_map("a") + &format!("data: {{a: '${{{expression}}}'}}");
        let parts = [
            kustomization("apps", spec),
            file("apps/all.yaml", &manifest),
            file(".fluxlint.yaml", &settings),
        ];
        assert_notice(&parts, notice);
    }
}

#[test]
fn an_edited_template_is_named_if_a_render_cannot_show_all_of_it() {
    let release = release("web", "").replace("chart: ./", "reconcileStrategy: Revision, chart: ./");
    let cluster = Some("charts/web/templates/all.yaml has parts that depend on the cluster");

    for (value, notice) in [
        ("{{ if .Release.IsUpgrade }}«a|b»{{ end }}", None),
        (
            r#"{{ if lookup "v1" "Secret" "default" "a" }}«a|b»{{ end }}"#,
            cluster,
        ),
        ("«db|cache»-{{ randAlphaNum 8 }}", Some("has random values")),
        ("{{ if false }}«a|b»{{ end }}", None),
    ] {
        let template = config_map("a") + &format!("data: {{a: '{value}'}}\n");
        let chart = chart("web", &template).replace("«1|2»", "1");
        assert_notice(&[release.clone(), chart], notice);
    }
}

#[test]
fn a_folded_ciphertext_is_compared() {
    let secret = encrypted_secret("login, namespace: default", &[("user", "«YQ==|Yg==»")]);
    let repo = repository(&[
        secret.replace("user: ", "user: >-\n    "),
        decrypting_root(),
    ]);
    assert_review(&repo, &[], 0, "safe: changes flux-system/flux-system");
}
