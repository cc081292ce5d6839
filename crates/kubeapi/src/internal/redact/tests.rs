use ::base64::Engine as _;
use ::base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};

use super::{MASK, Matcher, Name, Search, Values};

/// Builds the matcher of a repository that shows `public` and has objects named `namespace/name`.
fn repository(secrets: &[&str], public: &str, names: &[(&str, bool)]) -> Matcher {
    let mut values = Values::default();
    secrets.iter().for_each(|secret| values.add_value(secret));
    let search = Search::new(values).ok().unwrap();
    let public = search.occurrences(public).into_iter().collect();
    let names = names.iter().map(|&(name, may_be_secret)| {
        let (namespace, name) = name.split_once('/').unwrap();
        Name {
            namespace,
            name,
            may_be_secret,
        }
    });
    search.into_matcher(&public, &[], &names.collect())
}

#[test]
fn finds_base64_at_every_offset() {
    for secret in ["swordfish", "Zq7x9Value", "pä?s>>wörd~", "abcd"] {
        for matcher in [
            repository(&[secret], "", &[]),
            Matcher::exact([secret], MASK),
        ] {
            for (prefix, suffix) in [("", ""), ("u", "v"), ("u:", "@h"), ("me:", "???")] {
                let plain = format!("{prefix}{secret}{suffix}");
                let once = STANDARD.encode(&plain);
                let twice = STANDARD.encode(format!("{{\"auth\":\"{once}\"}}"));
                for encoded in [URL_SAFE_NO_PAD.encode(&plain), once, twice] {
                    let text = format!("Basic {encoded}, ok");
                    assert_eq!(matcher.message(&text), "Basic ********, ok", "{plain}");
                    for glued in ["x", "ab/", "id-42"] {
                        assert!(matcher.is_match(&format!("{glued}{encoded}")), "{plain}");
                    }
                }
            }
        }
    }
}

#[test]
fn wrapped_base64_keeps_its_line_breaks() {
    let matcher = repository(&["Zq7x9Value42"], "", &[]);
    let encoded = STANDARD.encode("bot:Zq7x9Value42");
    let (first, second) = encoded.split_at(12);
    for gap in ["\n", "\r\n    ", " ", "\\n", "%0A"] {
        assert_eq!(
            matcher.document(&format!("\"{first}{gap}{second}\"")),
            format!("\"{MASK}{gap}{MASK}\"")
        );
    }
    let other = STANDARD.encode("nothing to hide");
    assert_eq!(matcher.message(&other), other);
}

#[test]
fn a_weak_password_is_found_in_a_header() {
    let matcher = repository(&["admin"], "name: admin", &[]);
    assert_eq!(matcher.message(&STANDARD.encode("bot:admin")), MASK);
    assert!(!matcher.is_match(&STANDARD.encode("the admin guide")));
}

#[test]
fn names_in_clear_are_spared() {
    let names = [("shop/shop-jobs", true), ("default/web-redis", false)];
    let matcher = repository(&["shop/shop", "redis"], "shop shop-jobs", &names);
    for text in ["`shop/shop-jobs` waits", "Service/default/web-redis"] {
        assert_eq!(matcher.message(text), text);
        assert_eq!(matcher.document(text), text);
        assert_eq!(matcher.key(text), text);
    }
    assert_eq!(matcher.message("pull shop/shop:1"), "pull ********:1");
    assert_eq!(matcher.message("rejected redis"), "rejected ********");
}

#[test]
fn keys_do_not_depend_on_the_secret() {
    let long = "Zq7".repeat(200);
    for secret in ["swordfish", "Zq7x9Value", "a-b-c-d-e", &long] {
        let name = format!("default/db-{secret}");
        let matcher = repository(&[secret, "prod"], "prod products", &[(&name, true)]);
        assert!(matcher.document(&name).starts_with("default/db-redacted-"));
        assert_eq!(matcher.key(&name), "default/db-********");
        assert_eq!(matcher.key("\"prod\" products"), "\"prod\" products");
    }
}

#[test]
fn short_values_are_only_replaced_as_words() {
    let matcher = Matcher::exact(["prod", "0", "hunter2", "a\"b"], "***");
    assert_eq!(
        matcher.message(r#"products ports[0] 0 80 my_prod xhunter2x "a\"b""#),
        r#"products ports[0] *** 80 my_*** x***x "***""#
    );
    let spared = matcher.sparing(["prod/web"]);
    assert_eq!(spared.message("prod/web: prod"), "prod/web: ***");
}
