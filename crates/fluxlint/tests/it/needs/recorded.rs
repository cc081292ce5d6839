//! Needs within and outside the scope of a cluster's record.

use super::keys::{RULES, read_key};
use super::*;

fn record(repo: &TempRepo, content: &str) {
    let text = format!("version: 1\nentrypoint: cluster\n{content}\ncrds: 0\n");
    repo.write(".fluxlint/externals/cluster.lock", text);
}

/// Records `objects` as the only outside Secrets of `flux-system`.
fn record_secrets(repo: &TempRepo, objects: &str) {
    record(
        repo,
        &format!("kinds: {{Secret: {{listed: [flux-system], objects: {{{objects}}}}}}}"),
    );
}

/// Records `flux-system/site` as derived from the object `flux-system/vault`.
fn record_derived(repo: &TempRepo, kind: &str, fingerprint: &str) {
    let producer = format!(
        "{{kind: {kind}, namespace: flux-system, name: vault, fingerprint: '{fingerprint}'}}"
    );
    record_secrets(
        repo,
        &format!("flux-system/site: {{keys: [password], producer: {producer}}}"),
    );
}

const SITE: &str = "flux-system/site: {keys: [password]}";

#[track_caller]
fn assert_suggests(repo: &TempRepo, rule: &str, name: &str) {
    assert_finds(repo, &[], &[&format!("error {rule}")]);
    let found = &findings(repo, &[])[0];
    let help = found["help"].as_str().unwrap();
    assert!(
        help.contains("did you mean") && help.contains(name),
        "{found}"
    );
    assert!(
        found.to_string().contains("run `fluxlint externals`"),
        "{found}"
    );
}

#[test]
fn a_recorded_object_has_exactly_its_keys_and_the_declared_ones() {
    for rule in RULES {
        let repo = cluster(&core("Namespace", "shop"));
        repo.write(".fluxlint.yaml", "fluxVersion: '2.9'");
        record_secrets(&repo, SITE);
        repo.commit();
        read_key(&repo, rule, "password");
        assert_finds(&repo, BASE, &[]);
        read_key(&repo, rule, "pasword");
        assert_suggests(&repo, rule, "password");

        repo.write(
            ".fluxlint.yaml",
            "externals: {secrets: [{namespace: flux-system, name: site, keys: [token]}]}",
        );
        for key in ["password", "token"] {
            read_key(&repo, rule, key);
            assert_finds(&repo, &[], &[]);
        }
    }
}

#[test]
fn a_typo_of_a_recorded_name_is_an_error() {
    let claim = "spec: {accessModes: [ReadWriteOnce], storageClassName: Name, resources: {requests: {storage: 1Gi}}}";
    for (rule, name, manifest, content) in [
        (
            "FL-R001",
            "database",
            reader("default/web", "secretRef", "Name"),
            "kinds: {Secret: {listed: [default], objects: {default/database: {keys: []}}}}",
        ),
        (
            "FL-G004",
            "billing",
            core("ConfigMap", "Name/a"),
            "kinds: {Namespace: {listed: [''], objects: {billing: {}}}}",
        ),
        (
            "FL-G005",
            "Widget",
            object("a.io/v1", "Name", "default/a", ""),
            "apis: {a.io/v1: [Widget]}\nallApis: true",
        ),
        (
            "FL-R030",
            "mirrored",
            object("v1", "PersistentVolumeClaim", "default/a", claim),
            "kinds: {StorageClass.storage.k8s.io: {listed: [''], objects: {mirrored: {}}}}",
        ),
    ] {
        let naming = |name: &str| manifest.replace(": Name", &format!(": {name}"));
        let repo = cluster(&naming(name));
        record(&repo, content);
        assert_finds(&repo, &[], &[]);
        repo.write("shop/all.yaml", naming(&[&name[..3], &name[4..]].concat()));
        assert_suggests(&repo, rule, name);
        repo.write("shop/all.yaml", naming("other"));
        assert_finds(&repo, &["--only", rule], &[&format!("error {rule}")]);
    }
}

#[test]
fn the_record_replaces_guesses_only_within_its_scope() {
    for (namespace, expected) in [("flux-system", &["error FL-R001"][..]), ("default", &[])] {
        let repo = cluster(&reader(&format!("{namespace}/web"), "secretRef", "login"));
        repo.write(
            "up.sh",
            format!("kubectl -n {namespace} create secret generic login\n"),
        );
        record_secrets(&repo, SITE);
        assert_finds(&repo, &[], expected);
    }
}

#[test]
fn git_may_provide_what_the_record_lacks() {
    for (provider, expected) in [
        (release("flux-system/login-server"), &[][..]),
        (release("flux-system/cache"), &["warning FL-R001"]),
        (remote("platform"), &["warning FL-R001"]),
        (
            object("a.io/v1", "Database", "flux-system/login", ""),
            &["warning FL-R001"],
        ),
        (release("default/cache"), &["error FL-R001"]),
    ] {
        let repo = cluster(&reader("flux-system/web", "secretRef", "login"));
        repo.write("cluster/provider.yaml", provider);
        record_secrets(&repo, SITE);
        assert_finds(&repo, &["--only", "FL-R001"], expected);
    }
}

