//! An error needs proof: each kind of unknown, with a twin in which the absence is proven.

use super::*;

/// Returns a cluster whose Kustomization `till` depends on one that is not defined.
fn dangling(others: &str) -> TempRepo {
    let repo = cluster(&core("Namespace", "shop"));
    repo.write("till/all.yaml", core("ConfigMap", "default/till"));
    let till = kustomization("till", "dependsOn: [{name: ledger}]");
    repo.write("cluster/more.yaml", till + others);
    repo
}

/// Returns a cluster whose Kustomization `till` reads variables from a Secret.
fn substituting(name: &str) -> TempRepo {
    let repo = cluster(&core("Namespace", "shop"));
    repo.write("till/all.yaml", core("ConfigMap", "default/till"));
    let from = format!("postBuild: {{substituteFrom: [{{kind: Secret, name: {name}}}]}}");
    repo.write("cluster/till.yaml", kustomization("till", &from));
    repo
}

/// Returns a cluster in which a pod reads a ConfigMap whose manifest no kustomization lists.
fn omitting(others: &str) -> TempRepo {
    let reader = reader("shop/web", "configMapRef", "prices");
    let repo = cluster(&(core("Namespace", "shop") + &reader + others));
    repo.write("shop/prices.yaml", core("ConfigMap", "shop/prices"));
    repo.write("shop/kustomization.yaml", "resources: [all.yaml]\n");
    repo
}

#[test]
fn an_unavailable_source_may_provide_what_is_in_its_target_namespace() {
    let targeting = |namespace: &str| {
        let fields = format!("prune: true, targetNamespace: {namespace}");
        remote("platform").replace("prune: true", &fields)
    };
    assert_finds(&dangling(""), &[], &["error FL-G001"]);
    assert_finds(&dangling(&targeting("shop")), &[], &["error FL-G001"]);
    assert_finds(
        &dangling(&targeting("flux-system")),
        &[],
        &["warning FL-G001"],
    );

    assert_finds(&dangling(&remote("platform")), &[], &["warning FL-G001"]);
    assert_finds(
        &dangling(&remote("platform")),
        &["--strict"],
        &["error FL-G001"],
    );
}

#[test]
fn an_unrelated_source_does_not_excuse_a_reference_between_flux_objects() {
    for fields in [
        "dependsOn: [{name: ledger}]",
        "sourceRef: {kind: OCIRepository, name: ledger}",
    ] {
        let repo = cluster(&kustomization("till", fields));
        repo.write("till/all.yaml", core("ConfigMap", "default/till"));
        repo.write("cluster/podinfo.yaml", remote("podinfo"));
        assert_finds(&repo, &["--only", "FL-G001"], &["error FL-G001"]);

        repo.write(
            "cluster/shop.yaml",
            kustomization("shop", "dependsOn: [{name: podinfo}]"),
        );
        assert_finds(&repo, &["--only", "FL-G001"], &["warning FL-G001"]);
    }
}

#[test]
fn an_unavailable_chart_needs_more_than_a_namespace_to_provide_a_flux_object() {
    let cache = release("flux-system/cache");
    assert_finds(&dangling(&cache), &[], &["error FL-G001"]);

    let naming = cache.replace("chartRef:", "values: {apps: [ledger]}, chartRef:");
    for related in [naming, release("flux-system/platform")] {
        assert_finds(&dangling(&related), &[], &["warning FL-G001"]);
    }
}

#[test]
fn a_source_that_waits_for_the_consumer_provides_nothing() {
    let late = remote("platform").replace("prune: true", "prune: true, dependsOn: [{name: till}]");
    assert_finds(&dangling(&late), &[], &["error FL-G001"]);
}

#[test]
fn a_typo_is_an_error_despite_doubt() {
    let repo = dangling(&(remote("platform") + &kustomization("ledgr", "")));
    repo.write("ledgr/all.yaml", core("ConfigMap", "default/ledger"));
    assert_finds(&repo, &[], &["error FL-G001"]);
}

