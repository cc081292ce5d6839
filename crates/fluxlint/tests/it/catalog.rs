//! A repository's own catalog files.

use crate::common::{ROOT, run_in, tree};

const FILE: &str = ".fluxlint/catalog/mail.yaml";

#[test]
fn a_malformed_file_stops_the_run_until_a_change_repairs_it() {
    let entry =
        |key| format!("version: 1\nkinds:\n  - group: a.example\n    kind: A\n    {key}: true\n");
    let repo = tree(&[("cluster/root.yaml", ROOT), (FILE, &entry("compete"))]);
    repo.commit();
    let (is_success, _, stderr) = run_in(&repo, &["check"]);
    assert!(!is_success && stderr.contains("mail.yaml:5:5"), "{stderr}");
    assert!(stderr.contains("did you mean `complete`?"), "{stderr}");
    repo.write(FILE, entry("complete"));
    let (is_success, _, stderr) = run_in(&repo, &["check", "--base", "HEAD"]);
    assert!(is_success, "{stderr}");
}

#[test]
fn data_is_at_risk_even_if_the_change_removes_its_entry() {
    let mailbox =
        "apiVersion: a.example/v1\nkind: Mailbox\nmetadata: {name: a, namespace: default}";
    let is_at_risk = |data: bool| {
        let entry =
            format!("version: 1\nkinds: [{{group: a.example, kind: Mailbox, data: {data}}}]");
        let repo = tree(&[
            ("cluster/root.yaml", ROOT),
            ("cluster/a.yaml", mailbox),
            (FILE, &entry),
        ]);
        repo.commit();
        repo.git(&["rm", "-q", FILE, "cluster/a.yaml"]);
        !run_in(&repo, &["check", "--base", "HEAD", "--fail-on", "warning"]).0
    };
    assert!(is_at_risk(true) && !is_at_risk(false));
}
