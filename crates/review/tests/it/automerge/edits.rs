//! Each edited value is an update, or holds the change.

use super::*;

const NO_UPDATE: &str = "is not a version update";

fn variable(name: &str, value: &str) -> String {
    let env = format!("env: [{{name: {name}, value: '{value}'}}]");
    deployment("web", &["image: web:1", &env])
}

fn widget(spec: &str) -> String {
    format!(
        "apiVersion: example.org/v1\nkind: Widget\nmetadata: {{name: a, namespace: default}}\n\
         spec: {{{spec}}}\n"
    )
}

const WIDGETS: &str = "externals: {crdGroups: [example.org]}";

fn generated(generator: &str, content: &str) -> String {
    format!(
        "{}=== apps/kustomization.yaml\nnamespace: default\nresources: [all.yaml]\n\
         {generator}: [{{name: setup, files: [setup.sh]}}]\n=== apps/setup.sh\n{content}\n",
        config_map("a", "")
    )
}

#[test]
fn a_version_is_found_wherever_it_is() {
    for files in [
        variable("PLUGIN", "VERSION"),
        variable(
            "FROM",
            "https://example.org/tool/vVERSION/tool_VERSION_amd64.tar.gz",
        ),
        config_map("a", "plugins: 'clock 3.1.0, pie VERSION'"),
        widget("nodes: [{name: a, version: 1.0.0}, {name: b, version: VERSION}]")
            + &config(WIDGETS),
        generated(
            "configMapGenerator",
            "set -e\npip install tool==VERSION\nexit",
        ),
    ] {
        let to = |version: &str| files.replace("VERSION", &format!("«1.4.0|{version}»"));
        assert_passes(&to("1.4.1"));
        assert_held(&to("1.3.9"), "is a downgrade");

        let held = assert_held(&to("2.0.0"), "is a major version");
        assert_eq!(held.rules("findings"), ["FL-D041"], "{}", held.markdown);
        assert_eq!(held.json["updates"][0]["size"], "major");
    }
}

#[test]
fn a_short_number_is_a_version_only_by_its_name() {
    assert_passes(&variable("TOOL_VERSION", "«1.5|1.6»"));
    assert_held(&variable("PG_MAJOR", "«17|18»"), "is a major version");

    for value in [
        "«1.5|1.6»",
        "«1.5Gi|1.6Gi»",
        "«192.0.2.1|192.0.2.2»",
        "«info|debug»",
    ] {
        assert_held(&variable("SETTING", value), NO_UPDATE);
    }
}

#[test]
fn an_update_explains_no_edit_beside_it() {
    for (data, note) in [
        ("tool: «1.4.0|1.4.1», mode: «a|b»", "it edits data.mode"),
        ("tool: «1.4.0|1.4.1, mode: b»", "it adds data.mode"),
        ("tool: «1.4.0, mode: a|1.4.1»", "it removes data.mode"),
        (
            "url: «a.example.org/v1.4.0|b.example.org/v1.4.1»",
            "it edits data.url",
        ),
        (
            "url: «a1.example.org/v1.4.0|a2.example.org/v1.4.1»",
            "it edits data.url",
        ),
    ] {
        assert_held(&config_map("a", data), NO_UPDATE).says(note);
    }

    let added = format!("{}«|{}»", config_map("a", ""), config_map("b", ""));
    assert_held(&added, NO_UPDATE).says("it adds a document");
    let reordered = deployment("web", &["image: web:1", "args: [«a, b|b, a»]"]);
    assert_held(&reordered, NO_UPDATE);
}

#[test]
fn comments_and_files_outside_the_cluster_need_no_explanation() {
    let manifest = config_map("a", "«a: b, c: d|c: 'd', a: b»") + "# «old|new»\n";
    assert_passes(&(manifest + "=== docs/tools.txt\ntool «1.0.0|2.0.0»\n"));
}

#[test]
fn an_approval_ends_with_a_further_edit_to_its_file() {
    let held = assert_held(&config_map("a", "mode: «a|b»"), NO_UPDATE);
    let further = config_map("a", "mode: «a|b»") + &config_map("b", "mode: «a|c»");
    assert!(review(&repository(&further), accepting(automerge(), &held.words())).fails);
}

