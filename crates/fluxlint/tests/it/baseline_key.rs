//! The `baseline` key of the configuration.

use testkit::TempRepo;

use crate::common::{ROOT, fluxlint, run_in, tree};

const LOST: &str = "{apiVersion: v1, kind: ConfigMap, metadata: {name: app, namespace: lost}}\n";

fn repository() -> TempRepo {
    tree(&[
        ("cluster/root.yaml", ROOT),
        ("cluster/app.yaml", LOST),
        (".fluxlint.yaml", "baseline: known.json\n"),
    ])
}

#[track_caller]
fn assert_error(repo: &TempRepo, args: &[&str], expected: &str) {
    let command = fluxlint(&["check"]).args(args).current_dir(repo.path());
    let output = command.assert().code(2).get_output().stderr.clone();
    let error = String::from_utf8(output).unwrap();
    assert!(error.contains(expected), "{error}");
}

#[test]
fn replaces_the_flag() {
    let repo = repository();
    let passes = |args: &[&str]| run_in(&repo, &[&["check"], args].concat()).0;
    assert_error(&repo, &[], "fluxlint check --write-baseline");
    // The path starts at the root, not at the current directory.
    let write = fluxlint(&["check", "--write-baseline"]).current_dir(repo.join("cluster"));
    write.assert().success();
    assert!(repo.read("known.json").contains("FL-G004"));
    assert!(passes(&[]) && !passes(&["--no-baseline"]));
    assert_error(&repo, &["--baseline", "other.json"], "other.json");
    let shard = run_in(&repo, &["check", "--shard=1/1", "--format=json"]).1;
    assert!(shard.contains("\"--baseline\": \"set\""), "{shard}");
    let verdicts = run_in(&repo, &["verdict"]).1;
    assert!(verdicts.contains("FL-G004"), "{verdicts}");

    repo.write("cluster/app.yaml", LOST.replace("lost", "default"));
    assert!(passes(&["--update-baseline"]));
    assert!(!repo.read("known.json").contains("FL-G004"));
    assert!(run_in(&repo, &["init", "--force"]).0);
    assert!(
        repo.read(".fluxlint.yaml")
            .starts_with("baseline: known.json\n")
    );
    repo.write(".fluxlint.yaml", "");
    assert_error(&repo, &["--update-baseline"], "add `baseline: ");
}

#[test]
fn a_revision_has_its_own_baseline() {
    let repo = repository();
    repo.commit();
    assert!(run_in(&repo, &["check", "--write-baseline"]).0);
    assert_error(&repo, &["--rev", "HEAD"], "it is not in `HEAD`");
    repo.commit();
    repo.write("known.json", "invalid");
    assert!(run_in(&repo, &["check", "--rev", "HEAD"]).0);
}

#[test]
fn names_only_files_of_the_repository() {
    let repo = repository();
    repo.commit();
    repo.write(".gitignore", "known.json\n");
    repo.write("known.json", "{}");
    assert_error(&repo, &[], "Git ignores it");
    for path in ["../a.json", "/a.json", ".GIT/a", "a/", "''", "C:\\a"] {
        repo.write(".fluxlint.yaml", format!("baseline: {path}\n"));
        assert_error(&repo, &[], ".fluxlint.yaml:1:11: baseline: the path must");
    }
    repo.write(".fluxlint.yaml", "baselin: a.json\n");
    assert_error(&repo, &[], "did you mean `baseline`?");
}

#[cfg(unix)]
#[test]
fn is_not_written_through_a_link_that_leaves_the_repository() {
    let (repo, outside) = (repository(), TempRepo::new());
    std::os::unix::fs::symlink(outside.path(), repo.join("link")).unwrap();
    repo.write(".fluxlint.yaml", "baseline: link/known.json\n");
    assert_error(&repo, &["--write-baseline"], "leaves the repository");
    assert!(!outside.join("known.json").exists());
}
