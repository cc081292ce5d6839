//! An object is validated against the CRD that is installed when Flux applies it.

use review::Verdict;

use crate::fixture::*;

/// Returns a CRD whose change adds the field `depth`, the mode `slow` and the version `v2`.
fn crd() -> String {
    let fields = "mode: {type: string, enum: [fast«|, slow»]}«|, depth: {type: integer}»";
    let spec = format!("spec: {{type: object, properties: {{ {fields} }} }}");
    let schema =
        format!("schema: {{openAPIV3Schema: {{type: object, properties: {{ {spec} }} }} }}");
    format!(
        "---\napiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\n\
         metadata: {{name: queues.example.org}}\n\
         spec:\n  group: example.org\n  scope: Namespaced\n  names: {{kind: Queue, plural: queues}}\n  \
         versions:\n  - {{name: v1, served: true, storage: true, {schema} }}\n\
         «|  - {{name: v2, served: true, storage: false, {} }}\n»",
        side(&schema, 1)
    )
}

fn queue(version: &str, spec: &str) -> String {
    format!(
        "---\napiVersion: example.org/{version}\nkind: Queue\n\
         metadata: {{name: jobs, namespace: default}}\nspec: {{{spec}}}\n"
    )
}

fn new_field() -> String {
    queue("v1", "mode: fast«|, depth: 3»")
}

/// Returns a release that upgrades the CRD, with the chart in `directory`.
fn release(directory: &str) -> String {
    let release = local_release("«1.0.0|1.1.0»") + "=== chart/crds/queue.yaml\n";
    let release = release
        .replace(
            "interval: 5m,",
            "interval: 5m, upgrade: {crds: CreateReplace},",
        )
        .replace("./chart", &format!("./{directory}"))
        .replace("=== chart", &format!("=== {directory}"));
    release + &crd()
}

/// Returns a Kustomization that applies the CRD from `directory`.
fn kustomization(directory: &str, fields: &str) -> String {
    format!(
        "---\napiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\n\
         metadata: {{name: crds, namespace: flux-system}}\n\
         spec: {{interval: 5m, prune: true, {SOURCE}, path: ./{directory}, {fields}}}\n\
         === {directory}/crd.yaml\n{}",
        crd()
    )
}

fn beside_apps(manifest: &str) -> String {
    format!("=== clusters/main/crds.yaml\n{manifest}")
}

#[track_caller]
fn assert_blocked(objects: &str) {
    plain_review(&repository(objects))
        .assert(Verdict::Unsafe, true)
        .says("Queue default/jobs needs a change to its CRD, but blocks that change");
}

#[test]
fn an_object_blocks_the_upgrade_of_a_release_beside_it() {
    for object in [
        new_field(),
        queue("v1", "mode: «fast|slow»"),
        queue("«v1|v2»", "mode: fast"),
    ] {
        assert_blocked(&(object + &release("chart-«a|b»")));
    }
}

#[test]
fn an_object_blocks_the_new_path_of_a_child() {
    assert_blocked(&(new_field() + &kustomization("crds-«a|b»", "")));
}

#[test]
fn an_object_blocks_a_dependent_that_has_the_crd() {
    let dependent = kustomization("crds", "dependsOn: [{name: apps}]");
    assert_blocked(&(new_field() + &beside_apps(&dependent)));
}

#[test]
fn a_template_cannot_use_the_version_that_another_one_adds() {
    assert_blocked(&(local_release("«1.0.0|1.1.0»") + &crd() + &queue("«v1|v2»", "")));
}

#[test]
fn an_upgrade_that_arrives_anyway_is_safe() {
    for provider in [
        crd(),
        kustomization("crds", "timeout: «1m|2m»"),
        release("chart"),
        beside_apps(&release("chart-«a|b»")),
    ] {
        plain_review(&repository(&(new_field() + &provider))).assert(Verdict::Safe, false);
    }
}

#[test]
fn an_edit_that_the_old_crd_accepts_is_safe() {
    let objects = queue("v1", "«|mode: fast»") + &release("chart-«a|b»");
    plain_review(&repository(&objects)).assert(Verdict::Safe, false);
}

/// Returns the report on an unrelated edit beside a chart with two copies of a CRD.
fn report_with_copies(first: &str, second: &str, directory: &str) -> String {
    let objects = format!(
        "{}{}=== chart/crds/a.yaml\n{first}=== chart/{directory}/b.yaml\n{second}",
        config_map("colours", "a: «b|c»"),
        local_release("1.0.0")
    );
    plain_review(&repository(&objects)).markdown
}

#[test]
fn copies_of_a_crd_are_listed_only_if_one_changes() {
    let (old, new) = (side(&crd(), 0), side(&crd(), 1));
    for directory in ["crds", "templates"] {
        let report = report_with_copies(&old, &new, directory);
        assert!(!report.contains("queues.example.org"), "{report}");

        let report = report_with_copies(&old, &crd(), directory);
        assert!(report.contains("queues.example.org"), "{report}");
    }
}
