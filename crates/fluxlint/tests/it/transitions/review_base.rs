//! The choice of the base of `review`.

use super::account::assert_has;
use super::review::removal;
use super::*;

const DELETES: &str = "unsafe: deletes data";

/// Returns a clone of a repository whose branch `topic` deletes data.
fn clone(flags: &[&str]) -> TempRepo {
    let origin = removal();
    origin.git(&["branch", "-m", "trunk"]);
    origin.git(&["checkout", "-qb", "topic"]);
    origin.commit();
    origin.git(&["checkout", "-q", "trunk"]);
    let (clone, url) = (
        TempRepo::new(),
        format!("file://{}", origin.path().display()),
    );
    clone.git(&[&["clone", "-q", "--branch", "topic"], flags, &[&url, "."]].concat());
    clone
}

#[test]
fn the_default_is_the_default_branch_of_the_remote() {
    let repo = clone(&[]);
    assert_review(&repo, &[], 1, DELETES);
    repo.git(&["remote", "set-head", "origin", "--delete"]);
    let text = assert_review(
        &repo,
        &[],
        2,
        "error: cannot determine the base of the change",
    );
    assert!(text.contains("--base"), "{text}");
}

#[test]
fn the_target_of_a_merge_request_takes_precedence() {
    let repo = clone(&[]);
    let [base, head] = ["HEAD~1", "HEAD"].map(|name| repo.git(&["rev-parse", name]));
    let (target, diff) = (
        "CI_MERGE_REQUEST_TARGET_BRANCH_SHA",
        "CI_MERGE_REQUEST_DIFF_BASE_SHA",
    );
    repo.write("README.md", "edited");
    repo.git(&["add", "README.md"]);

    for (variables, status) in [
        (vec![("GITHUB_BASE_REF", "topic")], 0),
        (vec![("GITHUB_BASE_REF", "")], 1),
        (vec![(target, head.trim()), (diff, base.trim())], 0),
        (vec![(target, ""), (diff, head.trim())], 0),
    ] {
        let (actual, text) = finish(review_command(&repo).envs(variables));
        assert_eq!(actual, status, "{text}");
    }
}

#[test]
fn a_shallow_clone_gets_the_command_to_fetch() {
    let repo = clone(&["--depth", "1"]);
    for command in [
        review_command(&repo),
        review_command(&repo).env("GITHUB_BASE_REF", "trunk"),
    ] {
        let (status, text) = finish(command);
        assert!(
            status == 2 && text.contains("git fetch --unshallow origin"),
            "{text}"
        );
    }
}

#[test]
fn a_merged_revision_is_compared_with_its_parent() {
    let repo = removal();
    repo.commit();
    assert_review(&repo, &[], 0, "safe: no cluster changes compared with main");
    assert_review(&repo, &["--rev", "HEAD"], 1, DELETES);
}

#[test]
fn an_entry_of_a_merge_queue_is_compared_with_the_one_before_it() {
    let repo = clone(&[]);
    repo.write("README.md", "the second entry");
    repo.commit();
    for (base, status) in [("HEAD~1", 0), ("HEAD~2", 1), ("HEAD", 2)] {
        let base = repo.git(&["rev-parse", base]);
        let group = serde_json::json!({"base_sha": base.trim(), "base_ref": "refs/heads/trunk"});
        repo.write(".git/event.json", format!(r#"{{"merge_group": {group}}}"#));
        let command = review_command(&repo)
            .env("GITHUB_EVENT_NAME", "merge_group")
            .env("GITHUB_EVENT_PATH", repo.join(".git/event.json"));
        let (actual, text) = finish(command);
        assert_eq!(actual, status, "{text}");
    }
}

#[test]
fn a_checkout_without_the_pull_request_is_refused() {
    let repo = clone(&[]);
    // The default branch is ahead of `origin/trunk`, which the pull request targets.
    repo.git(&["checkout", "-qb", "default", "origin/trunk"]);
    repo.write("README.md", "not in the pull request");

    let default = repo.commit();
    let run = |event: &str, checkout: &str, args: &[&str]| {
        repo.git(&["checkout", "-q", checkout]);
        let command = review_command(&repo)
            .args(args)
            .env("GITHUB_EVENT_NAME", event)
            .env("GITHUB_SHA", default.trim())
            .env("GITHUB_BASE_REF", "trunk");
        finish(command)
    };
    repo.write("report.md", "an untracked file is not the change");

    for (event, checkout, args) in [
        ("pull_request", "origin/trunk", &["--allow-unproven"][..]),
        (
            "pull_request_target",
            "origin/trunk",
            &["--base", "origin/trunk"],
        ),
        ("pull_request_target", "default", &[]),
        ("pull_request_target", "default", &["--rev", "HEAD"]),
    ] {
        let (status, text) = run(event, checkout, args);
        assert_eq!(status, 2, "{checkout} {args:?}: {text}");
        assert_has(&text, "has checked out the target branch");
    }

    for (checkout, args) in [("topic", &[][..]), ("default", &["--rev", "topic"])] {
        let (status, text) = run("pull_request_target", checkout, args);
        assert!(status == 1 && text.starts_with(DELETES), "{text}");
    }

    repo.git(&["cherry-pick", "--no-commit", "topic"]);
    let (status, text) = run("pull_request_target", "default", &[]);
    assert!(status == 1 && text.starts_with(DELETES), "{text}");
}

#[test]
fn a_fix_for_a_merge_edits_only_the_file_of_the_change() {
    let ports = |value: &str| {
        format!(
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: ports, namespace: default}}\n\
             data: {{http: {value}}}\n"
        )
    };
    let repo = removal();
    repo.write("cluster/ports.yaml", ports("'80'"));
    let first = repo.commit();
    repo.git(&["rm", "-q", "cluster/ports.yaml"]);
    repo.write("cluster/moved.yaml", format!("# Moved\n{}", ports("'80'")));
    repo.commit();
    repo.git(&["checkout", "-qb", "topic", &first]);
    repo.write("cluster/ports.yaml", ports("81"));

    let (status, text) = review(&repo, &["--fix"]);
    assert_eq!(status, 0, "{text}");
    assert_has(&text, "the merge was reviewed");
    assert_eq!(repo.read("cluster/ports.yaml"), ports("\"81\""));
    assert!(!repo.join("cluster/moved.yaml").exists());
}