#[test]
fn the_setting_holds_only_edits_that_look_like_versions() {
    let outcome = |data: &str| {
        plain_review(&(repository(&config_map("a", data)) + &config("updates: {automerge: true}")))
    };
    outcome("replicas: '«1|2»'").assert(Verdict::Safe, false);
    outcome(r#"board.json: '{"version": «3|4»}'"#).assert(Verdict::Safe, false);
    outcome("url: example.org/«v1.4.0/a.tgz|v2.0.0/a.zip»").assert(Verdict::Check, true);
    outcome("mode: «a|b», tool: «1.4.0|1.4.1»").assert(Verdict::Safe, false);
    outcome("«|mode: b, »tool: «1.4.0|2.0.0»").assert(Verdict::Check, true);
}

#[test]
fn no_part_of_a_secret_is_shown_as_a_version() {
    let value = "«open-1.4.0|open-73.19.5» sesame";
    let secret = format!(
        "apiVersion: v1\nkind: Secret\nmetadata: {{name: a, namespace: default}}\n\
         stringData:\n  password: {value}\n"
    );

    let elsewhere = generated("secretGenerator", "password: «a1.4.0b|a73.19.5b»")
        .replace("[setup.sh]", "[../keys/login.yaml]")
        .replace("apps/setup.sh", "keys/login.yaml");

    for files in [secret, generated("secretGenerator", value), elsewhere] {
        let held = assert_held(&files, NO_UPDATE);
        assert!(!held.json.to_string().contains("73.19"), "{:#}", held.json);
    }
}

#[test]
fn an_image_outside_a_container_is_looked_up() {
    let image = "registry.example.org/tool:«1.4.0|1.4.1»";
    for files in [
        widget(&format!("package: '{image}'")),
        variable("WORKER", image),
        config_map("a", &format!("pod.yaml: 'image: {image}'")),
        widget("image: {repository: registry.example.org/tool, tag: «1.4.0|1.4.1»}"),
        deployment(
            "web",
            &["image: web:1", &format!("args: ['--worker={image}']")],
        ),
    ] {
        assert_held(&(files.clone() + &config(WIDGETS)), "was not checked");
        assert_passes(&(files + &with_images(WIDGETS, &["tool:1.4.0", "tool:1.4.1"])));
    }
}

#[test]
fn a_new_version_of_flux_brings_only_what_releases_change() {
    let labels = "labels: {app.kubernetes.io/part-of: flux}";
    let role = |group: &str| {
        format!(
            "---\napiVersion: rbac.authorization.k8s.io/v1\nkind: ClusterRole\n\
         metadata: {{name: flux-view, {labels}}}\n\
         rules: [{{apiGroups: [source.toolkit.fluxcd.io, {group}], resources: ['*'], verbs: [get]}}]\n"
        )
    };
    let manifests = |version: &str, rest: &str| {
        format!("# Flux Version: «v2.8.0|{version}»\n")
            + &deployment(
                "a",
                &["image: registry.example.org/a-controller:«v1.8.0|v1.8.1»"],
            )
            + rest
            + &with_images("", &["a-controller:v1.8.0", "a-controller:v1.8.1"])
    };

    let released = role("«|source.extensions.fluxcd.io»");
    assert_passes(&manifests("v2.8.1", &released));
    assert_held(
        &manifests("v2.8.1", &released).replace("|v1.8.1", "|v1.8.0"),
        NO_UPDATE,
    );
    assert_held(&manifests("v2.8.0", &released), NO_UPDATE);

    for other in [
        role("«|apps»"),
        format!("«|{}»", role("")),
        config_map(&format!("b, {labels}"), "mode: «a|b»"),
    ] {
        assert_held(&manifests("v2.8.1", &other), NO_UPDATE);
    }
}

#[test]
fn a_new_tag_needs_a_new_pin() {
    let source = "apiVersion: source.toolkit.fluxcd.io/v1\nkind: OCIRepository\n\
        metadata: {name: a, namespace: default}\n\
        spec: {interval: 1h, url: 'oci://registry.example.org/a', \
        ref: {tag: «1.4.0|1.4.1», digest: 'sha256:PIN'}}\n";
    let (old, new) = ("a1".repeat(32), "b2".repeat(32));

    for manifest in [
        source.into(),
        widget("plugin: {version: «1.4.0|1.4.1», commit: PIN}"),
        variable("TOOL", "«1.4.0|1.4.1»@sha256:PIN"),
    ] {
        // The gate must not depend on the rule about overridden fields.
        let files = manifest + &config(&format!("{WIDGETS}, rules: {{default: none}}"));
        assert_held(&files.replace("PIN", &old), "keeps the digest or commit");
        assert_passes(&files.replace("PIN", &format!("«{old}|{new}»")));
    }
}

#[test]
fn a_date_a_vlan_and_a_link_to_a_manual_are_no_versions() {
    let settings = config(&format!("{WIDGETS}, updates: {{automerge: true}}"));
    let link = "https://example.org/«v1.4|v2.0»/start";

    for manifest in [
        widget("vlanTag: «10|20»"),
        variable("VLAN_TAG", "«10|20»"),
        config_map("a", "network.conf: 'vlanTag = «10|20»'"),
        variable("BANNER", "Closed until «24.12.2026|02.01.2027»"),
        widget("endDate: «2026.12.24|2027.01.02»"),
        config_map("a", &format!("runbook_url: '{link}'")),
        widget(&format!("description: 'See {link}'")),
    ] {
        let files = manifest + &settings;
        plain_review(&repository(&files)).assert(Verdict::Safe, false);
        assert_held(&files, NO_UPDATE);
    }

    for manifest in [
        variable("UPDATE", "«2026.12.24|2027.01.02»"),
        variable("DOCS_VERSION", "«1.4|2.0»"),
        variable("PLUGIN_URL", link),
    ] {
        plain_review(&repository(&(manifest + &settings))).assert(Verdict::Check, true);
    }
}

#[test]
fn the_full_name_of_an_image_is_no_other_registry() {
    let change = |image: &str, described: &[&str]| {
        deployment("web", &[&format!("image: {image}")])
            + &with_images("", described).replace("registry.example.org", "docker.io")
    };

    assert_passes(&change(
        "«|docker.io/library/»web:1.4.0",
        &["library/web:1.4.0"],
    ));
    assert_passes(&change(
        "«docker.io/|»shop/web:«1.4.0|1.4.1»",
        &["shop/web:1.4.0", "shop/web:1.4.1"],
    ));

    let moved = change("«example.org/|»shop/web:1.4.0", &["shop/web:1.4.0"]);
    review(&repository(&moved), automerge()).says(NO_UPDATE);
}
