//! The evidence file and the rules for trusting it.

use engine::{OpenOptions, Project};
use evidence::{Binding, Decline};

use super::*;
use crate::common::{fluxlint, root};

fn current(repo: &TempRepo) -> Binding {
    verdict::binding(&Project::open(&OpenOptions::directory(repo.path())).unwrap())
}

/// Creates a committed repository with every status.
fn mixed() -> TempRepo {
    let repo = fleet(&[
        ("good", "dependsOn: [{name: bad}]"),
        ("bad", "dependsOn: [{name: pasued}]"),
        ("doubted", "dependsOn: [{name: remote}, {name: absent}]"),
        (
            "assumed",
            "decryption: {provider: sops, secretRef: {name: age}}",
        ),
        ("paused", "suspend: true"),
    ]);
    add_unavailable(&repo);
    repo.commit();
    repo
}

#[test]
fn only_an_explicit_pass_or_warn_is_accepted() {
    let repo = mixed();
    let evidence = record(&repo, &[]);
    assert_eq!(evidence.verify(&current(&repo)), Ok(()));

    let accept = |name: &str| evidence.entrypoints[0].accept(&format!("flux-system/{name}"));
    assert!(accept("good").is_ok() && accept("assumed").is_ok());

    for (name, reason) in [
        ("bad", "Fail: FL-G001"),
        ("doubted", "missing unless `flux-system/remote` creates it"),
        ("remote", "not rendered"),
        ("paused", "suspended"),
        ("absent", "no verdict"),
    ] {
        let decline = accept(name).unwrap_err().to_string();
        assert!(decline.contains(reason), "{decline}");
    }

    for status in ["", "pass", "Skipped", "Fail", "NotProven"] {
        let text = repo
            .read("evidence.json")
            .replace("\"Pass\"", &format!("\"{status}\""));
        let edited = Evidence::parse("file", text.as_bytes()).unwrap();
        assert!(verdict_of(&edited, "good").accept().is_err(), "{status}");
        assert_eq!(verdict_of(&edited, "assumed").accept(), Ok(()));
    }
}

#[test]
fn the_file_is_reproducible_and_follows_the_published_schema() {
    let repo = mixed();
    record(&repo, &[]);

    let first = repo.read("evidence.json");
    for args in [&[][..], &["--rev", "HEAD"]] {
        record(&repo, args);
        assert_eq!(first, repo.read("evidence.json"));
    }

    let (_, schema, _) = run_in(&repo, &["verdict", "--schema"]);
    let path = root().join("docs/evidence.schema.json");
    if std::env::var_os("FLUXLINT_BLESS").is_some() {
        std::fs::write(&path, &schema).unwrap();
    }

    let [schema, published, document]: [serde_json::Value; 3] =
        [schema, std::fs::read_to_string(path).unwrap(), first].map(|text| text.parse().unwrap());
    assert!(schema == published, "run the tests with FLUXLINT_BLESS=1");
    jsonschema::validate(&schema, &document).unwrap();
}

#[test]
fn evidence_of_other_inputs_is_declined() {
    let repo = mixed();
    let evidence = record(&repo, &[]);
    assert_eq!(
        evidence.binding.commit,
        Some(repo.git(&["rev-parse", "HEAD"]))
    );
    assert_eq!(
        evidence.binding.tree,
        Some(repo.git(&["rev-parse", "HEAD^{tree}"]))
    );

    let mismatch = |binding| match evidence.verify(&binding) {
        Err(Decline::Mismatch { input, .. }) => input,
        other => panic!("{other:?}"),
    };
    assert_eq!(
        mismatch(Binding {
            tool_version: "0.0.0".into(),
            ..current(&repo)
        }),
        "fluxlint version"
    );

    let subdirectory = Project::open(&OpenOptions::directory(repo.join("good"))).unwrap();
    assert_eq!(mismatch(verdict::binding(&subdirectory)), "tree");
    assert_eq!(verdict::uncommitted(&subdirectory), Ok(Vec::new()));

    repo.write(".fluxlint.yaml", "rules: {FL-G001: off}");
    assert_eq!(mismatch(current(&repo)), "configuration");
    repo.commit();
    assert_eq!(mismatch(current(&repo)), "commit");
}

