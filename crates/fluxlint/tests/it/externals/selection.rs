//! What a record has, and when it is replaced.

use config::internal::record::Lookup;

use super::*;

#[test]
fn records_names_keys_schemas_and_roots() {
    let repo = repository();
    import(&repo, &list(&objects()), &[], 0);
    let (record, text) = (record(&repo), repo.read(RECORD));

    assert_eq!(names(&record, "Secret"), ["shop/db"]);
    assert_eq!(
        names(&record, "ConfigMap"),
        ["flux-system/settings", "shop/unread"]
    );
    assert_eq!(record.lookup("", "Secret", "shop", "bd"), Lookup::Absent);
    assert_eq!(
        record.lookup("", "Secret", "blue", "token"),
        Lookup::Unknown
    );
    assert_eq!(record.roots.len(), 1);
    assert_eq!(record.serves("example.org/v1", "Widget"), Some(true));

    assert_has(&text, r#"shop/db: {keys: ["1.10", "null", password]}"#);
    assert_has(&text, "platforms: [linux/arm64]");
    assert_has(&text, "variables: [REGION]");
    assert_has(&text, r#""description":{"type":"string"}"#);
    assert!(
        !text.contains("Some prose") && !text.contains("north"),
        "{text}"
    );
}

#[test]
fn one_run_follows_a_root_and_its_values() {
    let (repo, export) = (repository(), list(&objects()));
    import(&repo, &export, &["--values"], 0);
    assert_eq!(names(&record(&repo), "Secret"), ["blue/token", "shop/db"]);
    assert_has(&repo.read(RECORD), "REGION: north");
    import(&repo, &export, &["--values", "--check"], 0);

    // The old record must not widen the scope of the new one.
    import(&repo, &export.replace("TEAM", "CREW"), &["--values"], 0);
    assert_eq!(names(&record(&repo), "Secret"), ["shop/db"]);
}

#[test]
fn patches_that_may_set_a_secret_are_never_recorded() {
    for patch in [
        "{patch: '{kind: Secret, metadata: {name: a}, stringData: {a: PLANTED}}'}",
        "{target: {kind: '.*'}, patch: '[{op: add, path: /data/a, value: ENCODED}]'}",
        "{target: {name: a}, patch: '[{op: add, path: /data/a, value: ENCODED}]'}",
    ] {
        let (repo, mut objects) = (repository(), objects());
        let extra = objects
            .iter_mut()
            .find(|it| it["metadata"]["name"] == "extra");
        extra.unwrap()["spec"]["patches"] = json!([value(patch)]);
        import(&repo, &list(&objects), &["--values"], 0);
        assert_has(&repo.read(RECORD), "omitted: [patches]");
    }
}

#[test]
fn the_inventory_decides_what_flux_applies() {
    let (repo, mut objects) = (repository(), objects());
    objects[0]["status"] = value("inventory: {entries: [{id: shop_applied__Secret, v: v1}]}");
    for (name, applier) in [
        ("applied", "flux-system"),
        ("kept", "flux-system"),
        ("orphan", "gone"),
    ] {
        let labels = json!({
            "kustomize.toolkit.fluxcd.io/name": applier,
            "kustomize.toolkit.fluxcd.io/namespace": "flux-system",
        });
        let metadata = json!({"name": name, "namespace": "shop", "labels": labels});
        objects.push(json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata}));
    }

    import(&repo, &list(&objects), &[], 0);
    assert_eq!(
        names(&record(&repo), "Secret"),
        ["shop/db", "shop/kept", "shop/orphan"]
    );
}

#[test]
fn a_derived_object_follows_the_spec_of_its_producer() {
    let (repo, mut objects) = (repository(), objects());
    objects.push(value(
        "{apiVersion: v1, kind: Secret, data: {uri: ENCODED}, metadata: {name: cart, namespace: shop, \
         ownerReferences: [{apiVersion: example.org/v1, kind: Widget, name: cart}]}}",
    ));
    let export = list(&objects);
    import(&repo, &export, &[], 0);
    assert_has(
        &repo.read(RECORD),
        "producer: {kind: Widget, namespace: shop, name: cart,",
    );

    repo.write(
        "cluster/shop.yaml",
        SHOP.replace("name: cart", "name: cart, labels: {a: b}"),
    );
    import(&repo, &export, &["--check"], 0);
    repo.write("cluster/shop.yaml", SHOP.replace("size: 1", "size: 2"));
    import(&repo, &export, &["--check"], 1);
}