#[test]
fn any_unavailable_chart_may_have_applied_a_crd() {
    let repo = cluster(&object("a.io/v1", "Widget", "default/a", ""));
    repo.write("cluster/tools.yaml", release("default/tools"));
    record(&repo, "allApis: true");
    assert_finds(&repo, &[], &["warning FL-G005"]);

    let crd = serde_json::json!({
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "widgets.a.io"},
        "spec": {
            "group": "a.io",
            "names": {"kind": "Widget", "plural": "widgets"},
            "scope": "Namespaced",
            "versions": [{"name": "v1", "served": true, "storage": true}],
        },
    });
    let path = ".fluxlint/externals/cluster.lock";
    let with_schema = format!("crds: 1\n--- # CRD of Widget.a.io\n{crd}");
    repo.write(path, repo.read(path).replace("crds: 0", &with_schema));
    assert_finds(&repo, &[], &[]);

    repo.write("cluster/tools.yaml", "");
    assert_finds(&repo, &[], &["error FL-G005"]);
}

#[test]
fn a_further_user_of_an_absent_object_is_new() {
    let repo = cluster(&reader("flux-system/web", "secretRef", "login"));
    record_secrets(&repo, SITE);
    repo.commit();
    repo.write("shop/more.yaml", core("ConfigMap", "default/other"));
    assert_finds(&repo, BASE, &["error FL-R001 existing"]);

    repo.write(
        "shop/more.yaml",
        reader("flux-system/mail", "secretRef", "login"),
    );
    assert_eq!(verdict(&repo), "unsafe");
}

#[test]
fn a_producer_that_stops_naming_a_recorded_object_is_reported() {
    let producer = object(
        "a.io/v1",
        "Database",
        "flux-system/vault",
        "spec: {output: site}",
    );
    let repo = cluster(&producer);
    read_key(&repo, "FL-R001", "password");
    record_derived(&repo, "Database", "0");
    repo.commit();

    repo.write("shop/all.yaml", producer.replace("site", "other"));
    assert_finds(
        &repo,
        &["--base", "HEAD", "--only", "FL-R001"],
        &["warning FL-R001"],
    );
}

#[test]
fn derived_keys_hold_while_their_producer_is_unchanged() {
    let spec = "spec: {target: {name: site}, dataFrom: [{extract: {key: one}}]}";
    for (api, kind, fingerprint) in [
        (
            "external-secrets.io/v1",
            "ExternalSecret",
            "10bb6f0514fa0469",
        ),
        ("a.io/v1", "Database", "32814dd3dbf2c6ba"),
    ] {
        for rule in RULES {
            let producer = object(api, kind, "flux-system/vault", spec);
            let repo = cluster(&producer);
            record_derived(&repo, kind, fingerprint);
            read_key(&repo, rule, "token");
            assert_eq!(findings(&repo, &["--only", rule]).len(), 1, "{kind} {rule}");

            repo.write("shop/all.yaml", producer.replace("key: one", "key: two"));
            assert_finds(&repo, &["--only", rule], &[]);
        }
    }
}

#[test]
fn a_recorded_object_does_not_excuse_deleting_its_producer() {
    let uses = reader("flux-system/web", "secretRef", "site");
    for (api, kind, name, spec) in [
        ("v1", "Secret", "site", ""),
        (
            "external-secrets.io/v1",
            "ExternalSecret",
            "vault",
            "spec: {target: {name: site}}",
        ),
        ("a.io/v1", "Database", "vault", ""),
    ] {
        let repo = cluster(&(object(api, kind, &format!("flux-system/{name}"), spec) + &uses));
        if kind == "Secret" {
            record_secrets(&repo, SITE);
        } else {
            record_derived(&repo, kind, "0");
        }
        repo.commit();

        repo.write("shop/all.yaml", &uses);
        assert_finds(&repo, BASE, &["error FL-R001"]);
        let found = findings(&repo, BASE)[0].to_string();
        assert!(found.contains("this change deletes it"), "{found}");
    }
}

#[track_caller]
fn assert_prints(repo: &TempRepo, phrase: &str, is_expected: bool) {
    let text = run(repo, &["check"]);
    let unwrapped = Vec::from_iter(text.split_whitespace()).join(" ");
    assert_eq!(unwrapped.contains(phrase), is_expected, "{phrase}: {text}");
}

#[test]
fn an_unrelated_chart_does_not_hide_absent_variables() {
    let repo = cluster(&core("Namespace", "shop"));
    let fields = "postBuild: {substituteFrom: [{kind: Secret, name: site-secrets}]}";
    repo.write("cluster/shop.yaml", kustomization("shop", fields));
    repo.write("cluster/tool.yaml", release("flux-system/sealed-secrets"));
    assert_finds(&repo, &[], &[]);

    record_secrets(&repo, "");
    assert_finds(&repo, &[], &["warning FL-S002"]);
    assert_prints(&repo, "running cluster: 1 possible defect", true);
}