#[test]
fn doubt_outranks_an_omitted_manifest_and_keeps_the_fingerprint() {
    let (proven, doubted) = (omitting(""), omitting(&release("shop/vendor")));
    assert_finds(&proven, &[], &["error FL-R001"]);
    assert_finds(&doubted, &[], &["warning FL-R001"]);
    assert_finds(
        &omitting(&release("default/vendor")),
        &[],
        &["error FL-R001"],
    );
    let fingerprint = |repo| {
        let report = run(repo, &["check", "--format", "gitlab", "--only", "FL-R001"]);
        let report: Value = serde_json::from_str(&report).unwrap();
        report[0]["fingerprint"].as_str().unwrap().to_owned()
    };
    assert_eq!(fingerprint(&proven), fingerprint(&doubted));
}

#[test]
fn doubt_does_not_open_the_gate() {
    let repo = cluster(&(core("Namespace", "shop") + &core("ConfigMap", "shop/theme")));
    repo.write("cluster/vendor.yaml", remote("platform"));
    repo.commit();
    repo.write("till/all.yaml", core("ConfigMap", "default/till"));
    repo.write(
        "cluster/till.yaml",
        kustomization("till", "dependsOn: [{name: ledger}]"),
    );
    repo.git(&["add", "."]);

    let review = run(&repo, &["review", "--base", "HEAD"]);
    assert!(review.contains("not proven"), "{review}");
    assert!(
        review.contains("missing unless this component creates it"),
        "{review}"
    );
}

#[test]
fn a_config_map_made_by_hand_is_a_warning_unless_the_need_is_new() {
    let before = core("Namespace", "shop") + &core("ConfigMap", "shop/theme");
    let repo = cluster(&before);
    repo.commit();
    repo.write(
        "shop/all.yaml",
        before + &reader("shop/web", "configMapRef", "zones"),
    );
    assert_finds(&repo, &[], &["warning FL-R001"]);
    assert_finds(&repo, &["--base", "HEAD"], &["error FL-R001"]);

    let generator = "configMapGenerator: [{name: regions, namespace: shop, literals: [a=b]}]";
    repo.write(
        "shop/kustomization.yaml",
        format!("resources: [all.yaml]\n{generator}\n"),
    );
    assert_finds(&repo, &[], &["error FL-R001"]);
}

#[test]
fn a_stand_in_for_tests_shows_a_secret_from_outside_git() {
    let repo = substituting("site");
    repo.write(".ci/other.yaml", core("Secret", "flux-system/registry"));
    assert_finds(&repo, &[], &["error FL-S002"]);
    repo.write(".ci/site.yaml", core("Secret", "flux-system/site"));
    assert_finds(&repo, &[], &[]);
}

#[test]
fn an_object_that_is_encrypted_with_its_name_may_be_the_missing_one() {
    let value = |text| format!("ENC[AES256_GCM,data:{text},iv:aXY=,tag:dGFn,type:str]");
    let document = format!(
        "apiVersion: {}\nkind: {}\nmetadata:\n  name: {}\nsops:\n  age: [{{recipient: age1a, enc: a}}]\n  \
         lastmodified: '2026-01-01T00:00:00Z'\n  mac: {}\n  version: 3.10.2\n",
        value("YQ=="),
        value("Yg=="),
        value("Yw=="),
        value("ZA==")
    );

    for (file, expected) in [
        ("oauth-client.yaml", &[][..]),
        ("misc.yaml", &["warning FL-S002"]),
    ] {
        let repo = substituting("proxy-oauth");
        repo.write(
            "cluster/keys.yaml",
            kustomization("keys", "decryption: {provider: sops}"),
        );
        repo.write(format!("keys/{file}"), &document);
        assert_finds(&repo, &[], expected);
    }
}

