use kubeapi::Release;
use schema::{Apply, Options};

use crate::{assert_reports, cases, custom, options, widget};

#[test]
fn each_fault_gives_one_violation() {
    for [schema, value, expected] in cases(
        r#"
        {type: string, enum: [a]} | 1 | expected string
        {type: string, enum: [Always]} | always | did you mean `Always`?
        {type: string} | null | must be of type string: "null"
        {type: string, nullable: true} | null
        {type: string, default: a} | null
        {type: string, maxLength: 1} | é
        {type: integer, minimum: 1, exclusiveMinimum: true} | 1 | should be greater than 1
        {type: number, multipleOf: 0.1} | 0.3
        {x-k-int-or-string: true, anyOf: [{type: integer}, {type: string}]} | true | integer,string
        {type: string, allOf: [{minLength: 2}]} | a | at least 2 chars
        {type: object, oneOf: [{required: [a]}, {required: [b]}]} | {} | Found none valid
        {type: string, oneOf: [{pattern: a}, {pattern: b}]} | ab | Found 2 valid
        {type: string, not: {enum: [a]}} | a | (not)
        {type: array, items: {type: string}, not: {items: {enum: [a]}}} | [UNKNOWN]
        {type: array, items: {type: string}, x-k-list-type: set} | [a, a] | duplicate entries for key [="a"]
        {type: object, required: [a], properties: {a: {type: string, default: b}}} | {}
        {type: object, required: [a], properties: {a: {type: string}}} | {UNKNOWN: b}
        {type: object, properties: {a: {type: string}}} | {b: null} | UnknownField
        {type: object} | {a: 1} | IgnoredField
        {x-k-preserve-unknown-fields: true, properties: {a: {properties: {b: {}}}}} | {a: {c: 1}, d: 1} | IgnoredField
        {type: object, x-k-embedded-resource: true} | {apiVersion: v1} | spec.kind: Required value
        {type: integer, x-k-validations: [{rule: self > 1, messageExpression: '"is " + string(self)'}]} | 1 | is 1
        {type: array, items: {type: integer}, x-k-validations: [{rule: "self[0] > 1"}]} | [UNKNOWN]
        {type: integer, x-k-validations: [{rule: self.a}]} | 1 | NotValidated"#,
    ) {
        assert_reports(
            &custom(schema).validate(&widget(value), &options()),
            expected,
        );
    }
}

#[test]
fn formats_accept_and_reject() {
    for [format, valid, invalid] in cases(
        "
        byte | YQ== | YQ
        cidr | 10.0.0.0/8 | 10.0.0.0/33
        creditcard | 4111-1111-1111-1111 | 4111-1111-1111-1112
        date | 2024-02-29 | 2023-02-29
        date-time | 2024-01-01t10:00:00.5+01:00 | 2024-01-01T10:00:00
        duration | 3 days | 3 years
        email | a@example.org | example.org
        hostname | a-b.example.org | a_b.example.org
        ipv4 | 010.0.0.1 | 10.0.0
        ipv6 | ::1 | 10.0.0.1
        isbn10 | 0306406152 | 0306406153
        isbn13 | 978-0306406157 | 978-0306406158
        k8s-short-name | a-b | a.b
        mac | 00:11:22:33:44:55 | 00:11:22
        uri | https://example.org/a?b=% | example.org/a
        uuid4 | 01234567-89ab-4def-8123-456789abcdef | 01234567-89ab-3def-8123-456789abcdef",
    ) {
        let schema = custom(&format!("{{type: string, format: {format}}}"));
        for (value, expected) in [(valid, ""), (invalid, format)] {
            assert_reports(
                &schema.validate(&widget(&format!("'{value}'")), &options()),
                expected,
            );
        }
    }
}

#[test]
fn client_side_apply_prunes_before_it_validates() {
    let schema =
        custom("{type: object, properties: {a: {type: string}, b: {type: string, default: c}}}");
    let object = widget("{a: null, z: 1}");
    assert_reports(
        &schema.validate(&object, &options().with_apply(Apply::ClientSide)),
        "unknown field \"spec.z\"",
    );
    assert_eq!(schema.normalize(&object), widget("{b: c}"));
}

#[test]
fn updates_ratchet_unchanged_values_and_correlate_map_lists() {
    let items = "{type: object, properties: {key: {type: string}, small: {type: integer, maximum: 1}, \
        odd: {type: integer, x-k-validations: [{rule: self % 2 == 1}]}, \
        fixed: {type: integer, x-k-validations: [{rule: self == oldSelf, message: immutable}]}}}";
    for [list_type, release, old, new, expected] in cases(
        "
        map | 1.34 | [{key: a, small: 2, odd: 2}] | [{key: b}, {key: a, small: 2, odd: 2}]
        map | 1.29 | [{key: a, small: 2}] | [{key: a, small: 2}] | less than
        map | 1.34 | [{key: a, small: 2}] | [{key: a, small: 3}] | less than
        map | 1.34 | [{key: a, odd: 2}] | [{key: a, odd: 4}] | failed rule
        map | 1.34 | [{key: a, fixed: 1}] | [{key: b, fixed: 3}, {key: a, fixed: 2}] | immutable
        map | 1.34 | [{key: a, fixed: UNKNOWN}] | [{key: a, fixed: 2}]
        atomic | 1.34 | [{odd: 2}] | [{odd: 2}]
        atomic | 1.34 | [{odd: 2}] | [{odd: 2}, {}] | failed rule",
    ) {
        let schema = custom(&format!(
            "{{type: array, x-k-list-type: {list_type}, x-k-list-map-keys: [key], items: {items}}}"
        ));
        assert_reports(
            &schema.validate_update(
                &widget(new),
                &widget(old),
                &Options::new(Release::parse(release).unwrap()),
            ),
            expected,
        );
    }
}
