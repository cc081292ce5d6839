//! Validation through the public API.

#![cfg(test)]

mod builtin;
mod community;
mod crd;
mod custom;
mod flux;
mod limits;

use kubeapi::Release;
use schema::{Options, Schema, Violation};
use yaml::{FileId, Node};

const UNKNOWN: &str = "unknown-value-0123abcd";

fn parse(text: &str) -> Node {
    yaml::sigs_to_json(
        &text
            .replace("UNKNOWN", UNKNOWN)
            .replace("x-k-", "x-kubernetes-"),
        FileId::NONE,
        true,
    )
    .unwrap()
}

fn options() -> Options {
    Options::new(Release(34))
}

/// Returns the source of a CRD whose `spec` has the given schema.
fn crd_text(spec: &str) -> String {
    "metadata: {name: widgets.example.org}
spec:
  group: example.org
  scope: Cluster
  names: {plural: widgets, kind: Widget}
  versions:
  - name: v1
    storage: true
    schema: {openAPIV3Schema: {type: object, properties: {spec: SPEC}}}"
        .replace("SPEC", spec)
}

fn custom(spec: &str) -> Schema {
    Schema::from_crd(&parse(&crd_text(spec)), "v1").unwrap()
}

fn widget(spec: &str) -> Node {
    parse(&format!(
        "{{kind: Widget, metadata: {{name: a}}, spec: {spec}}}"
    ))
}

/// Asserts that there is no violation if `expected` is empty, and otherwise exactly one, whose
/// kind, message or suggestion contains it.
#[track_caller]
fn assert_reports(found: &[Violation], expected: &str) {
    let describe = |found: &Violation| {
        format!(
            "{:?} {found}; {}",
            found.kind,
            found.suggestion.as_deref().unwrap_or_default()
        )
    };
    let found: Vec<_> = found.iter().map(describe).collect();
    assert!(
        found.len() == usize::from(!expected.is_empty())
            && found.iter().all(|text| text.contains(expected)),
        "expected {expected:?}, found {found:#?}"
    );
}

/// Splits a table with one case per line and ` | ` between columns.
fn cases<const N: usize>(table: &str) -> impl Iterator<Item = [&str; N]> {
    table.trim().lines().map(|line| {
        println!("{line}");
        let mut columns = line.split(" | ").map(str::trim);
        std::array::from_fn(|_| columns.next().unwrap_or_default())
    })
}
