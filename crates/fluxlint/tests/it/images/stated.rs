//! The versions that images state in their configuration.

use super::*;

fn digest(content: &str) -> String {
    Digest::of(content.as_bytes()).to_string()
}

/// Returns the configuration and the manifest of one build of an image.
fn build(number: usize, variable: &str) -> [String; 2] {
    let variables = [variable.to_owned(), format!("BUILD={number}")];
    let config =
        json!({"os": "linux", "architecture": "amd64", "config": {"Env": variables}}).to_string();
    let manifest = json!({
        "schemaVersion": 2,
        "mediaType": MANIFEST,
        "config": descriptor("application/vnd.oci.image.config.v1+json", &config),
        "layers": [],
    });
    [config, manifest.to_string()]
}

/// Reviews a new digest of an image on a volume, where moving tags may merge.
fn automerge(image: &str, old: &str, new: &str, exit_code: i32) -> String {
    let builds = [build(1, old), build(2, new)];
    let contents = builds.concat();
    let server = serve(move |request| {
        let found = contents
            .iter()
            .find(|it| request.path().ends_with(&digest(it)));
        found.map_or(status(404, ""), |content| ok(content.clone()))
    });

    let [old, new] = builds.map(|[_, manifest]| {
        let container = json!({
            "name": "app",
            "image": format!("127.0.0.1:{}/{image}@{}", server.port(), digest(&manifest)),
            "volumeMounts": [{"name": "data", "mountPath": "/data"}],
        });
        let volume = json!({"name": "data", "hostPath": {"path": "/srv/app"}});
        format!(
            "apiVersion: apps/v1
kind: StatefulSet
metadata: {{name: app, namespace: default}}
spec:
  selector: {{matchLabels: {{app: app}}}}
  template:
    metadata: {{labels: {{app: app}}}}
    spec: {{containers: [{container}], volumes: [{volume}]}}
"
        )
    });

    let client = Client::new("updates: {rules: [{allow: [moving]}]}", &old);
    client.repository.commit();
    client.repository.write("cluster/apps.yaml", new);
    client.run(&["review", "--base", "HEAD", "--automerge"], exit_code)
}

#[test]
fn a_new_digest_can_be_another_major_version_of_a_database() {
    let report = automerge("postgres:alpine3.22", "PG_MAJOR=17", "PG_MAJOR=18", 1);
    assert!(report.contains("from PostgreSQL 17 to 18"), "{report}");

    automerge("postgres:alpine3.22", "PG_MAJOR=17", "PG_MAJOR=17", 0);
}

#[test]
fn a_database_without_any_version_is_held() {
    let report = automerge("postgres:alpine3.22", "LANG=C", "LANG=C", 1);
    assert!(report.contains("FL-D041"), "{report}");
}

#[test]
fn only_its_own_version_holds_an_unknown_program() {
    let report = automerge(
        "wiki:latest",
        "WIKI_VERSION=v2.9.0",
        "WIKI_VERSION=v3.0.0-1",
        1,
    );
    assert!(report.contains("FL-D041"), "{report}");

    automerge("wiki:latest", "WIKI_VERSION=2.9.0", "WIKI_VERSION=2.9.1", 0);
    automerge(
        "wiki:latest",
        "NODE_VERSION=22.1.0",
        "NODE_VERSION=24.1.0",
        0,
    );
}