#[test]
fn evidence_of_uncommitted_files_is_declined() {
    let repo = fleet(&[("a", "")]);
    let verify = |args| record(&repo, args).verify(&current(&repo));
    assert_eq!(verify(&[]), Err(Decline::NoCommit));
    repo.write(".gitignore", "*.json\n");

    for (file, content) in [
        ("a/new.yaml", Some("new")),
        ("a/new.yaml", Some("changed")),
        ("a/map.yaml", None),
    ] {
        repo.commit();
        match content {
            Some(name) => repo.write(file, config_map(name)),
            None => std::fs::remove_file(repo.join(file)).unwrap(),
        }
        assert_eq!(verify(&[]), Err(Decline::Dirty));
        assert_eq!(verify(&["--rev", "HEAD"]), Ok(()));
    }

    repo.commit();
    repo.write("ignored.json", "{}");
    repo.write("cluster/root.yaml", ROOT.replace('\n', "\r\n"));
    assert_eq!(verify(&[]), Ok(()));
}

#[test]
fn a_damaged_file_is_declined_and_a_reencoded_one_is_not() {
    let repo = fleet(&[]);
    assert!(matches!(
        Evidence::read(&repo.join("evidence.json")),
        Err(Decline::Absent(_))
    ));
    assert!(matches!(
        Evidence::read(repo.path()),
        Err(Decline::Unreadable { .. })
    ));

    let evidence = record(&repo, &[]);
    let text = repo.read("evidence.json");
    let parse = |bytes: &[u8]| Evidence::parse("file", bytes);
    for end in 0..text.trim_end().len() {
        assert_eq!(
            parse(&text.as_bytes()[..end]),
            Err(Decline::Truncated("file".into()))
        );
    }

    assert_eq!(
        parse(br#"{"schemaVersion": 2}"#),
        Err(Decline::UnknownVersion(2))
    );

    for field in ["schemaVersion", "dirty", "status", "suspended", "verdicts"] {
        assert!(
            parse(text.replace(field, "other").as_bytes()).is_err(),
            "{field}"
        );
    }

    let windows = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    let utf16: Vec<u8> = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert_eq!(parse(windows.as_bytes()).unwrap(), evidence);
    assert_eq!(parse(&utf16).unwrap(), evidence);
}

#[test]
fn a_failed_run_replaces_older_evidence_with_its_cause() {
    let repo = mixed();
    let older = record(&repo, &[]);
    std::fs::remove_dir_all(repo.join("cluster")).unwrap();
    fluxlint(&["verdict", "-o", "evidence.json"])
        .current_dir(repo.path())
        .assert()
        .code(2);
    let mut evidence = Evidence::read(&repo.join("evidence.json")).unwrap();
    assert!(evidence.entrypoints.is_empty());
    evidence.entrypoints = older.entrypoints;
    let decline = evidence.verify(&current(&repo)).unwrap_err().to_string();
    assert!(decline.contains("no entrypoint found"), "{decline}");
}

#[test]
fn secrets_stay_out_of_the_file() {
    const TOKEN: &str = "k7qz2wv9xr4tb8mn";

    let repo = fleet(&[(
        "a",
        "postBuild: {substituteFrom: [{kind: Secret, name: vars}]}",
    )]);
    repo.write("cluster/secret.yaml", format!("apiVersion: v1\nkind: Secret\nmetadata: {{name: vars, namespace: flux-system}}\nstringData: {{TOKEN: {TOKEN}}}\n"));
    repo.write("a/map.yaml", config_map("a") + "data: {'${TOKEN}!': x}\n");

    add_source(
        &repo,
        "GitRepository",
        "remote",
        &format!("url: 'https://user:{TOKEN}2@git.example.org/other.git'"),
    );
    assert_status(&record(&repo, &[]), Status::Fail, &["a"]);
    assert!(!repo.read("evidence.json").contains(TOKEN));
}
