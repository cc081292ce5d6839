//! A `gotk-sync.yaml` whose path is not its directory.

use testkit::TempRepo;

use crate::common::{ROOT, run_in};
use crate::packages::{assert_contains, run};

/// Creates `clusters/prod` and `app` below `prefix`, with the given values of `spec.path`.
fn repository(prefix: &str, root_path: &str, app_path: &str) -> TempRepo {
    let repo = TempRepo::new();
    let app = ROOT
        .split("---")
        .next()
        .unwrap()
        .replacen("flux-system", "app", 1);
    for (file, text) in [
        (
            "clusters/prod/flux-system/gotk-sync.yaml",
            ROOT.replace("./cluster", root_path),
        ),
        ("clusters/prod/app.yaml", app.replace("./cluster", app_path)),
        (
            "app/a.yaml",
            "apiVersion: v1\nkind: Namespace\nmetadata: {name: a}".into(),
        ),
    ] {
        let path = format!("{prefix}{file}");
        repo.write(&path, text);
    }

    repo
}

#[test]
fn the_old_path_is_an_error() {
    for prefix in ["", "fleet/"] {
        let repo = repository(prefix, "./clusters/main", "./app");
        for command in ["check".into(), format!("check {prefix}clusters/prod")] {
            let report = run(&repo, &command, false);
            assert_contains(&report, "gotk-sync.yaml:9");
            assert_contains(&report, "did you mean `./clusters/prod`?");
            assert_contains(&report, "does not converge");
        }
    }
}

#[test]
fn a_working_cluster_does_not_hide_it() {
    let repo = repository("", "./clusters/main", "./app");
    repo.write(
        "clusters/dev/flux-system/gotk-sync.yaml",
        ROOT.replace("./cluster", "./clusters/dev"),
    );
    assert_contains(&run(&repo, "check", false), "`./clusters/main`");
}

#[test]
fn a_patch_can_correct_the_path() {
    let repo = repository("", "./clusters/main", "./app");
    repo.write(
        "clusters/prod/flux-system/kustomization.yaml",
        "resources: [gotk-sync.yaml]
patches:
- target: {kind: Kustomization}
  patch: '- {op: replace, path: /spec/path, value: ./clusters/prod}'",
    );
    run(&repo, "check", true);
}

#[test]
fn subdirectories_and_other_repositories_are_not_reported() {
    run(
        &repository("fleet/", "./clusters/prod", "./app"),
        "check",
        true,
    );
    for root_path in ["./fleet/clusters/prod", "./clusters/other"] {
        let repo = repository("", root_path, "./fleet/app");
        let (_, report, _) = run_in(&repo, &["check", "clusters/prod"]);
        assert_contains(&report, "; 1 error; ");
        assert!(!report.contains(root_path), "{report}");
    }
}