#[test]
fn the_values_of_an_unavailable_chart_define_a_class_but_do_not_by_using_it() {
    let class = object(
        "storage.k8s.io/v1",
        "StorageClass",
        "local",
        "provisioner: a.example.org",
    );

    let spec = "spec: {accessModes: [ReadWriteOnce], storageClassName: mirrored, resources: {requests: {storage: 1Gi}}}";
    let claim = object("v1", "PersistentVolumeClaim", "shop/data", spec);
    for (values, expected) in [
        ("{classes: [{name: mirrored}]}", &[][..]),
        (
            "{persistence: {storageClass: mirrored}}",
            &["warning FL-R030"],
        ),
    ] {
        let release =
            release("default/disks").replace("chartRef:", &format!("values: {values}, chartRef:"));
        let repo = cluster(&(core("Namespace", "shop") + &class + &claim + &release));
        assert_finds(&repo, &[], expected);
    }
}

#[test]
fn what_git_leaves_to_others_is_one_table_until_a_change_adds_to_it() {
    let uses = ["red", "green", "blue"].map(|it| reader(&format!("{it}/web"), "secretRef", it));
    let repo = cluster(&uses.concat());
    assert_finds(&repo, &[], &[]);
    let report = run(&repo, &["check"]);
    assert!(
        report.contains("`red`\n  Secret     `blue/blue`, `green/green`, `red/red`\n"),
        "{report}"
    );
    repo.commit();
    repo.write("shop/new.yaml", reader("red/mail", "secretRef", "login"));
    assert_finds(&repo, &["--base", "HEAD"], &["warning FL-R001"]);
}

#[test]
fn many_warnings_with_one_doubt_are_one_row() {
    let names = ["apples", "bread", "cheese", "dates"];
    let repo = cluster(&core("Namespace", "shop"));
    repo.write("cluster/vendor.yaml", remote("platform"));

    for name in names {
        repo.write(
            format!("{name}/all.yaml"),
            core("ConfigMap", &format!("default/{name}")),
        );
        let fields = format!("dependsOn: [{{name: {}}}]", name[..1].repeat(6));
        repo.write(format!("cluster/{name}.yaml"), kustomization(name, &fields));
    }

    repo.write(
        "shop/more.yaml",
        reader("shop/web", "secretRef", "login") + &core("ConfigMap", "team/a"),
    );

    let report = run(&repo, &["check"]);
    assert_eq!(report.matches("[FL-G001]").count(), 1, "{report}");
    assert!(
        report.contains("`flux-system/platform` may create it"),
        "{report}"
    );
}

