//! Advice and annotations that concern the author of a package.

use testkit::TempRepo;

use crate::packages::{BUILD, assert_contains, run};

const CLUSTER: &str = "\
apiVersion: kix.run/v1alpha1
kind: Cluster
metadata: {name: test}
spec:
  instances: {shop: {web: {package: web}, db: {package: db}}}
";
const PACKAGE: &str = "\
apiVersion: kix.run/v1alpha1
kind: Package
metadata: {name: NAME}
spec:
  version: 1.0.0
  resources:
";
const DATABASE: &str = "
    - id: server
      template: {apiVersion: apps/v1, kind: Deployment, spec: {template: {spec: {containers: [{name: db, image: 'db:1'}]}}}}
    - {id: https, template: {apiVersion: v1, kind: Service, spec: {selector: '${self.server.out.selector}', ports: [{port: 443}]}}}
    - id: webhook
      template:
        apiVersion: admissionregistration.k8s.io/v1
        kind: ValidatingWebhookConfiguration
        webhooks:
          - name: db.example.org
            admissionReviewVersions: [v1]
            sideEffects: None
            clientConfig: {service: {name: db, namespace: shop}}
            rules: [{apiGroups: [''], apiVersions: [v1], resources: [configmaps], operations: [CREATE]}]
";
const WEB: &str = "
    - id: app
      template:
        apiVersion: apps/v1
        kind: Deployment
        metadata: {annotations: {ANNOTATION}}
        spec:
          template:
            spec:
              containers:
                - {name: web, image: 'web:1'}
    - {id: settings, template: {apiVersion: v1, kind: ConfigMap}}
";

fn packages(annotation: &str) -> TempRepo {
    let web = PACKAGE.replace("NAME", "web") + &WEB.replace("ANNOTATION", annotation);
    TempRepo::from_files(&[
        ("cluster.yaml", CLUSTER),
        ("packages/web/package.yaml", &web),
        (
            "packages/db/package.yaml",
            &(PACKAGE.replace("NAME", "db") + DATABASE),
        ),
    ])
}

#[test]
fn ordering_advice_names_the_fields_of_packages() {
    let report = run(&packages(""), "check cluster.yaml --format json", true);
    assert_contains(&report, "in `requires` of this resource");
    assert!(
        !report.contains("spec.dependsOn") && !report.contains("spec.timeout"),
        "{report}"
    );
}

#[test]
fn an_immutable_change_names_the_annotation_of_packages() {
    let repo = packages("");
    repo.commit();
    let path = "packages/web/package.yaml";
    repo.write(path, repo.read(path).replace("id: app", "id: server"));
    let report = run(&repo, "check cluster.yaml --base HEAD", false);
    assert_contains(&report, "`kix.run/recreate: \"true\"`");
    assert!(!report.contains("toolkit.fluxcd.io"), "{report}");
}

#[test]
fn the_flux_tree_translates_annotations_or_warns() {
    let build = |annotation| {
        let repo = packages(annotation);
        run(&repo, BUILD, true) + &repo.read("deploy/manifests/shop_web/objects.yaml")
    };
    let (force, warning) = ("kustomize.toolkit.fluxcd.io/force: enabled", "Flux ignores");
    assert_contains(&build("kix.run/recreate: 'true'"), force);
    assert_contains(&build("kix.run/restart-on-change: 'true'"), warning);
    let plain = build("");
    assert!(
        !plain.contains(force) && !plain.contains(warning),
        "{plain}"
    );
}

#[test]
fn advice_for_objects_names_the_fields_of_packages() {
    let repo = packages("");
    let path = "packages/web/package.yaml";
    let resources = "
    - {id: other, template: {apiVersion: v1, kind: ConfigMap, metadata: {namespace: elsewhere}, data: {a: '${1}'}}}
    - {id: custom, template: {apiVersion: example.org/v1, kind: Site}}
";
    let spec = "        spec:\n          paused: true\n          replicas: ${'2'}\n";
    repo.write(
        path,
        repo.read(path).replacen("        spec:\n", spec, 1) + resources,
    );

    let report = run(&repo, "check cluster.yaml --format json", false);
    for advice in [
        "`${string(…)}`",
        "`${int(…)}`",
        "`imports`",
        "`crdRef`",
        "`readyWhen`",
    ] {
        assert_contains(&report, advice);
    }
    assert!(!report.contains("parent Kustomization"), "{report}");
}

