//! Keys of Secrets and ConfigMaps that Git does not define, and copies of those that it does.

use super::*;

const SCRIPT: &str = "kubectl -n flux-system create secret generic site\n";

/// The rules for a key that a pod, a Kustomization and a release read.
pub(super) const RULES: [&str; 3] = ["FL-R001", "FL-S001", "FL-R015"];

/// Writes a reader of one key of the Secret `flux-system/site`, of the kind that `rule` checks.
pub(super) fn read_key(repo: &TempRepo, rule: &str, key: &str) {
    let manifests = match rule {
        "FL-R001" => reader("flux-system/web", "a", "b").replace(
            "envFrom: [{a: {name: b}}]",
            &format!("env: [{{name: A, valueFrom: {{secretKeyRef: {{name: site, key: {key}}}}}}}]"),
        ),
        "FL-S001" => {
            let data = format!("data: {{a: 'x${{{key}}}'}}");
            repo.write(
                "till/all.yaml",
                object("v1", "ConfigMap", "default/till", &data),
            );
            kustomization(
                "till",
                "postBuild: {substituteFrom: [{kind: Secret, name: site}]}",
            )
        }
        _ => {
            repo.write(
                "chart/Chart.yaml",
                "apiVersion: v2\nname: web\nversion: 1.0.0\n",
            );
            repo.write(
                "chart/templates/all.yaml",
                object(
                    "v1",
                    "ConfigMap",
                    "default/web",
                    "data: {a: 'x{{ .Values.a }}'}",
                ),
            );
            let spec = format!(
                "spec: {{interval: 1m, chart: {{spec: {{chart: ./chart, \
                 sourceRef: {{kind: GitRepository, name: flux-system}}}}}}, \
                 valuesFrom: [{{kind: Secret, name: site, valuesKey: {key}, targetPath: a}}]}}"
            );
            object(
                "helm.toolkit.fluxcd.io/v2",
                "HelmRelease",
                "flux-system/web",
                &spec,
            )
        }
    };
    repo.write("shop/reader.yaml", manifests);
}

fn reading_from_script(rule: &str) -> TempRepo {
    let repo = cluster(&core("Namespace", "shop"));
    repo.write("up.sh", SCRIPT);
    read_key(&repo, rule, "password");
    repo.commit();
    repo
}

#[test]
fn a_new_key_of_an_outside_object_is_a_new_need() {
    for rule in RULES {
        let repo = reading_from_script(rule);
        read_key(&repo, rule, "token");
        assert_finds(&repo, &[], &[]);
        assert_finds(&repo, BASE, &[&format!("warning {rule}")]);
        assert_ne!(verdict(&repo), "safe", "{rule}");
    }
}

#[test]
fn a_key_that_the_base_reads_or_that_has_a_default_is_not_new() {
    let repo = reading_from_script("FL-R001");
    for key in ["password", "token:=none"] {
        read_key(&repo, "FL-S001", key);
        assert_finds(&repo, BASE, &[]);
    }
}

#[test]
fn a_declaration_without_keys_excuses_all_but_a_typo() {
    let repo = reading_from_script("FL-R001");
    repo.write(
        ".fluxlint.yaml",
        "externals: {secrets: [{namespace: flux-system, name: site}]}",
    );
    repo.commit();
    read_key(&repo, "FL-R001", "token");
    assert_finds(&repo, BASE, &[]);

    read_key(&repo, "FL-R001", "pasword");
    let found = Value::from(findings(&repo, BASE)).to_string();
    assert!(found.contains("did you mean `password`?"), "{found}");
}

#[test]
fn declared_keys_add_to_a_manifest_but_do_not_hide_a_removal() {
    let site = |data: &str| {
        object(
            "v1",
            "Secret",
            "flux-system/site",
            &format!("stringData: {{{data}}}"),
        )
    };
    let config = "externals: {substitutions: [{kind: Secret, name: site, variables: [region]}]}";

    for rule in RULES {
        let repo = cluster(&site("stage: a"));
        repo.write(".fluxlint.yaml", config);
        for (key, count) in [("token", 1), ("stage", 0), ("region", 0)] {
            read_key(&repo, rule, key);
            assert_eq!(findings(&repo, &[]).len(), count, "{rule} {key}");
        }

        repo.write("shop/all.yaml", site("stage: a, region: b"));
        repo.commit();
        repo.write("shop/all.yaml", site("stage: a"));
        assert_finds(&repo, BASE, &[&format!("warning {rule}")]);
    }
}

#[test]
fn kyverno_copies_what_its_clone_list_selects() {
    let spec = "spec: {rules: [{name: a, match: {any: [{resources: {kinds: [Namespace]}}]}, \
        generate: {namespace: '{{ request.object.metadata.name }}', cloneList: \
        {kinds: [v1/Secret], namespace: default, selector: {matchLabels: {share: all}}}}}]}";
    let original = core("Secret", "default/login").replace("{name", "{labels: {share: all}, name");

    for (old, new, expected) in [
        ("", "", &[][..]),
        ("{{ request.object.metadata.name }}", "shop", &[]),
        (
            "{{ request.object.metadata.name }}",
            "mail",
            &["error FL-R001"],
        ),
        ("share: all", "share: none", &["error FL-R001"]),
        ("v1/Secret", "v1/ConfigMap", &["error FL-R001"]),
    ] {
        let policy = object(
            "kyverno.io/v1",
            "ClusterPolicy",
            "share",
            &spec.replace(old, new),
        );
        let repo = cluster(&(core("Namespace", "shop") + &original + &policy));
        repo.write("shop/web.yaml", reader("shop/web", "secretRef", "login"));
        repo.write(".fluxlint.yaml", "externals: {crdGroups: [kyverno.io]}");
        assert_finds(&repo, &[], expected);
    }
}

#[test]
fn a_copy_by_kyverno_has_the_variables_of_its_original() {
    let list = "synchronize: true, cloneList: {kinds: [v1/KIND], namespace: default}";
    let single = "synchronize: true, apiVersion: v1, kind: KIND, name: site, clone: {namespace: default, name: site}";
    let once = list.replace("true", "false");

    for (kind, field) in [("ConfigMap", "data"), ("Secret", "stringData")] {
        for (generate, expected) in [
            (list, &["warning FL-S001"][..]),
            (single, &["warning FL-S001"]),
            (once.as_str(), &[]),
        ] {
            let spec = "spec: {rules: [{name: a, match: {any: [{resources: {kinds: [Namespace]}}]}, \
                generate: {namespace: '{{ request.object.metadata.name }}', REST}}]}";
            let spec = spec.replace("REST", generate).replace("KIND", kind);
            let policy = object("kyverno.io/v1", "ClusterPolicy", "share", &spec);
            let original = object(
                "v1",
                kind,
                "default/site",
                &format!("{field}: {{region: west}}"),
            );
            let repo = cluster(&(core("Namespace", "shop") + &original + &policy));
            repo.write(".fluxlint.yaml", "externals: {crdGroups: [kyverno.io]}");

            for (key, expected) in [("region", &[][..]), ("zone", expected)] {
                read_key(&repo, "FL-S001", key);
                repo.write(
                    "shop/reader.yaml",
                    repo.read("shop/reader.yaml").replace("Secret", kind),
                );
                assert_finds(&repo, &[], expected);
            }
        }
    }
}
