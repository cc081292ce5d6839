//! The types of the words in configuration strings.

use netpol::internal::{Type, classify};

fn types(key: &str, text: &str) -> String {
    let described = classify(key, text).map(|(word, kind)| match kind {
        Type::Host(host) => format!("host {}", host.name),
        Type::BrokenUrl(start) => format!("broken {start}"),
        Type::Namespace => format!("namespace {}", word.text),
        Type::Port(number) => format!("port {number}"),
        Type::Path(path) => format!("path {path}"),
        Type::Image => "image".to_owned(),
        Type::Switch => "switch".to_owned(),
    });
    described.collect::<Vec<_>>().join(", ")
}

#[test]
fn a_key_or_a_shape_gives_the_type() {
    for (key, text, expected) in [
        ("DB_HOST", "db", "host db"),
        ("DSN", "postgres://me:a&b/c@db:5432/shop", "host db"),
        ("URL", "https:/example.org", "broken https:/"),
        ("", "--watch-namespaces=a,b", "namespace a, namespace b"),
        ("expr", r#"up{namespace="a",job="b"}"#, "namespace a"),
        ("createNamespace", "ture", "switch"),
        ("", "--listen=[::]:80", "port 80"),
        ("app.yaml", "listen:\n  - 8080", "port 8080"),
        ("app.json", r#"{"files": ["/etc/a"]}"#, "path /etc/a"),
        ("WORKER_IMAGE", "redis:7", "image"),
    ] {
        assert_eq!(types(key, text), expected, "{key}: {text}");
    }
}

#[test]
fn similar_words_have_none() {
    for (key, text) in [
        ("AUTH_SERVICE_PORT", "8080"),
        ("app.yaml", "server:\n  name: shop"),
        ("run.sh", "echo the namespace is gone\n# host: db"),
        ("pg_hba.conf", "host shop app all md5"),
        ("", "/etc/app/[a-z].conf"),
        ("", "\u{a0}é[::"),
    ] {
        assert_eq!(types(key, text), "", "{key}: {text}");
    }
}