#[test]
fn the_advice_for_a_missing_object_resolves_it() {
    let repo = packages("");
    let path = "packages/web/package.yaml";
    let reader = "image: 'web:1', envFrom: [{configMapRef: {name: outside}}]";
    repo.write(path, repo.read(path).replace("image: 'web:1'", reader));

    let report = run(&repo, "check cluster.yaml", false);
    assert_contains(
        &report,
        "`imports` of the cluster file and to the package's `needs`",
    );
    assert!(!report.contains("externals."), "{report}");

    let import = "  imports: {shop: {outside: {configMap: outside}}}\n";
    repo.write("cluster.yaml", [CLUSTER, import].concat());

    let requires = "id: app\n      requires: [outside]";
    let package = repo.read(path).replace("id: app", requires);
    repo.write(path, package + "  needs: {outside: {}}\n");
    run(&repo, "check cluster.yaml", true);
}

#[test]
fn merged_findings_have_the_advice_for_packages() {
    let repo = packages("");
    let path = "packages/web/package.yaml";
    let reader = "image: 'web:1', envFrom: [{secretRef: {name: one}}, {secretRef: {name: two}}]";
    repo.write(path, repo.read(path).replace("image: 'web:1'", reader));
    let report = run(&repo, "check cluster.yaml -v", true);
    assert_contains(&report, "add each to `resources`");
}

#[test]
fn a_removal_names_the_instance_and_the_annotation_of_packages() {
    let repo = packages("");
    let path = "packages/web/package.yaml";
    let claim = "    - {id: data, template: {apiVersion: v1, kind: PersistentVolumeClaim, \
        metadata: {annotations: {kix.run/holds-data: 'false'}}, \
        spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}\n  root: app\n";
    repo.write(path, repo.read(path) + claim);
    repo.commit();
    repo.write("cluster.yaml", CLUSTER.replace("web: {package: web}, ", ""));

    let report = run(&repo, "check cluster.yaml --base HEAD --format json", true);
    for part in [
        "`cluster.yaml` deletes instance `shop/web`",
        "instance `shop/web` deletes PersistentVolumeClaim",
        "annotate it with `kix.run/holds-data: \\\"true\\\"`",
        "\"flux-system/shop.web\"",
    ] {
        assert_contains(&report, part);
    }
    assert!(!report.contains("`flux-system/shop.web`"), "{report}");
}

#[test]
fn a_new_address_in_a_mounted_file_needs_a_restart() {
    const PROXY: &str = "
    - {id: routes, template: {apiVersion: v1, kind: ConfigMap, data: {proxy.conf: 'proxy_pass ${db.out.url};'}}}
    - id: app
      template:
        apiVersion: apps/v1
        kind: Deployment
        spec:
          template:
            metadata: {annotations: {ANNOTATION}}
            spec:
              containers: [{name: web, image: 'web:1', volumeMounts: [{name: routes, mountPath: /etc/proxy}]}]
              volumes: [{name: routes, configMap: {name: '${self.routes.out.name}'}}]
  needs: {db: {}}
";

    let review = |annotation| {
        let repo = packages("");
        let database = DATABASE.split("    - id: webhook").next().unwrap();
        repo.write(
            "packages/db/package.yaml",
            PACKAGE.replace("NAME", "db") + database,
        );
        repo.write(
            "packages/web/package.yaml",
            PACKAGE.replace("NAME", "web") + &PROXY.replace("ANNOTATION", annotation),
        );

        repo.commit();
        repo.write(
            "cluster.yaml",
            CLUSTER.replace("db: {package: db}", "store: {package: db, aliases: [db]}"),
        );

        run(&repo, "review cluster.yaml --base HEAD --offline", true)
    };

    let report = review("");
    assert_contains(&report, "keeps calling the old address");
    assert_contains(&report, "`backend: ${backend.out.url}`");

    for remedy in ["db: '${db.out.url}'", "kix.run/restart-on-change: 'false'"] {
        assert!(!review(remedy).contains("FL-D024"), "{remedy}");
    }
}
