//! The forms of exports.

use config::internal::record::Lookup;

use super::*;

fn as_yaml(json: &str) -> String {
    yaml::json_to_yaml(&yaml::from_json(json, yaml::FileId::NONE).unwrap()).unwrap()
}

#[test]
fn every_form_gives_the_same_bytes() {
    let (repo, mut objects) = (repository(), objects());
    import(&repo, &list(&objects), &["--values"], 0);

    objects.reverse();
    let (json, empty) = (list(&objects), list(&[]));
    let yaml = as_yaml(&json);
    for export in [
        format!("{empty}{json}"),
        format!("{yaml}{}", as_yaml(&empty)),
        format!("# An export.\n---\n{yaml}---\n"),
        format!("\u{feff}{}", yaml.replace('\n', "\r\n")),
        yaml.replace("\n ", "\n   ").replace("\n-", "\n  -"),
    ] {
        import(&repo, &export, &["--values", "--check"], 0);
    }
}

#[test]
fn what_an_export_lacks_stays_unknown() {
    let repo = repository();
    let secret = objects()
        .into_iter()
        .find(|it| it["kind"] == "Secret")
        .unwrap();
    let version = json!({"serverVersion": {"gitVersion": "v1.33.4+k3s1"}});

    import(&repo, &format!("{secret}{version}"), &[], 0);
    let by_name = record(&repo);
    assert!(matches!(
        by_name.lookup("", "Secret", "shop", "db"),
        Lookup::Present(_)
    ));
    assert_eq!(by_name.lookup("", "Secret", "shop", "a"), Lookup::Unknown);
    assert_eq!(by_name.kubernetes.unwrap().value, "v1.33.4+k3s1");

    let output = import(&repo, &list(&[secret]), &[], 0);
    assert_has(&output, "Secret in flux-system");
    assert_has(&output, "cannot confirm");
    let listed = record(&repo);
    assert_eq!(listed.lookup("", "Secret", "shop", "a"), Lookup::Absent);
    assert_eq!(
        listed.lookup("", "Secret", "flux-system", "a"),
        Lookup::Unknown
    );
    assert_eq!(listed.lookup("", "ConfigMap", "shop", "a"), Lookup::Unknown);
    assert_eq!(listed.serves("example.org/v1", "Widget"), None);
}

#[test]
fn a_malformed_or_oversized_export_keeps_the_record() {
    let (repo, json) = (repository(), list(&objects()));
    import(&repo, &json, &[], 0);
    let text = repo.read(RECORD);

    let yaml = as_yaml(&json);
    let large = "a".repeat(17 << 20);
    for (export, cause) in [
        (String::new(), "it is empty"),
        (json[..json.len() / 2].into(), "cut off"),
        (yaml.replace("kind: List\n", ""), "cut off"),
        (format!("{yaml}metadata: {{continue: a}}"), "one page"),
        (format!("items:\n- a: b\n  c: *{PLANTED}\n"), "invalid YAML"),
        (
            format!("{{\"items\": [\n{PLANTED}]}}"),
            "line 2: invalid JSON",
        ),
        (format!("{{\"items\": {}", "[".repeat(100_000)), "JSON"),
        (
            format!("NAME TYPE\n{PLANTED} Opaque\n"),
            "line 1: expected an object",
        ),
        (format!("items:\n- {large}"), "line 2: an object is larger"),
        (
            format!("{{\"items\": [\"{large}\"]}}"),
            "an object is larger",
        ),
    ] {
        assert_has(&import(&repo, &export, &[], 2), cause);
    }

    let elsewhere = TempRepo::new();
    let path = elsewhere.join("huge.json");
    std::fs::File::create(&path)
        .unwrap()
        .set_len(129 << 20)
        .unwrap();
    let output = run(
        &repo,
        &["externals", "--from", path.to_str().unwrap()],
        "",
        2,
    );
    assert_has(&output, "larger than 128 MiB");
    assert_eq!(repo.read(RECORD), text);
}
