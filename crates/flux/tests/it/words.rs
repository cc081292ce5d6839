//! Checks the lists of words that the crate guesses from.

#[path = "../../src/heuristics/words.rs"]
mod lists;

#[test]
fn each_list_matches_its_example_but_not_its_counterexample() {
    let all = [
        lists::SAMPLE_DIRECTORIES,
        lists::FIXTURE_DIRECTORIES,
        lists::ENVIRONMENTS,
        lists::UNAPPLIED_DIRECTORIES,
        lists::TOOL_CONFIG_GROUPS,
        lists::UNUSED_DIRECTORIES,
        lists::TOOL_DIRECTORIES,
        lists::BOOTSTRAP_WORDS,
        lists::SCRIPT_SUFFIXES,
        lists::ABSOLUTE_PATHS,
        lists::SYSTEM_PATHS,
        lists::EXAMPLE_DIRECTORIES,
        lists::EXAMPLE_SUFFIXES,
        lists::NAMES_LIKE_EXAMPLES,
        lists::COMMAND_EXTENSIONS,
        lists::TEST_CLUSTERS,
        lists::UPLOAD_COMMANDS,
        lists::KUBERNETES_VERSION_KEYS,
        lists::MACHINE_PATHS,
        lists::INSTALLER_APIS,
        lists::VALIDATION_COMMANDS,
        lists::DISTRIBUTIONS,
        lists::ROOT_NAMES,
        lists::CONTROLLER_SETTINGS,
        lists::ROUTE_KINDS,
        lists::ANCHOR_HOLDERS,
        lists::VERSION_KEYS,
        lists::STRING_VERSION_KEYS,
        lists::COMMON_KEYS,
    ];
    let source = include_str!("../../src/heuristics/words.rs");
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
