//! Parsing, type checking and environments.

use cel::Env;

use crate::env;

#[test]
fn errors_show_position_and_excerpt() {
    let error = env().compile("true &&\nself.zone == ''").unwrap_err();
    assert_eq!(
        error.to_string(),
        "ERROR: <input>:2:5: undefined field 'zone'\n | self.zone == ''\n | ....^"
    );
}

#[test]
fn errors_use_upstream_wording() {
    for (source, message) in [
        ("a = 1", "Syntax error: token recognition error at: '= '"),
        ("(true", "Syntax error: missing ')' at '<EOF>'"),
        ("has(self)", "invalid argument to has() macro"),
        ("namespace", "reserved identifier: namespace"),
        ("spec", "undeclared reference to 'spec' (in container '')"),
        (
            "1 == 1.0",
            "found no matching overload for '_==_' applied to '(int, double)'",
        ),
        ("[1, 'a']", "expected type 'int' but found 'string'"),
        ("duration('1d')", "invalid duration argument"),
        ("''.matches('(?=a)')", "invalid matches argument"),
    ] {
        let error = env().compile(source).unwrap_err();
        assert_eq!((error.message(), error.is_unsupported()), (message, false));
    }
}

#[test]
fn new_expressions_get_a_library_one_release_after_stored_ones() {
    for (minor, source) in [
        (29, "sets.contains([1], [1])"),
        (30, "isIP('')"),
        (31, "format.uri()"),
        (32, "[1].all(i, v, i < v)"),
        (33, "isSemver('')"),
        (34, "[1].sort()"),
        (37, "[1].includes(1)"),
    ] {
        assert!(Env::kubernetes(minor).compile(source).is_err(), "{source}");
        assert!(
            Env::kubernetes_stored(minor).compile(source).is_ok(),
            "{source}"
        );
        assert!(
            Env::kubernetes(minor + 1).compile(source).is_ok(),
            "{source}"
        );
    }
}

#[test]
fn flux_has_its_own_libraries() {
    assert!(Env::flux().compile("quantity('1')").is_err());
    assert!(Env::flux().compile("base64.encode(b'a')").is_ok());
    assert!(env().compile("base64.encode(b'a')").is_err());
}

#[test]
fn unbounded_sizes_count_only_in_modelled_releases() {
    let cost = |minor| {
        Env::kubernetes(minor)
            .compile("'n=' + string(1)")
            .unwrap()
            .estimated_cost()
    };
    assert!(cost(34) > cel::RUNTIME_BUDGET);
    assert_eq!((cost(33), cost(38)), (2, 2));
}

#[test]
fn the_estimate_uses_declared_sizes() {
    let program = env().compile("self.names.all(n, n.contains('a'))").unwrap();
    assert_eq!(program.estimated_cost(), 2 + 10 * (3 + 1 + 10) + 1);
}
