//! Releases whose upgrade has failed.

use review::Verdict;

use super::*;

const ROLLBACK: &str = "upgrade: {remediation: {retries: 1}}";

const FAIL_RENDER: (&str, &str) = ("refuse: false", "refuse: true");
const FAIL_APPLY: (&str, &str) = ("policy: Always", "policy: Sometimes");
const FAIL_WAIT: (&str, &str) = ("program: web", "program: Web");
const PROTECT: (&str, &str) = ("keep: false", "keep: true");
const REMOVE: (&str, &str) = ("store: true", "store: false");
const NEW_TAG: (&str, &str) = ("tag: 1.0.0", "tag: 1.0.1");

fn undo<'a>((old, new): (&'a str, &'a str)) -> (&'a str, &'a str) {
    (new, old)
}

/// Returns a release with two Deployments and a claim, whose `spec` has a further line.
fn release(line: &str) -> History {
    let web = deployment(
        "web",
        &[
            "image: {{ .Values.program }}:1",
            "imagePullPolicy: {{ .Values.policy }}",
        ],
    );
    let worker = deployment("worker", &["image: worker:{{ .Values.tag }}"]);
    let claim = annotated_claim(" {{ if $keep }}helm.sh/resource-policy: keep{{ end }} ");
    History::new(&repository(&format!(
        "{MORE}---\napiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\n\
         metadata: {{name: shop, namespace: flux-system}}\n\
         spec:\n  interval: 5m\n  chart: {{spec: {{chart: ./chart, {SOURCE}}}}}\n  {line}\n  values:\n    \
         refuse: false\n    policy: Always\n    program: web\n    keep: false\n    store: true\n    tag: 1.0.0\n\
         === chart/Chart.yaml\napiVersion: v2\nname: shop\nversion: 1.0.0\n\
         === chart/templates/all.yaml\n{{{{ $keep := .Values.keep }}}}\
         {{{{ if .Values.refuse }}}}{{{{ fail \"refused\" }}}}{{{{ end }}}}\n\
         {web}{worker}{{{{ if .Values.store }}}}\n{claim}{{{{ end }}}}\n"
    )))
}

#[test]
fn a_failed_render_changes_nothing_until_the_repair() {
    let mut history = release("");
    history
        .commit(&[FAIL_RENDER])
        .review()
        .assert(Verdict::Unsafe, true);
    history.commit(&[PROTECT]).commit(&[REMOVE]);
    history.commit(&[undo(FAIL_RENDER)]).review().loses_claim();
}

#[test]
fn a_failed_apply_lets_the_valid_objects_through() {
    let mut history = release("");
    history
        .commit(&[FAIL_APPLY])
        .review()
        .assert(Verdict::Unsafe, true);

    history
        .commit(&[PROTECT, NEW_TAG])
        .review()
        .is_safe()
        .says("restarts 1 workload");
    assert!(!history.commit(&[REMOVE]).review().fails);
    history.commit(&[undo(FAIL_APPLY)]).review().is_safe();
}

#[test]
fn a_failed_apply_deletes_nothing_until_the_repair() {
    let mut history = release("");
    history
        .commit(&[FAIL_APPLY])
        .commit(&[REMOVE])
        .review()
        .loses_claim();
    history.commit(&[undo(FAIL_APPLY)]).review().loses_claim();
}

#[test]
fn a_failed_wait_applies_and_prunes_everything() {
    let mut history = release("");
    history
        .commit(&[FAIL_WAIT])
        .review()
        .assert(Verdict::Unsafe, true);

    history
        .commit(&[NEW_TAG])
        .review()
        .is_safe()
        .says("restarts 1 workload");
    history.commit(&[REMOVE]).review().loses_claim();
    history.commit(&[undo(FAIL_WAIT)]).review().is_safe();
}

#[test]
fn a_rollback_undoes_a_protection() {
    for fault in [FAIL_APPLY, FAIL_WAIT] {
        let mut history = release(ROLLBACK);
        history
            .commit(&[fault])
            .commit(&[PROTECT])
            .review()
            .is_blocked();
        history.commit(&[REMOVE]).review().loses_claim();
        history.commit(&[undo(fault)]).review().loses_claim();
    }
}

#[test]
fn values_wait_behind_the_kustomization_that_applies_them() {
    let invalid = deployment("api", &["image: api:1", "imagePullPolicy: Rarely"]);
    let mut history = release("");
    history.commit(&[(MORE, &invalid)]);

    history
        .commit(&[PROTECT, NEW_TAG])
        .review()
        .is_blocked()
        .says("flux-system/apps");
    history.commit(&[REMOVE]).review().loses_claim();
    history.commit(&[(&invalid, "")]).review().loses_claim();
}

#[test]
fn a_release_that_was_renamed_while_suspended_is_uninstalled() {
    let mut history = release("suspend: false\n  releaseName: old");
    history
        .commit(&[("suspend: false", "suspend: true")])
        .commit(&[("Name: old", "Name: new")]);
    history
        .commit(&[("suspend: true", "suspend: false")])
        .review()
        .loses_claim();
}