#[test]
fn the_secret_of_the_root_source_is_in_the_record_or_in_git() {
    for field in ["secretRef", "proxySecretRef"] {
        let repo = cluster(&core("Namespace", "shop"));
        repo.write(
            "cluster/flux-system/gotk-sync.yaml",
            format!("{ROOT}  {field}: {{name: login}}\n"),
        );
        assert_finds(&repo, &[], &[]);
        record_secrets(
            &repo,
            "flux-system/login: {keys: [address, password, username]}",
        );
        assert_finds(&repo, &[], &[]);
        record_secrets(&repo, SITE);
        assert_finds(&repo, &[], &["error FL-R014"]);

        let data = "stringData: {address: 'http://proxy.example.org', username: a, password: b}";
        repo.write(
            "shop/all.yaml",
            object("v1", "Secret", "flux-system/login", data),
        );
        assert_finds(&repo, &["--only", "FL-R014", "--only", "FL-G002"], &[]);
    }
}

#[test]
fn a_declaration_that_the_record_contradicts_is_named() {
    let line = "assumed: Secret `flux-system/site` exists (declared under `externals`, but absent";
    for externals in [
        "secrets: [{namespace: flux-system, name: site}]",
        "objects: [{kind: Secret, namespace: '*', name: 's*'}]",
    ] {
        let repo = cluster(&reader("flux-system/web", "secretRef", "site"));
        repo.write(".fluxlint.yaml", format!("externals: {{{externals}}}"));
        assert_prints(&repo, line, false);
        record_secrets(&repo, SITE);
        assert_prints(&repo, line, false);

        record_secrets(&repo, "");
        assert_prints(&repo, line, true);
        assert_finds(&repo, &[], &[]);

        repo.write("shop/site.yaml", core("Secret", "flux-system/site"));
        assert_prints(&repo, line, false);
    }
}

#[test]
fn a_well_known_class_needs_its_product() {
    let claim = "spec: {accessModes: [ReadWriteOnce], storageClassName: longhorn, resources: {requests: {storage: 1Gi}}}";
    let workload = |path: &str, class: &str| {
        reader(path, "configMapRef", "kube-root-ca.crt").replace(
            "containers:",
            &format!("priorityClassName: {class}, containers:"),
        )
    };
    for (manifest, installer) in [
        (
            object("v1", "PersistentVolumeClaim", "default/a", claim),
            "default/longhorn-manager",
        ),
        (
            workload("default/a", "kubevirt-cluster-critical"),
            "default/kubevirt",
        ),
    ] {
        let (repo, only) = (cluster(&manifest), &["--only", "FL-R030"]);
        assert_finds(&repo, only, &[]);
        record(
            &repo,
            "kinds: {StorageClass.storage.k8s.io: {listed: [''], objects: {}}, \
             PriorityClass.scheduling.k8s.io: {listed: [''], objects: {}}}",
        );
        assert_finds(&repo, only, &["error FL-R030"]);

        repo.write(
            "cluster/product.yaml",
            workload(installer, "system-node-critical"),
        );
        assert_finds(&repo, only, &["warning FL-R030"]);
    }
}

#[test]
fn a_warning_that_the_record_supports_is_a_possible_defect() {
    let pulling = reader("flux-system/web", "secretRef", "site").replace(
        "containers:",
        "imagePullSecrets: [{name: registry}], containers:",
    );
    let repo = cluster(&pulling);
    repo.write(".fluxlint.yaml", "fluxVersion: '2.8'");
    read_key(&repo, "FL-S001", "token");
    assert_prints(&repo, "possible defect", false);

    record_secrets(&repo, SITE);
    assert_prints(&repo, "running cluster: 2 possible defects", true);
}

#[test]
fn the_table_says_what_an_existing_record_does_not_cover() {
    let repo = cluster(&reader("default/web", "secretRef", "login"));
    assert_prints(&repo, "asks the cluster", true);

    record_secrets(&repo, SITE);
    assert_prints(&repo, "asks the cluster", false);
    assert_prints(&repo, "record does not cover these", true);
}

#[test]
fn a_key_that_is_added_to_a_secret_in_git_can_be_declared() {
    let repo = cluster(&object(
        "v1",
        "Secret",
        "flux-system/site",
        "stringData: {user: a}",
    ));
    read_key(&repo, "FL-R001", "password");
    record_secrets(&repo, "");
    assert_prints(&repo, "If the key is added outside Git", true);

    repo.write(
        ".fluxlint.yaml",
        "externals: {secrets: [{namespace: flux-system, name: site, keys: [password]}]}",
    );
    assert_finds(&repo, &["--only", "FL-R001"], &[]);
}
