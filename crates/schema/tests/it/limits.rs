use schema::{CrdChecks, ViolationKind, validate_crd};

use crate::{assert_reports, crd_text, custom, options, parse, widget};

fn nest(template: &str, innermost: &str, levels: usize) -> String {
    (0..levels).fold(innermost.to_owned(), |inner, _| {
        template.replace('@', &inner)
    })
}

#[test]
fn deep_nesting_is_refused() {
    let schema = nest("{type: array, items: @}", "{type: string}", 150);
    assert_reports(
        &custom(&schema).validate(&widget(&nest("[@]", "a", 150)), &options()),
        "nested deeper",
    );
    assert_reports(
        &validate_crd(
            &parse(&crd_text(&schema)),
            options().release,
            CrdChecks::Full,
        ),
        "nested deeper",
    );
}

#[test]
fn multiplying_defaults_are_refused() {
    let schema = nest(
        "{type: array, default: [null, null, null, null], items: @}",
        "{type: string}",
        30,
    );
    assert_reports(
        &custom(&schema).validate(&widget("null"), &options()),
        "validation steps",
    );
}

#[test]
fn a_huge_pattern_is_refused() {
    let schema = format!("{{type: string, pattern: '{}'}}", r"\pL{1000}".repeat(20));
    assert_reports(
        &custom(&schema).validate(&widget("a"), &options()),
        "validation steps",
    );
}

#[test]
fn violations_are_capped() {
    let object = widget(&format!("[{}]", "1,".repeat(1_000)));
    let found = custom("{type: array, items: {type: string}}").validate(&object, &options());
    assert_eq!(found.len(), 101);
    assert_eq!(found[100].kind, ViolationKind::NotValidated);
}
