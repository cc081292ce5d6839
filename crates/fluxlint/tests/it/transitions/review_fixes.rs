//! The fixes of `review`.

use super::*;

const FILE: &str = "apps/web/app/all.yaml";

/// Has a number in place of a string in the base, and adds another.
fn unquoted() -> TempRepo {
    let map = |name: &str, port| {
        object(
            "v1",
            "ConfigMap",
            &format!("{name}, namespace: default"),
            &format!("data: {{port: {port}}}"),
        )
    };
    repository(&[
        applications("  - old/ks.yaml\n  - web/ks.yaml\n"),
        application("old", &map("old", "80")),
        application("web", &map("web", "«'80'|8080»")),
    ])
}

#[test]
fn only_new_findings_are_fixed_and_the_result_is_reviewed() {
    let repo = unquoted();
    let (status, patch) = review(&repo, &["--fix", "--dry-run"]);
    assert!(
        status == 1 && patch.contains("+data: {port: \"8080\"}"),
        "{patch}"
    );
    assert!(repo.read(FILE).contains("port: 8080"));

    let (status, text) = review(&repo, &["--fix"]);
    assert!(
        status == 0 && text.starts_with("safe: ") && text.contains("fixed 1 problem in 1 file"),
        "{text}"
    );
    assert!(repo.read(FILE).contains("port: \"8080\""));
    assert!(repo.read("apps/old/app/all.yaml").contains("port: 80}"));
    assert_eq!(
        review(&repo, &["--fix", "--dry-run"]),
        (0, "no fix applies\n".into())
    );
}

#[test]
fn a_dry_run_without_a_patch_fails_like_the_review() {
    let (status, text) = review(&review::removal(), &["--fix", "--dry-run"]);
    assert!(
        status == 1 && text.starts_with("unsafe: deletes data"),
        "{text}"
    );
}

#[test]
fn sarif_has_the_fixes_of_check() {
    let repo = unquoted();
    let fixes = |text: String| {
        let log: Value = text.parse().unwrap();
        let mut results = log["runs"][0]["results"].as_array().unwrap().iter();
        let new = results.find(|it| it["baselineState"] == "new" && it["level"] == "error");
        new.unwrap()["fixes"].clone()
    };
    let flags = ["--base", "HEAD", "--format", "sarif"];
    let own = fixes(review(&repo, &flags).1);
    assert_eq!(
        own[0]["artifactChanges"][0]["artifactLocation"]["uri"],
        FILE
    );
    assert_eq!(own, fixes(run(&repo, &flags).1));
}
