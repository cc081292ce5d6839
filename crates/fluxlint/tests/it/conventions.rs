//! Names, entrypoints and output files mean the same in every command.

use testkit::TempRepo;

use crate::common::{ROOT, run_in, tree};

fn repository() -> TempRepo {
    let other = ROOT.replace("./cluster", "./other");
    let broken = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a, namespace: absent}}";
    tree(&[
        ("cluster/root.yaml", ROOT),
        ("other/root.yaml", &other),
        ("other/map.yaml", broken),
    ])
}

#[test]
fn an_entrypoint_is_an_argument_or_a_flag() {
    let repo = repository();
    for command in ["check", "graph", "timing"] {
        let selected = run_in(&repo, &[command, "cluster"]);
        assert_eq!(
            run_in(&repo, &[command, "--entrypoint", "cluster"]),
            selected
        );
        assert_ne!(run_in(&repo, &[command]), selected);
    }
    let (_, _, error) = run_in(&repo, &["render", "cluster"]);
    assert!(
        error.contains("did you mean `--entrypoint cluster`?"),
        "{error}"
    );
}

#[test]
fn a_unique_name_selects_a_component() {
    let repo = repository();
    let (succeeded, objects, _) = run_in(&repo, &["render", "flux-system"]);
    assert!(succeeded);
    assert_eq!(
        objects,
        run_in(&repo, &["render", "flux-system/flux-system"]).1
    );
}

#[test]
fn an_extension_that_contradicts_the_format_gets_a_hint() {
    let repo = repository();
    let hint = |args: &[&str]| run_in(&repo, &[args, &["cluster", "-q"]].concat()).2;
    assert_eq!(
        hint(&["graph", "-o", "g.svg"]),
        "warning: g.svg is written as dot; did you mean `--format svg`?\n"
    );
    assert!(repo.read("g.svg").contains("digraph"));
    assert!(hint(&["check", "-o", "r.HTML"]).contains("`--format html`"));
    assert_eq!(hint(&["check", "-o", "r.json", "--format", "sarif"]), "");
    assert_eq!(hint(&["check", "-o", "r.txt"]), "");
    assert!(hint(&["check", "--report", "json=r.md"]).contains("`--report markdown=r.md`"));
    assert_eq!(
        hint(&["verdict", "-o", "evidence.json"])
            .matches("--format")
            .count(),
        0
    );
}

#[test]
fn a_long_flag_with_one_dash_writes_no_file() {
    let repo = repository();
    let (succeeded, _, error) = run_in(&repo, &["check", "cluster", "-offline"]);
    assert!(
        !succeeded && error.contains("did you mean `--offline`?"),
        "{error}"
    );
    assert!(!repo.path().join("ffline").exists());
}

#[test]
fn a_name_that_is_ambiguous_in_one_cluster_is_refused() {
    let repo = repository();
    let twin = ROOT.replacen("namespace: flux-system", "namespace: default", 1);
    repo.write("other/twin.yaml", twin.replace("./cluster", "./none"));
    let (succeeded, _, error) = run_in(&repo, &["render", "flux-system"]);
    assert!(
        !succeeded && error.contains("default/flux-system or"),
        "{error}"
    );
}
