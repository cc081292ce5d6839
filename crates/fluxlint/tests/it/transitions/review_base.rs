//! The choice of the base of `review`.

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
