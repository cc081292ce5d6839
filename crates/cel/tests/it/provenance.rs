//! Every operation propagates the union of its operands' facts.

use cel::{Env, Facts, Value};

/// Evaluates with `a`, `b` and `c` carrying the facts 1, 2 and 3.
fn facts(source: &str) -> Vec<u32> {
    let variables = [("a", 1), ("b", 2), ("c", 3)].map(|(name, fact)| {
        (
            name,
            Value::from(fact.to_string()).with_facts(Facts::single(fact)),
        )
    });
    let program = Env::unrestricted().parse(source).unwrap();
    let value = program
        .eval(&variables)
        .result
        .unwrap_or_else(|error| panic!("{source}: {error}"));
    value.facts().as_slice().to_vec()
}

#[test]
fn operations_propagate_the_union() {
    for source in [
        "a + b",
        "int(a) * -int(b)",
        "a < b",
        "[a] == [b]",
        "a in [b]",
        "size([a, b])",
        "'%s%s'.format([a, {'k': [b]}])",
        "base64.encode(bytes(a + b))",
        "[a, b].join()",
        "a.split(b)[0]",
        "a.matches(b)",
        "quantity(a).add(int(b)).asInteger()",
        "{a: b}",
        "{a: b}['1']",
        "['x', b][int(a)]",
        "has({a: 1, b: 2}.k)",
        "a == '1' ? b : c",
        "a == '' || b == '2' || c == ''",
        "int(a) / 0 == 1 || b == '2'",
        "[a].map(x, x + b)",
        "[a, b].filter(x, x == '')",
        "[a, b].all(x, x != '')",
        "[a, b].exists_one(x, x == '')",
        "[0, 1].sortBy(i, [a, b][i])[0]",
        "{a: 1}.transformMap(k, v, b)",
        "[a].transformMapEntry(i, v, {v: b})",
        "optional.of(a).optMap(x, x + b)",
        "{}[?a].orValue(b)",
        "[?{}[?a], b]",
    ] {
        assert_eq!(facts(source), [1, 2], "{source}");
    }
}

#[test]
fn selection_ignores_other_elements() {
    for source in [
        "{'x': a, 'y': b}.x",
        "[[a, b], c][0][0]",
        "[a, b].map(x, x + '!')[0]",
    ] {
        assert_eq!(facts(source), [1], "{source}");
    }
    assert!(facts("[a, 'constant'][1]").is_empty());
}
