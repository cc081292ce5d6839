//! `fluxlint init`: where it writes, and what it never overwrites.

use crate::common::{fluxlint, tree};
use snapbox::str;

const ROOT: &str = "\
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: flux-system
  namespace: flux-system
spec:
  interval: 10m
  retryInterval: 1m
  path: ./cluster
  prune: true
  sourceRef:
    kind: GitRepository
    name: flux-system
";

const LOST: &str = "\
apiVersion: v1
kind: ConfigMap
metadata:
  name: settings
  namespace: legacy
";

fn repository() -> testkit::TempRepo {
    tree(&[
        ("cluster/flux-system/gotk-sync.yaml", ROOT),
        ("cluster/settings.yaml", LOST),
    ])
}

fn run(dir: &testkit::TempRepo, args: &[&str]) -> snapbox::cmd::OutputAssert {
    fluxlint(args).current_dir(dir.path()).assert()
}

#[test]
fn a_first_configuration_silences_what_it_declares() {
    let dir = repository();
    run(&dir, &["check"]).code(1);
    run(&dir, &["init"]).success().stdout_eq(str![[r#"
wrote [..]/.fluxlint.yaml: 1 entrypoint, 1 external resource
next: review `externals`, which fluxlint assumes to exist, then run fluxlint check

"#]]);
    let text = std::fs::read_to_string(dir.path().join(".fluxlint.yaml")).unwrap();
    snapbox::assert_data_eq!(
        text,
        str![[r#"
# Configuration of fluxlint.
# Every key is optional; an unknown one is an error. `fluxlint config schema`
# prints a JSON Schema for editors.

# The root directory of each cluster, as passed to `flux bootstrap --path`.
entrypoints:
  - cluster

# Resources that are created outside Git. fluxlint assumes that they exist.
# Keep those that a person, a script or a cloud provider creates. Remove those
# that should be in Git, so that they are reported again.
externals:
  namespaces:
    # flux-system/flux-system (cluster/settings.yaml:5) uses this namespace
    - legacy

"#]]
    );
    run(&dir, &["check"]).success();
}

#[test]
fn a_configuration_is_replaced_only_by_force() {
    let dir = repository();
    let path = dir.path().join(".fluxlint.yaml");
    std::fs::write(&path, "no: configuration\n").unwrap();
    run(&dir, &["init"])
        .code(2)
        .stdout_eq("")
        .stderr_eq(str![[r#"
error: [..]/.fluxlint.yaml already exists
  help: preview the result with `fluxlint init --stdout`, or overwrite the file with --force

"#]]);
    let printed = run(&dir, &["init", "--dry-run"]).success();
    let printed = printed.get_output().stdout.clone();
    assert_eq!(
        std::fs::read_to_string(&path).unwrap(),
        "no: configuration\n"
    );
    run(&dir, &["init", "--force", "-q"])
        .success()
        .stdout_eq("")
        .stderr_eq("");
    assert_eq!(std::fs::read(&path).unwrap(), printed);
}

#[test]
fn nothing_is_written_without_an_entrypoint() {
    let dir = tree(&[("README.md", "nothing\n")]);
    run(&dir, &["init"]).code(2).stderr_eq(str![[r#"
error: no entrypoint found in [..]
  cause: the repository has no gotk-sync.yaml, FluxInstance or root Kustomization
  help: specify the directory that you passed to `flux bootstrap --path`, as in: fluxlint check DIR

"#]]);
    assert!(!dir.path().join(".fluxlint.yaml").exists());
    run(&dir, &["init", "missing"]).code(2);
}