#[test]
fn check_shows_the_difference_and_writes_nothing() {
    let (repo, export) = (repository(), list(&objects()));
    import(&repo, &export, &["--check"], 1);
    assert!(!repo.join(".fluxlint").exists());

    import(&repo, &export, &[], 0);
    let checked_out = repo.read(RECORD).replace('\n', "\r\n");
    repo.write(RECORD, &checked_out);
    import(&repo, &export, &["--check"], 0);

    let renamed = export.replace("\"db\"", "\"database\"");
    assert_has(
        &import(&repo, &renamed, &["--check"], 1),
        "+      shop/database:",
    );
    assert_eq!(repo.read(RECORD), checked_out);
}

#[test]
fn a_damaged_record_is_refused_and_can_be_written_again() {
    let (repo, export) = (repository(), list(&objects()));
    import(&repo, &export, &[], 0);
    let text = repo.read(RECORD);

    for (end, _) in text.trim_end().match_indices('\n') {
        assert!(Record::parse(RECORD, &text[..end], &yaml::SourceMap::new()).is_err());
    }
    for (damaged, remedy) in [
        (
            text.replace("kinds:", "<<<<<<< HEAD\nkinds:"),
            "fluxlint externals",
        ),
        (text.replace("version: 1", "version: 2"), "upgrade fluxlint"),
    ] {
        repo.write(RECORD, damaged);
        assert_has(&run(&repo, &["check"], "", 2), remedy);
        import(&repo, &export, &[], 0);
        assert_eq!(repo.read(RECORD), text);
    }
}

#[test]
fn the_cluster_selects_its_entrypoint_and_another_cluster_is_refused() {
    let (repo, export) = (repository(), list(&objects()));
    repo.write("staging/root.yaml", ROOT.replace("./cluster", "./staging"));
    let over_ssh = export.replace(
        "https://git.example.org/fleet.git",
        "ssh://git@forge:2222/Fleet",
    );
    assert_has(&import(&repo, &over_ssh, &[], 0), RECORD);
    let text = repo.read(RECORD);

    assert_has(
        &import(&repo, &export, &["staging"], 2),
        "does not sync `./staging`",
    );
    let foreign = export.replace("fleet.git", "foreign.git");
    assert_has(
        &import(&repo, &foreign, &[], 2),
        "of https://git.example.org/foreign.git",
    );
    assert_has(&import(&repo, &list(&[]), &[], 2), "name one");
    assert_eq!(repo.read(RECORD), text);
}

#[test]
fn flux_does_not_apply_a_record_below_its_path() {
    let repo = tree(&[
        ("root.yaml", &ROOT.replace("./cluster", "./")),
        ("shop.yaml", SHOP),
    ]);
    let mut objects = objects();
    objects.retain(|it| it["metadata"]["name"] != "extra");

    let before = run(&repo, &["render"], "", 0);
    import(&repo, &list(&objects).replace("./cluster", "./"), &[], 0);
    assert_has(
        &repo.read(".fluxlint/externals/_root.lock"),
        "widgets.example.org",
    );
    assert_eq!(run(&repo, &["render"], "", 0), before);
}

#[test]
fn a_source_has_its_url_only_if_it_is_used_and_never_with_credentials() {
    let (repo, export) = (repository(), list(&objects()));
    import(&repo, &export.replace("other.git", PLANTED), &[], 0);
    assert_has(&repo.read(RECORD), "flux-system/other: {}");

    let user = ROOT.split("---").next().unwrap();
    repo.write(
        "cluster/other.yaml",
        user.replace("name: flux-system", "name: other")
            .replace("./cluster", "./deploy"),
    );
    import(&repo, &export, &[], 0);
    assert_has(
        &repo.read(RECORD),
        "url: https://git.example.org/other.git\n",
    );

    for (plain, awkward) in [("@git.", "#1@git."), ("@git.", "/1@git."), ("?x=", "?x=a@")] {
        import(&repo, &export.replace(plain, awkward), &[], 0);
    }
}

