//! Evaluation: libraries, schemas and unknown values.

use cel::{Env, EvalError, Value};

use crate::eval;

#[test]
fn kubernetes_libraries() {
    for source in include_str!("libraries.cel").lines() {
        assert_eq!(eval(source), Ok(true), "{source}");
    }
}

#[test]
fn nodes_follow_their_declaration() {
    for source in [
        "self.max__dash__surge == 2 && self.__namespace__ == 'shop'",
        "self.ratio / 2.0 == 1.5 && self.timeout == duration('24h')",
        "!has(self.unset) && self.?unset.orValue('x') == 'x'",
        "self.zones == ['b', 'a'] && ['b', 'a'] != self.zones",
        "self.zones + ['c', 'a'] == ['c', 'b', 'a']",
        "self.ports == self.ports.reverse()",
        "(self.ports + self.extra).map(p, p.port) == [1, 3]",
    ] {
        assert_eq!(eval(source), Ok(true), "{source}");
    }
}

#[test]
fn results_that_depend_on_unknown_values_are_undecided() {
    for source in [
        "self.secret.size() > 3",
        "self.secret == 'a' ? true : false",
        "self.secret == 'a' || 1 / 0 == 1",
        "1 / 0 == 1 || self.secret == 'a'",
        "self.?secret.orValue('') == ''",
        "'db' in self.names",
        "self.names == ['db', 'web']",
        "self.names.all(n, n != '')",
        "self.names.exists_one(n, n == 'web')",
        "self.names.join() == ''",
        "self.names.isSorted()",
        "'%s'.format([self.names]) == ''",
        "has(self.labels.team)",
        "self.labels.all(k, k == 'app')",
        "authorizer.group('').resource('pods').check('get').allowed()",
        "authorizer.requestResource.check('get').allowed()",
    ] {
        assert_eq!(eval(source), Err(EvalError::Undecided), "{source}");
    }
}

#[test]
fn irrelevant_unknown_values_are_ignored() {
    for source in [
        "has(self.secret)",
        "self.secret == 'a' || true",
        "'web' in self.names && self.names.size() == 2",
        "self.names != ['a', 'b']",
        "self.names.exists(n, n == 'web')",
        "self.labels.app == 'web'",
    ] {
        assert_eq!(eval(source), Ok(true), "{source}");
    }
}

#[test]
fn runtime_errors_use_upstream_wording() {
    for (source, message) in [
        ("self.unset == ''", "no such key: unset"),
        ("self.zones[2] == ''", "index out of bounds: 2"),
        ("self.?unset.value() == ''", "optional.none() dereference"),
    ] {
        assert_eq!(eval(source).unwrap_err().to_string(), message);
    }
}

#[test]
fn a_deferred_error_is_raised_only_when_read() {
    let error = EvalError::Failed("broken".into());
    let variables = [(
        "v",
        Value::object([("a", true.into()), ("b", Err(error.clone()).into())]),
    )];
    let run = |source| {
        Env::flux()
            .parse(source)
            .unwrap()
            .eval(&variables)
            .result
            .err()
    };
    assert_eq!(run("v.a"), None);
    assert_eq!(run("v.b"), Some(error));
}
