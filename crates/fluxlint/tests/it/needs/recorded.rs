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
        (release("flux-system/cache"), &[][..]),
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
