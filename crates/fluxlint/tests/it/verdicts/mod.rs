//! Verdicts, the evidence file and the merge gate.

mod attribution;
mod coverage;
mod file;
mod gate;
mod sources;

use evidence::{Evidence, Status, Verdict};
use testkit::TempRepo;

use crate::common::{ROOT, run_in, tree};

const OWN_SOURCE: &str = "sourceRef: {kind: GitRepository, name: flux-system}";
const INVALID: &str =
    "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: bad, namespace: default}\ndata: {key: 1}\n";

fn config_map(name: &str) -> String {
    format!("apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: {name}, namespace: default}}\n")
}

/// Creates a repository with a Kustomization and a ConfigMap for each name and extra `spec` fields.
fn fleet(kustomizations: &[(&str, &str)]) -> TempRepo {
    let repo = tree(&[("cluster/root.yaml", ROOT)]);
    for (name, extra) in kustomizations {
        add_kustomization(
            &repo,
            name,
            &format!("path: ./{name}, {OWN_SOURCE}, {extra}"),
        );
        repo.write(format!("{name}/map.yaml"), config_map(name));
    }
    repo
}

fn add_kustomization(repo: &TempRepo, name: &str, spec: &str) {
    let manifest = format!(
        "apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {{name: {name}, namespace: flux-system}}
spec: {{interval: 1h, prune: true, {spec}}}
"
    );
    repo.write(format!("cluster/{name}.yaml"), manifest);
}

/// Adds a source and a Kustomization of its root directory.
fn add_source(repo: &TempRepo, kind: &str, name: &str, spec: &str) {
    let manifest = format!(
        "apiVersion: source.toolkit.fluxcd.io/v1
kind: {kind}
metadata: {{name: {name}, namespace: flux-system}}
spec: {{interval: 1h, {spec}}}
"
    );
    repo.write(format!("cluster/{name}-source.yaml"), manifest);
    add_kustomization(
        repo,
        name,
        &format!("sourceRef: {{kind: {kind}, name: {name}}}"),
    );
}

/// Adds the source and Kustomization `remote`, which are unavailable offline.
fn add_unavailable(repo: &TempRepo) {
    add_source(
        repo,
        "GitRepository",
        "remote",
        "url: 'https://git.example.org/other.git', ref: {tag: v1}",
    );
}

/// Runs `fluxlint verdict` and reads the file that it writes.
fn record(repo: &TempRepo, args: &[&str]) -> Evidence {
    let (ok, _, stderr) = run_in(
        repo,
        &[&["verdict", "--output", "evidence.json"], args].concat(),
    );
    assert!(ok, "{stderr}");
    Evidence::read(&repo.join("evidence.json")).unwrap()
}

fn verdict_of<'a>(evidence: &'a Evidence, name: &str) -> &'a Verdict {
    &evidence.entrypoints[0].verdicts[&format!("flux-system/{name}")]
}

#[track_caller]
fn assert_status(evidence: &Evidence, status: Status, names: &[&str]) {
    for name in names {
        let verdict = verdict_of(evidence, name);
        assert_eq!(verdict.status, status, "{name}: {verdict:?}");
    }
}
