//! A build that a change breaks causes no findings elsewhere, and hides none.

use review::Verdict;

use crate::fixture::*;

/// Returns a repository in which the change breaks the HelmRelease of a chart with a `template`.
fn with_broken_provider(template: &str, apps: &str) -> String {
    let infra = format!(
        "=== clusters/main/infra.yaml\napiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\n\
         metadata: {{name: infra, namespace: flux-system}}\n\
         spec: {{interval: 5m, prune: true, path: ./infra, {SOURCE}}}\n"
    );
    let release = local_release("1.0.0").replacen("spec:", "«|broken: [\n»spec:", 1);
    format!(
        "{}{infra}=== infra/all.yaml\n{release}=== chart/templates/extra.yaml\n{template}",
        repository(apps)
    )
}

fn reader(name: &str) -> String {
    let source = format!("envFrom: [{{configMapRef: {{name: {name}}}}}]");
    deployment("web", &["image: web:1", &source])
}

const SERVICE: &str = "apiVersion: v1\nkind: Service\nmetadata: {name: mail, namespace: default}\n\
                       spec: {ports: [{port: 80}]}\n";

#[test]
fn the_users_of_its_objects_are_not_reported() {
    let client = deployment(
        "web",
        &["image: web:1", "args: ['http://mail.default.svc']"],
    );
    for (template, user) in [
        (config_map("colours", "a: b"), reader("colours")),
        (SERVICE.into(), client),
    ] {
        let outcome = plain_review(&with_broken_provider(&template, &user));
        outcome.assert(Verdict::Unsafe, true);
        assert_eq!(outcome.rules("findings"), ["FL-G008"]);
    }
}

#[test]
fn independent_mistakes_are_still_reported() {
    let removed = format!("{}«{}|»", reader("colours"), config_map("colours", "a: b"));
    for (apps, rule) in [(removed, "FL-R001"), (web("«Always|Sometimes»"), "FL-V004")] {
        let outcome = plain_review(&with_broken_provider(SERVICE, &apps));
        outcome.says("FL-G008").says(rule);
    }
}

#[test]
fn a_failure_under_a_guessed_version_asks_for_the_version() {
    let files = format!(
        "{}=== apps/all.yaml\n{}{}",
        cluster("main", "path: ./apps, postBuild: {substitute: {a: b}}"),
        config_map("script", "run: 'echo ${greeting}'"),
        config_map("colours", "sky: «blue|grey»")
    );
    plain_review(&files)
        .assert(Verdict::NotProven, true)
        .says("version is unknown; set fluxVersion");

    plain_review(&(files + &config("fluxVersion: 2.6.1"))).assert(Verdict::Safe, false);
}