#[test]
fn a_value_that_a_build_puts_into_a_secret_is_withheld() {
    let repo = repository();
    repo.write(
        "extra/secret.yaml",
        "{apiVersion: v1, kind: Secret, metadata: {name: a, namespace: shop}, stringData: {a: 'x=${REGION}'}}",
    );
    import(
        &repo,
        &list(&objects()).replace("north", PLANTED),
        &["--values"],
        0,
    );
    assert_has(&repo.read(RECORD), "variables: [REGION]");
    assert_has(&repo.read(RECORD), "TEAM: blue");
}

#[test]
fn a_fingerprint_does_not_depend_on_a_secret_value() {
    let (repo, mut objects) = (repository(), objects());
    objects.push(value(
        "{apiVersion: v1, kind: Secret, metadata: {name: owned, namespace: shop, \
         ownerReferences: [{apiVersion: example.org/v1, kind: Widget, name: owner}]}}",
    ));
    let extra = objects
        .iter_mut()
        .find(|it| it["metadata"]["name"] == "extra");
    extra.unwrap()["spec"]["postBuild"] = value("substituteFrom: [{kind: Secret, name: vars}]");
    repo.write(
        "extra/map.yaml",
        "{apiVersion: example.org/v1, kind: Widget, metadata: {name: owner, namespace: shop}, spec: {description: '${PW}'}}",
    );

    let [first, second] = ["q8Zr4mW1x7Lp", "k2Vn9tB5c3Hd"].map(|password| {
        let metadata = json!({"name": "vars", "namespace": "flux-system"});
        let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": {"PW": password}});
        repo.write("cluster/vars.yaml", secret.to_string());
        import(&repo, &list(&objects), &[], 0);
        repo.read(RECORD)
    });
    assert_has(&first, "name: owner, fingerprint");
    assert_eq!(first, second);
}

#[test]
fn what_a_flux_object_outside_git_applies_is_outside_too() {
    for prefix in [
        "helm.toolkit.fluxcd.io",
        "resourceset.fluxcd.controlplane.io",
    ] {
        let (repo, mut objects) = (repository(), objects());
        let secret = objects.iter_mut().find(|it| it["metadata"]["name"] == "db");
        secret.unwrap()["metadata"]["labels"] = value(&format!(
            "{{{prefix}/name: boot, {prefix}/namespace: shop}}"
        ));
        import(&repo, &list(&objects), &[], 0);
        assert_eq!(names(&record(&repo), "Secret"), ["shop/db"]);
    }
}

#[test]
fn the_sync_of_a_flux_instance_in_git_is_not_applied_by_hand() {
    let instance = "{apiVersion: fluxcd.controlplane.io/v1, kind: FluxInstance, \
        metadata: {name: flux, namespace: flux-system}, spec: {distribution: {version: 2.x, registry: example.org}, \
        sync: {kind: GitRepository, url: 'https://git.example.org/fleet.git', ref: refs/heads/main, path: cluster}}}";
    let repo = tree(&[("cluster/flux.yaml", instance)]);
    let sync = &mut objects()[..2];
    for object in sync.iter_mut() {
        object["metadata"]["labels"] = json!({"fluxcd.controlplane.io/name": "flux"});
    }

    import(&repo, &list(sync), &[], 0);
    assert_eq!(record(&repo).roots, []);
    run(&repo, &["check"], "", 0);
}

#[test]
fn a_run_that_reads_less_keeps_the_record() {
    let (repo, mut objects) = (repository(), objects());
    objects.push(value(
        "{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: high}}",
    ));
    import(&repo, &list(&objects), &["--values"], 0);
    let text = repo.read(RECORD);

    assert_has(&import(&repo, &list(&objects), &[], 2), "pass --values");
    objects.pop();
    assert_has(
        &import(&repo, &list(&objects), &["--values"], 2),
        "lists PriorityClass",
    );
    assert_eq!(repo.read(RECORD), text);
}
