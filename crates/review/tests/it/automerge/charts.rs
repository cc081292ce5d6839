//! The contents of a chart's new version.

use super::*;

fn patch_with(path: &str, content: &str) -> String {
    local_release("«1.0.0|1.0.1»") + &format!("=== chart/{path}\n{content}\n")
}

#[test]
fn a_new_version_brings_its_templates_but_no_major_version_in_them() {
    assert_passes(&patch_with(
        "templates/a.yaml",
        &config_map("a", "mode: «a|b»"),
    ));
    assert_held(
        &patch_with("values.yaml", "plugin: «1.4.0|2.0.0»"),
        "is a major version",
    );
}

#[test]
fn a_subchart_has_its_own_size_and_notes() {
    let subchart = |version: &str| {
        let metadata = format!("{{apiVersion: v2, name: cache, version: «1.4.0|{version}»}}");
        patch_with("charts/cache/Chart.yaml", &metadata)
            + "=== chart/charts/cache/UPGRADING.md\n# To 1.5.0\nFlush the cache first.\n"
            + "=== chart/charts/cache/templates/all.yaml\n"
            + &config_map("cache", "")
    };

    assert_passes(&subchart("1.4.1"));
    assert_held(&subchart("1.5.0"), "`cache` to `1.5.0` has an upgrade note");
    assert_held(&subchart("2.0.0"), "`cache` to `2.0.0` is a major version");
}

#[test]
fn a_suspended_release_is_held_although_no_object_changes() {
    let release = local_release("«1.0.0|2.0.0»")
        .replace("spec: {interval", "spec: {suspend: true, interval")
        .replace("{{ .Chart.Version }}", "fixed");
    assert_held(&release, "is a major version");
}

#[test]
fn an_upgrade_note_counts_in_any_layout() {
    for note in [
        "To VERSION\n---\nRename a to b.",
        "* VERSION: rename a to b, as for 0.1.0.",
        "**VERSION**\n\nRename a to b.",
        "Since **vVERSION**, a is called b.",
        "| Version | Step |\n|---|---|\n| VERSION | Rename a to b |",
        "| From | To | Step |\n|---|---|---|\n| 0.1.0 | VERSION | Rename a to b |",
        "<details><summary>To VERSION</summary>\n\nRename a to b.\n</details>",
    ] {
        let readme = |version: &str| {
            patch_with(
                "README.md",
                &format!("# Upgrading\n\n{}", note.replace("VERSION", version)),
            )
        };
        assert_held(&readme("1.0.1"), "has an upgrade note");
        assert_passes(&readme("1.0.0"));
    }
}

#[test]
fn a_version_in_a_command_or_a_default_is_no_note() {
    let readme = "# Upgrading\n\n    # 1.0.1\n\nRun `helm upgrade --version 1.0.1`.\n\n\
        | Key | Default |\n|---|---|\n| migration.tag | 1.0.1 |";
    assert_passes(&patch_with("README.md", readme));
}

#[test]
fn an_update_that_closes_a_connection_is_held() {
    let service = |kind: &str, port: &str| {
        let ports = format!("ports: [{{name: http, containerPort: {port}}}]");
        let objects = format!(
            "{}---\napiVersion: v1\nkind: Service\nmetadata: {{name: web, namespace: default}}\n\
             spec: {{type: {kind}, selector: {{app: web}}, ports: [{{port: 80, targetPort: http}}]}}",
            deployment("web", &["image: web:1", &ports])
        );
        patch_with("templates/web.yaml", &objects)
    };

    assert_held(
        &service("«LoadBalancer|ClusterIP»", "8080"),
        "closes 1 connection",
    );
    assert_passes(&service("LoadBalancer", "«8080|9090»"));
}

#[test]
fn an_address_may_take_its_namespace_from_the_pod() {
    let client = |field: &str| {
        let variable =
            format!("env: [{{name: OWN, valueFrom: {{fieldRef: {{fieldPath: {field}}}}}}}]");
        let arguments = "args: ['--url=http://web.«default|$(OWN)».svc.cluster.local./']";
        let objects = format!(
            "{}{}---\napiVersion: v1\nkind: Service\nmetadata: {{name: web, namespace: default}}\n\
             spec: {{selector: {{app: web}}, ports: [{{port: 80}}]}}",
            deployment("web", &["image: web:1"]),
            deployment("client", &["image: client:1", &variable, arguments])
        );
        patch_with("templates/web.yaml", &objects)
    };

    assert_passes(&client("metadata.namespace"));
    assert_held(&client("metadata.name"), "closes 1 connection");
}

#[test]
fn a_new_version_explains_only_the_files_that_its_release_reads() {
    let unused = "=== Chart.yaml\nname: other\nversion: «1.0.0|1.0.1»\n";
    let files = config_map("a", "mode: «a|b»") + &local_release("«1.0.0|1.0.1»") + unused;
    assert_held(&files, "is not a version update");
}

#[test]
fn a_new_subchart_explains_only_its_own_files() {
    let release = local_release("1.0.0")
        .replace("./chart,", "./chart, reconcileStrategy: Revision,")
        + "=== chart/charts/cache/Chart.yaml\n{apiVersion: v2, name: cache, version: «1.4.0|1.4.1»}\n"
        + "=== chart/charts/cache/templates/all.yaml\n"
        + &config_map("cache", "mode: «a|b»")
        + "=== chart/charts/queue/Chart.yaml\n{apiVersion: v2, name: queue, version: 1.4.1}\n";
    assert_passes(&release);

    for path in [
        "chart/templates/a.yaml",
        "chart/charts/queue/templates/a.yaml",
    ] {
        let files = format!("{release}=== {path}\n{}", config_map("a", "mode: «a|b»"));
        assert_held(&files, "is not a version update").says(path);
    }
}
