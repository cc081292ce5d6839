//! Edits that delay or stop later commits, and the advice on recovering from them.

use review::Verdict;

use crate::fixture::{claim, plain_review, repository};

#[test]
fn a_long_interval_needs_a_receiver() {
    let receiver = "apiVersion: notification.toolkit.fluxcd.io/v1\nkind: Receiver\n\
        metadata: {name: git, namespace: flux-system}\n\
        spec: {type: github, secretRef: {name: hook}, resources: [{kind: GitRepository, name: flux-system}]}\n";
    let review = |interval, rest: &str| plain_review(&repository(rest).replace("1m", interval));

    review("«1m|24h»", "").says("has no Receiver");
    review("24h", &format!("«{receiver}|»")).says("has no Receiver");
    for (interval, rest) in [("«1m|24h»", receiver), ("«1m|1h»", ""), ("«24h|2h»", "")] {
        review(interval, rest).assert(Verdict::Safe, false);
    }

    let by_label = receiver.replace(
        "name: flux-system}]",
        "name: '*', matchLabels: {hook: git}}]",
    );
    let labelled = |value: &str| {
        let start = "kind: GitRepository\nmetadata: {";
        let files =
            repository(&by_label).replace(start, &format!("{start}labels: {{hook: {value}}}, "));
        plain_review(&files.replace("1m", "«1m|24h»"))
    };
    labelled("git").assert(Verdict::Safe, false);
    labelled("other").says("has no Receiver");
}

#[test]
fn a_quota_leaves_room_for_the_controllers() {
    for (namespace, limit, verdict) in [
        ("flux-system", "pods: '«1000|1»'", Verdict::Check),
        ("flux-system", "«|limits.memory: 1Gi»", Verdict::Check),
        ("flux-system", "pods: '«1000|100»'", Verdict::Safe),
        ("flux-system", "pods: '«5|6»'", Verdict::Safe),
        ("default", "pods: '«1000|1»'", Verdict::Safe),
    ] {
        let quota = format!(
            "apiVersion: v1\nkind: ResourceQuota\nmetadata: {{name: a, namespace: {namespace}}}\n\
             spec: {{hard: {{{limit}}}}}\n"
        );
        plain_review(&repository(&quota)).assert(verdict, false);
    }
}

#[test]
fn a_filter_is_undone_where_it_is() {
    let files = repository(&claim("a"));
    for filter in ["sparseCheckout: [apps]", "ignore: /clusters"] {
        plain_review(&files.replace("1m,", &format!("1m, «|{filter},»")))
            .says("kubectl edit gitrepository/flux-system");
    }

    // Among ignored files, discovery finds only the root of `flux bootstrap`.
    let files = files.replace("root.yaml", "flux-system/gotk-sync.yaml");
    plain_review(&(files + "=== .sourceignore\n/«docs|clusters»\n")).says("a revert would arrive");
}

#[test]
fn lost_data_does_not_hide_that_flux_is_deleted() {
    let list = "=== clusters/main/kustomization.yaml\nresources:\n- apps.yaml\n«- root.yaml\n|»";
    plain_review(&(repository(&claim("a")) + list))
        .says("FL-D013")
        .says("bootstrap Flux again");
}

#[test]
fn a_rejected_update_needs_no_recovery() {
    let binding = "apiVersion: rbac.authorization.k8s.io/v1\nkind: ClusterRoleBinding\nmetadata: {name: a}\n\
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: «cluster-admin|view»}\n\
        subjects: [{kind: ServiceAccount, name: kustomize-controller, namespace: flux-system}]\n";
    let outcome = plain_review(&repository(binding));
    assert!(
        !outcome
            .says("a revert would arrive")
            .markdown
            .contains("kubectl")
    );
}

#[test]
fn only_github_is_known_to_ignore_case() {
    for (address, verdict) in [
        ("github.com/«acme|Acme»/fleet", Verdict::Safe),
        ("github.com/acme/«Fleet|fleet»", Verdict::Safe),
        ("github.com/«acme|other»/fleet", Verdict::NotProven),
        ("git.example.org/«acme|Acme»/fleet", Verdict::NotProven),
    ] {
        let files = repository(&claim("a")).replace("git.example.org/fleet", address);
        assert_eq!(plain_review(&files).verdict, verdict, "{address}");
    }
}

#[test]
fn helm_controller_may_move_while_its_old_pod_runs() {
    for (name, strategy, is_reported) in [
        ("helm-controller", "RollingUpdate", false),
        ("helm-controller", "Recreate", true),
        ("source-controller", "Recreate", true),
    ] {
        let controller = format!(
            "apiVersion: apps/v1\nkind: Deployment\nmetadata: {{name: {name}, namespace: flux-system}}\n\
             spec:\n  strategy: {{type: {strategy}}}\n  selector: {{matchLabels: {{app: a}}}}\n  \
             template:\n    metadata: {{labels: {{app: a}}}}\n    \
             spec:\n      nodeSelector: {{pool: «a|b»}}\n      \
             containers: [{{name: manager, image: 'ghcr.io/fluxcd/{name}:v1.3.0'}}]\n"
        );
        let markdown = plain_review(&repository(&controller)).markdown;
        assert_eq!(markdown.contains("FL-D044"), is_reported, "{markdown}");
    }
}
