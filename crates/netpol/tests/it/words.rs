//! Checks the lists of words that the crate guesses from.

#[path = "../../src/words.rs"]
mod lists;

#[test]
fn each_list_matches_its_example_but_not_its_counterexample() {
    let all = [
        lists::HOST_KEYS,
        lists::DOMAINS,
        lists::EXTENSIONS,
        lists::AMBIGUOUS_EXTENSIONS,
        lists::PACKAGE_ROOTS,
        lists::CLOUD_WORDS,
        lists::CLOUD_NAMES,
        lists::UNCALLED_KEYS,
        lists::LINK_KEYS,
        lists::NON_HOST_KEYS,
        lists::SERVICE_KEYS,
        lists::LOGIN_KEYS,
        lists::API_KEYS,
        lists::SERVED_KEYS,
        lists::WILDCARD_HOSTS,
        lists::LOOPBACK_HOSTS,
        lists::LISTEN_SETTINGS,
        lists::REMOTE_SETTINGS,
        lists::NAMESPACE_KEYS,
        lists::BROKEN_SCHEMES,
    ];
    let source = include_str!("../../src/words.rs");
    assert_eq!(
        all.len(),
        source.matches(": WordList =").count(),
        "add each new list to this test"
    );

    for list in all {
        assert!(list.matches(list.example), "{list:?}");
        assert!(!list.matches(list.counterexample), "{list:?}");
    }
}
