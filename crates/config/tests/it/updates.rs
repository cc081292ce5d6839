//! The rules that allow and hold updates.

use config::internal::{Configuration, UpdateSize};

fn parse(rules: &str) -> Result<Configuration, config::Error> {
    let text = format!("updates: {{rules: [{rules}]}}");
    Configuration::parse(".fluxlint.yaml", &text, &yaml::SourceMap::new())
}

#[test]
fn the_last_rule_that_lists_a_size_decides() {
    let config = parse("{hold: [minor-zero, patch]}, {names: ['shop/*'], allow: [minor-zero]}");
    let updates = config.unwrap().extensions.updates;

    for (name, size, is_allowed) in [
        ("shop/web", UpdateSize::MinorZero, true),
        ("other", UpdateSize::MinorZero, false),
        ("shop/web", UpdateSize::Patch, false),
        ("other", UpdateSize::Digest, true),
        ("shop/web", UpdateSize::Major, false),
    ] {
        let actual = updates.allows(size, |pattern| pattern.matches(name));
        assert_eq!(actual, is_allowed, "{name} {size:?}");
    }
}

#[test]
fn a_rule_without_a_meaning_is_rejected() {
    for (rule, message) in [
        ("{names: [shop]}", "lists no size"),
        ("{allow: [major], hold: [major]}", "both allows and holds"),
        ("{allow: [majr]}", "majr"),
    ] {
        let error = parse(rule).unwrap_err().to_string();
        assert!(error.contains(message), "{error}");
    }
}
