//! Growth of cost with the number of instances. Allocated bytes measure it deterministically.

use crate::common::{Fixture, Outcome, cluster};

fn assert_linear(build: impl Fn(usize) -> Fixture) -> Outcome {
    // The first run initialises embedded schemas and regular expressions.
    let mut outcome = build(2).run();
    let [small, large] = [200, 2_000].map(|size| {
        let fixture = build(size);
        allocation_counter::measure(|| outcome = fixture.run()).bytes_total
    });
    println!("{small} bytes for 200 instances, {large} for 2,000");
    assert!(large <= 13 * small);
    assert_eq!(outcome.resolved.instances.len(), 2_000);
    outcome
}

fn repeat(size: usize, entry: impl Fn(usize) -> String) -> Fixture {
    cluster(&Vec::from_iter((0..size).map(entry)))
}

#[test]
fn many_providers_of_one_name() {
    let outcome = assert_linear(|size| {
        repeat(size, |i| {
            format!("n{}/{}", i / 2, ["app strict", "db shared"][i % 2])
        })
    });
    assert_eq!(outcome.report(), "");
}

#[test]
fn a_chain_of_optional_instances() {
    let outcome = assert_linear(|size| {
        repeat(size, |i| {
            format!(
                "a/i{i} app, optional: {}, deps: {{db: ref.a.i{}}}",
                i > 0,
                (i + 1) % size
            )
        })
    });
    assert_eq!(outcome.report(), "");
}

#[test]
fn injections_into_one_provider() {
    let outcome = assert_linear(|size| {
        repeat(size, |i| {
            format!("a/i{i} {}", if i == 0 { "db" } else { "app" })
        })
        .package(
            "db",
            "roles: [db]\nconfig: {x-kubernetes-preserve-unknown-fields: true}",
        )
        .package("app", "needs: {db: {config: {users: [app]}}}")
    });
    assert_eq!(outcome.report(), "");
}

#[test]
fn every_consumer_is_ambiguous() {
    let outcome = assert_linear(|size| {
        repeat(size, |i| {
            format!("n{i}/{}", ["app app", "db shared"][i % 2])
        })
    });
    assert_eq!(outcome.resolved.diagnostics.len(), 1_000);
}

#[test]
fn every_provider_is_missing() {
    let outcome = assert_linear(|size| repeat(size, |i| format!("a/i{i:04} app")));
    assert_eq!(outcome.resolved.diagnostics.len(), 2_000);
}