#[test]
fn a_branch_on_an_unknown_variable_may_be_taken() {
    let with_condition = |condition: &str| {
        let ledger = kustomization("ledger", "").replace('\n', "\n    ");
        let spec = format!(
            "spec:\n  resourcesTemplate: |\n    << if {condition} >>\n    {ledger}<< end >>"
        );
        let repo = dangling(&kustomization(
            "sets",
            "postBuild: {substituteFrom: [{kind: ConfigMap, name: site}]}",
        ));
        repo.write("setup.sh", "kubectl create configmap site -n flux-system\n");

        repo.write(
            "sets/all.yaml",
            object(
                "fluxcd.controlplane.io/v1",
                "ResourceSet",
                "flux-system/optional",
                &spec,
            ),
        );
        repo.write("ledger/all.yaml", core("ConfigMap", "default/ledger"));

        findings(&repo, &[])
            .iter()
            .any(|it| it["rule"] == "FL-G001" && it["severity"] == "error")
    };
    assert!(!with_condition(r#"eq "${WITH_LEDGER}" "yes""#));
    assert!(with_condition(r#"eq "no" "yes""#));
}

#[test]
fn weak_evidence_excuses_only_what_already_runs() {
    let reads = "postBuild: {substituteFrom: [{kind: Secret, name: site}]}";
    let gke = "metadata: {annotations: {cloud.google.com/neg: a}, ";
    let monitored = core("ConfigMap", "gmp-system/rules");
    let changes = [
        (kustomization("till", reads), "FL-S002"),
        (monitored.clone(), "FL-G004"),
        (monitored.replace("metadata: {", gke), "FL-G004"),
    ];

    for (manifests, rule) in changes {
        let repo = cluster(&core("Namespace", "shop"));
        repo.write("till/all.yaml", core("ConfigMap", "default/till"));
        repo.write(".ci/site.yaml", core("Secret", "flux-system/site"));
        repo.commit();
        repo.write("shop/new.yaml", manifests);
        assert_finds(&repo, &[], &[]);
        assert_finds(&repo, BASE, &[&format!("error {rule}")]);
    }
}

#[test]
fn a_change_is_no_template() {
    let repo = TempRepo::from_files(&[
        ("clusters/main/shop.yaml", kustomization("shop", "")),
        ("shop/all.yaml", core("ConfigMap", "default/settings")),
    ]);
    repo.commit();
    repo.write("shop/new.yaml", core("ConfigMap", "default/DB_CONFIG"));
    assert!(!run(&repo, &["check"]).contains("error["));
    assert_eq!(verdict(&repo), "unsafe");
}

#[test]
fn only_a_suspended_webhook_for_kustomizations_may_define_variables() {
    for (resource, is_assumed) in [("kustomizations", true), ("pods", false)] {
        let hooks =
            format!("webhooks: [{{name: a.example.org, rules: [{{resources: [{resource}]}}]}}]");
        let repo = cluster(&core("ConfigMap", "default/'shop-${zone}'"));
        repo.write(
            "cluster/hooks.yaml",
            kustomization("hooks", "suspend: true"),
        );

        let kind = "MutatingWebhookConfiguration";
        repo.write(
            "hooks/all.yaml",
            object("admissionregistration.k8s.io/v1", kind, "hook", &hooks),
        );

        let report = run(&repo, &["check"]);
        assert_eq!(report.contains("error["), !is_assumed, "{report}");
    }
}

#[test]
fn a_suspended_custom_resource_explains_the_workload_named_after_it() {
    let check = "healthChecks: [{apiVersion: apps/v1, kind: Deployment, name: probe-north, namespace: default}]";
    for (name, expected) in [("north", &[][..]), ("east", &["error FL-G001"])] {
        let repo =
            cluster(&(reader("default/web", "secretRef", "a") + &core("Secret", "default/a")));
        repo.write("cluster/shop.yaml", kustomization("shop", check));
        repo.write(
            "cluster/probes.yaml",
            kustomization("probes", "suspend: true"),
        );
        repo.write(
            "probes/all.yaml",
            object("a.example.org/v1", "Probe", &format!("default/{name}"), ""),
        );
        assert_finds(&repo, &[], expected);
    }
}

#[test]
fn a_source_that_the_bootstrap_applies_may_provide_the_variables_of_the_root() {
    let from = "  postBuild: {substituteFrom: [{kind: ConfigMap, name: site}]}\n  prune:";
    let root = ROOT.replacen("  prune:", from, 1);
    let repo = cluster(&core("Namespace", "shop"));
    repo.write(
        "cluster/flux-system/gotk-sync.yaml",
        root.clone() + &remote("platform"),
    );
    assert_finds(&repo, &[], &["warning FL-S002"]);
    repo.write("cluster/flux-system/gotk-sync.yaml", root);
    repo.write("cluster/vendor.yaml", remote("platform"));
    assert_finds(&repo, &[], &["error FL-S002"]);
}

#[test]
fn a_script_that_applies_a_sealed_secret_provides_the_secret() {
    for (name, expected) in [("site", &[][..]), ("registry", &["error FL-S002"])] {
        let repo = substituting("site");
        repo.write("up.sh", "kubectl apply -f keys/sealed.yaml\n");
        let path = format!("flux-system/{name}");
        repo.write(
            "keys/sealed.yaml",
            object("bitnami.com/v1alpha1", "SealedSecret", &path, ""),
        );
        assert_finds(&repo, &[], expected);
    }
}

#[test]
fn a_secret_from_vault_is_copied_as_its_annotations_say() {
    let prefix = "reflector.v1.k8s.emberstack.com/reflection";
    for (target, is_copied) in [("shop", true), ("kube-public", false)] {
        let annotations = format!(
            "{prefix}-allowed: 'true', {prefix}-auto-enabled: 'true', {prefix}-auto-namespaces: {target}"
        );
        let spec =
            format!("spec: {{destination: {{name: login, annotations: {{{annotations}}}}}}}");
        let secret = object(
            "secrets.hashicorp.com/v1beta1",
            "VaultStaticSecret",
            "default/vault",
            &spec,
        );
        let repo = cluster(
            &(core("Namespace", "shop") + &secret + &reader("shop/web", "secretRef", "login")),
        );
        let is_missing = findings(&repo, &[])
            .iter()
            .any(|it| it["rule"] == "FL-R001");
        assert_eq!(is_missing, !is_copied);
    }
}

#[test]
fn a_sops_secret_needs_no_decryption_by_flux() {
    let sops = "sops: {mac: 'ENC[AES256_GCM,data:YQ==,iv:aXY=,tag:dGFn,type:str]'}";
    for (kind, is_reported) in [("SopsSecret", false), ("Widget", true)] {
        let repo = cluster(&object(
            "isindir.github.com/v1alpha3",
            kind,
            "default/login",
            sops,
        ));
        let rules = findings(&repo, &[]);
        assert_eq!(
            rules.iter().any(|it| it["rule"] == "FL-G012"),
            is_reported,
            "{rules:#?}"
        );
    }
}

#[test]
fn a_manifest_may_add_fields_to_the_object_of_a_chart() {
    let spec = "spec: {interval: 1m, chart: {spec: {chart: ./chart, \
                sourceRef: {kind: GitRepository, name: flux-system, namespace: flux-system}}}}";
    let release = object(
        "helm.toolkit.fluxcd.io/v2",
        "HelmRelease",
        "default/proxy",
        spec,
    );

    let settings = |data| {
        object(
            "v1",
            "ConfigMap",
            "default/proxy",
            &format!("data: {{{data}}}"),
        )
    };

    for (data, expected) in [("gzip: a", "warning FL-G003"), ("mode: b", "error FL-G003")] {
        let repo = cluster(&(settings(data) + &release));
        repo.write(
            "chart/Chart.yaml",
            "apiVersion: v2\nname: proxy\nversion: 1.0.0\n",
        );
        repo.write("chart/templates/all.yaml", settings("mode: a"));
        assert_finds(&repo, &[], &[expected]);
    }
}

#[test]
fn an_unapplied_generator_does_not_meet_a_new_need() {
    let repo = substituting("site");
    let reader = repo.read("cluster/till.yaml");
    repo.write("cluster/till.yaml", kustomization("till", ""));
    repo.write(
        "keys/sealed.yaml",
        object(
            "bitnami.com/v1alpha1",
            "SealedSecret",
            "flux-system/site",
            "",
        ),
    );

    repo.commit();
    repo.write("cluster/till.yaml", reader);
    assert_finds(&repo, &[], &[]);
    assert_finds(&repo, BASE, &["error FL-S002"]);
}

#[test]
fn a_new_need_beside_an_unavailable_chart_never_passes_a_review() {
    for (account, severity, answer) in [
        ("checkout", "error", "unsafe"),
        ("cache-master", "warning", "not-proven"),
    ] {
        let repo = cluster(&(core("Namespace", "shop") + &release("shop/cache")));
        repo.write("shop/login.yaml", core("Secret", "shop/login"));
        repo.commit();

        let pod = format!("serviceAccountName: {account}, containers:");
        let web = reader("shop/web", "secretRef", "login").replace("containers:", &pod);
        repo.write("shop/web.yaml", web);
        assert_finds(&repo, BASE, &[&format!("{severity} FL-R002")]);
        assert_eq!(verdict(&repo), answer, "{account}");
    }
}
