//! Commands on a cluster file that extends a base.

use testkit::TempRepo;

use crate::common::run_in;

/// Returns a base that lacks a required value, and `prod.yaml`, which sets it.
pub fn repository() -> TempRepo {
    TempRepo::from_text(
        "=== base/cluster.yaml
apiVersion: kix.run/v1alpha1
kind: Cluster
metadata: {name: base}
spec:
  instances:
    shop:
      web: {package: web, config: {colour: blue}}
  lifecycle: {clusterId: of-the-base, removed: [shop/gone]}
=== prod.yaml
apiVersion: kix.run/v1alpha1
kind: Cluster
metadata: {name: prod}
spec:
  extends: base/cluster.yaml
  instances: {shop: {web: {config: {host: example.org}}}}
=== base/packages/web/package.yaml
apiVersion: kix.run/v1alpha1
kind: Package
metadata: {name: web}
spec:
  config: {required: [host], properties: {host: {type: string}, colour: {type: string}}}
  resources:
    - {id: map, template: {apiVersion: v1, kind: ConfigMap, data: {all: '${cluster.name} ${config.host} ${config.colour}'}}}
",
    )
}

#[test]
fn a_build_has_the_merged_values_and_its_own_identity() {
    let (passed, stdout, stderr) = run_in(&repository(), &["build", "prod.yaml"]);
    assert!(passed, "{stderr}");
    assert!(stdout.contains("prod example.org blue"), "{stdout}");
    assert!(!stdout.contains("of-the-base"), "{stdout}");
}

#[test]
fn a_change_of_the_base_is_compared_and_located() {
    let repo = repository();
    repo.commit();
    let base = repo.read("base/cluster.yaml");
    repo.write(
        "base/cluster.yaml",
        base.replace("blue", "'${cluster.name}'"),
    );
    let (_, stdout, stderr) = run_in(&repo, &["check", "prod.yaml", "--base", "HEAD"]);
    assert!(stdout.contains("is not evaluated"), "{stdout}{stderr}");
    assert!(stdout.contains("base/cluster.yaml:7"), "{stdout}");
}

#[test]
fn a_removal_that_the_base_declares_is_accepted() {
    let repo = repository();
    let build = || run_in(&repo, &["build", "prod.yaml", "-o", "out"]);
    assert!(build().0);
    let prod = repo.read("prod.yaml");
    repo.write(
        "prod.yaml",
        prod.replace("{config: {host: example.org}}", "null"),
    );
    assert!(build().2.contains("spec.lifecycle.removed"));
    let base = repo.read("base/cluster.yaml");
    repo.write("base/cluster.yaml", base.replace("shop/gone", "shop/web"));
    let (passed, _, stderr) = build();
    assert!(passed, "{stderr}");
}
