//! The content of a file never becomes a command in the log of a CI job.

use crate::common::{ROOT, release_of, run_in, tree};

const COMMANDS: &str = r"::error::one\n##[error]two\n##vso[task.complete]\r::warning::three\e[0K\n";

#[track_caller]
fn assert_inert((_, stdout, stderr): (bool, String, String)) {
    let log = stdout + &stderr;
    assert!(log.contains("task.complete"), "{log}");
    assert!(!log.contains("##[") && !log.contains("##vso["), "{log}");
    assert!(!log.contains(['\r', '\x1b']), "{log}");
    let is_own = |line: &&str| line.starts_with("::error file=");
    let mut lines = log.lines().filter(|line| !is_own(line));
    assert!(
        !lines.any(|line| line.trim_start().starts_with("::")),
        "{log}"
    );
}

#[test]
fn in_the_context_lines_of_a_diff() {
    let config_map = |value: &str| {
        format!(
            "{{apiVersion: v1, kind: ConfigMap, metadata: {{name: a, namespace: default}}, data: {{a: \"::error::x\\n{value}\\n{COMMANDS}{value}\"}}}}"
        )
    };
    let repo = tree(&[
        ("cluster/root.yaml", ROOT),
        ("cluster/a.yaml", &config_map("old")),
    ]);
    repo.commit();
    repo.write("cluster/a.yaml", config_map("new"));
    for format in ["text", "markdown", "html", "json"] {
        assert_inert(run_in(&repo, &["diff", "--format", format]));
    }
}

#[test]
fn in_the_error_of_a_chart() {
    let repo = release_of(&format!(
        "{{{{ fail \"\\n{}\" }}}}",
        COMMANDS.replace(r"\e", r"\x1b")
    ));
    for format in [
        "text", "json", "sarif", "gitlab", "github", "junit", "markdown", "html",
    ] {
        assert_inert(run_in(&repo, &["check", "--format", format]));
    }
    assert_inert(run_in(&repo, &["template", "chart"]));
}

#[test]
fn in_an_error_of_the_configuration() {
    let repo = tree(&[(".fluxlint.yaml", &format!("\"\\n{COMMANDS}\": 1"))]);
    assert_inert(run_in(&repo, &["check"]));
}

#[test]
fn manifests_are_printed_unchanged() {
    let repo = release_of(
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n  a: |\n    ::1 ##[x]\n",
    );
    for args in [&["render"][..], &["template", "chart"]] {
        assert!(
            run_in(&repo, args).1.contains("    ::1 ##[x]\n"),
            "{args:?}"
        );
    }
}
