//! Checks the lists of words that the crate guesses from.

#[path = "../../src/words.rs"]
mod lists;

#[test]
fn each_list_matches_its_example_but_not_its_counterexample() {
    let all = [
        lists::GENERIC_WORDS,
        lists::BUNDLE_WORDS,
        lists::LAYER_WORDS,
        lists::REFERENCE_PREFIXES,
        lists::REFERENCE_SUFFIXES,
        lists::OPERATOR_SUFFIXES,
        lists::WORKLOAD_ROLES,
        lists::KUSTOMIZATION_NAMES,
        lists::WEBHOOK_NAMES,
        lists::ARGUMENT_KEYS,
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
