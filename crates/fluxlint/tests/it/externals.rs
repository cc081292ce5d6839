//! `fluxlint externals`: a repository and a cluster that its tests share.

mod exports;
#[cfg(feature = "cluster")]
mod live;
mod selection;

use std::path::Path;

use base64::prelude::{BASE64_STANDARD, Engine};
use config::internal::Record;
use serde_json::{Value, json};
use testkit::TempRepo;

use crate::common::{ROOT, fluxlint, tree};

const RECORD: &str = ".fluxlint/externals/cluster.lock";

/// The value that must never leave the cluster.
const PLANTED: &str = "planted-7f3a91c2e5";

const SHOP: &str = "
apiVersion: v1
kind: Pod
metadata: {name: web, namespace: shop}
spec:
  containers:
    - name: web
      image: example.org/web:1.0.0
      env: [{name: PASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}]
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: from-git, namespace: shop}}
---
{apiVersion: example.org/v1, kind: Widget, metadata: {name: cart, namespace: shop}, spec: {size: 1}}
";

/// The objects of the cluster, besides those of `ROOT`. Only the root `extra` reads `settings`,
/// and only the value of `TEAM` leads to the namespace `blue`.
const OUTSIDE: &str = "
- {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
- {apiVersion: v1, kind: Namespace, metadata: {name: blue}}
- apiVersion: v1
  kind: Node
  metadata: {name: one, labels: {kubernetes.io/os: linux, kubernetes.io/arch: arm64}}
- apiVersion: v1
  kind: Secret
  metadata:
    name: db
    namespace: shop
    labels: {copy: PLANTED}
    annotations: {kubectl.kubernetes.io/last-applied-configuration: '{\"a\": \"PLANTED ENCODED\"}'}
  data: {password: ENCODED, 'null': ENCODED, '1.10': ENCODED}
- {apiVersion: v1, kind: Secret, metadata: {name: token, namespace: blue}, data: {token: ENCODED}}
- {apiVersion: v1, kind: Secret, type: helm.sh/release.v1, metadata: {name: history, namespace: shop}}
- {apiVersion: v1, kind: ConfigMap, metadata: {name: from-git, namespace: shop}}
- {apiVersion: v1, kind: ConfigMap, metadata: {name: unread, namespace: shop}, data: {a: PLANTED}}
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: settings, namespace: flux-system}
  data: {TEAM: blue, DSN: 'postgres://app:PLANTED@db/app', TEXT: \"a: [b\\n--- # CRD of c\\n\"}
- apiVersion: source.toolkit.fluxcd.io/v1
  kind: GitRepository
  metadata: {name: other, namespace: flux-system, annotations: {copy: PLANTED}}
  spec: {interval: 1m, url: 'https://bot:PLANTED@git.example.org/other.git?x=PLANTED'}
- apiVersion: kustomize.toolkit.fluxcd.io/v1
  kind: Kustomization
  metadata: {name: extra, namespace: flux-system}
  spec:
    interval: 1m
    prune: true
    path: ./extra
    sourceRef: {kind: GitRepository, name: flux-system}
    postBuild:
      substitute: {REGION: north}
      substituteFrom: [{kind: ConfigMap, name: settings}]
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: widgets.example.org, annotations: {copy: PLANTED}}
  spec:
    group: example.org
    scope: Namespaced
    names: {kind: Widget, listKind: WidgetList, plural: widgets, singular: widget}
    versions:
      - name: v1
        served: true
        storage: true
        schema:
          openAPIV3Schema:
            type: object
            description: Some prose.
            properties:
              spec: {type: object, properties: {size: {type: integer}, description: {type: string}}}
";

fn repository() -> TempRepo {
    let extra = "{apiVersion: v1, kind: ConfigMap, metadata: {name: team, namespace: '${TEAM}'}}";
    tree(&[
        ("cluster/root.yaml", ROOT),
        ("cluster/shop.yaml", SHOP),
        ("extra/map.yaml", extra),
    ])
}

fn value(text: &str) -> Value {
    let text = text
        .replace("PLANTED", PLANTED)
        .replace("ENCODED", &BASE64_STANDARD.encode(PLANTED));
    let node = yaml::sigs_to_json(&text, yaml::FileId::NONE, true).unwrap();
    serde_json::from_str(&yaml::to_json(&node)).unwrap()
}

/// Returns the objects of the cluster, starting with the root Kustomization and its source.
fn objects() -> Vec<Value> {
    let outside = value(OUTSIDE).as_array().unwrap().clone();
    ROOT.split("---").map(value).chain(outside).collect()
}

fn list(items: &[Value]) -> String {
    format!(
        "{:#}\n",
        json!({"apiVersion": "v1", "items": items, "kind": "List"})
    )
}

/// Runs the program, and returns its output. Neither that nor any file may have the planted value.
#[track_caller]
fn run(repo: &TempRepo, args: &[&str], stdin: &str, status: i32) -> String {
    let cache = TempRepo::new();
    let command = fluxlint(args)
        .current_dir(repo.path())
        .env("FLUXLINT_CACHE_DIR", cache.path());
    let output = command.stdin(stdin).output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert_eq!(output.status.code(), Some(status), "{text}");

    assert_no_secret(&text);
    assert_no_secret_in(cache.path());
    assert_no_secret_in(repo.path());
    text
}

fn assert_no_secret(text: &str) {
    assert!(
        !text.contains(PLANTED) && !text.contains(&BASE64_STANDARD.encode(PLANTED)),
        "{text}"
    );
}

fn assert_no_secret_in(path: &Path) {
    match std::fs::read_dir(path) {
        Ok(entries) => entries.for_each(|entry| assert_no_secret_in(&entry.unwrap().path())),
        Err(_) => assert_no_secret(&String::from_utf8_lossy(&std::fs::read(path).unwrap())),
    }
}

#[track_caller]
fn import(repo: &TempRepo, export: &str, flags: &[&str], status: i32) -> String {
    run(
        repo,
        &[&["externals", "--from", "-"], flags].concat(),
        export,
        status,
    )
}

fn record(repo: &TempRepo) -> Record {
    let text = repo.read(RECORD);
    let record = Record::parse(RECORD, &text, &yaml::SourceMap::new()).unwrap();
    assert_eq!(record.to_string(), text);
    record
}

fn names(record: &Record, kind: &str) -> Vec<String> {
    record.kinds[kind].objects.keys().cloned().collect()
}

#[track_caller]
fn assert_has(text: &str, part: &str) {
    assert!(text.contains(part), "`{part}` is not in:\n{text}");
}
