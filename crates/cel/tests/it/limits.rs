//! Expressions that would exhaust time, memory or the stack.

use cel::{Env, EvalError};

use crate::{env, eval};

#[test]
fn the_cost_limit_is_not_absorbed() {
    let source = "lists.range(600).all(a, lists.range(600).all(b, true)) || true";
    assert_eq!(eval(source), Err(EvalError::CostLimit));
}

#[test]
fn deep_nesting_is_unsupported_and_the_limit_fits_the_stack() {
    for (open, close) in [
        ("(", ")"),
        ("[", "]"),
        ("dyn(", ")"),
        ("[1].all(x, ", ")"),
        ("false ? true : ", ""),
    ] {
        let nested = |depth| format!("{}true{}", open.repeat(depth), close.repeat(depth));
        assert!(env().compile(&nested(98)).unwrap().eval(&[]).result.is_ok());
        assert!(env().compile(&nested(5000)).unwrap_err().is_unsupported());
    }
}

#[test]
fn operator_chains_have_upstreams_limit() {
    let chain = |length| format!("true{}", " == true".repeat(length));
    assert_eq!(eval(&chain(250)), Ok(true));
    assert_eq!(
        env().compile(&chain(251)).unwrap_err().message(),
        "max recursion depth exceeded"
    );
    assert_eq!(
        eval(&format!("[1]{} == [1]", ".map(x, x)".repeat(248))),
        Ok(true)
    );
}

#[test]
fn long_chains_compile_up_to_the_size_limit() {
    assert_eq!(eval(&["true"; 10_000].join(" && ")), Ok(true));
    let error = env().compile(&["true"; 20_000].join(" && ")).unwrap_err();
    assert!(
        error
            .message()
            .starts_with("expression code point size exceeds limit")
    );
}

#[test]
fn exponential_types_are_unsupported() {
    let source = format!("[1]{}", ".map(a, {a: a})".repeat(60));
    assert!(env().compile(&source).unwrap_err().is_unsupported());
}

#[test]
fn exponential_values_are_undecided() {
    for (seed, step) in [
        ("'a'", "a + a"),
        ("[1]", "a + a"),
        ("1", "[a, a]"),
        ("'aa'", "a.replace('a', a)"),
    ] {
        let source = format!(
            "[{seed}]{}.all(a, a == a)",
            format!(".map(a, {step})").repeat(60)
        );
        let result = Env::flux().parse(&source).unwrap().eval(&[]).result;
        assert_eq!(result.err(), Some(EvalError::Undecided), "{step}");
    }
}

#[test]
fn huge_regular_expressions_are_undecided() {
    assert_eq!(
        eval(r"'a'.matches(r'(\pL\pN\pL){1000}')"),
        Err(EvalError::Undecided)
    );
    assert_eq!(
        eval("'a'.matches('^[a-z]{1,63}(-[a-z]{1,63})*$')"),
        Ok(true)
    );
}
