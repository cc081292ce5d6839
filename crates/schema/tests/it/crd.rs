use kubeapi::Release;
use schema::{CrdChecks, Violation, validate_crd};

use crate::{assert_reports, cases, crd_text, parse};

fn validate(text: &str, checks: CrdChecks) -> Vec<Violation> {
    validate_crd(&parse(text), Release(34), checks)
}

#[test]
fn names_and_versions() {
    for [from, to, expected] in cases(
        r"
        widgets. | widget. | name the CRD `widgets.example.org`
        example.org | example | at least one dot
        example.org | example.k8s.io | approval annotation
        group: example.org | group: UNKNOWN
        Cluster | Namespace | did you mean `Namespaced`?
        kind: Widget | kind: Widget, shortNames: [W] | DNS-1035
        storage: true | storage: false | exactly one version
        name: v1 | name: v1.0 | DNS-1035
        Cluster | Cluster\n  conversion: {strategy: Webhook, webhook: {conversionReviewVersions: [v1]}} | clientConfig
        name: v1 | name: v1\n    selectableFields: [{jsonPath: .other}] | invalid path
        name: v1 | name: v1\n    additionalPrinterColumns: [{name: a, type: int, jsonPath: .a}] | must be one of",
    ) {
        let text = crd_text("{type: string}").replace(from, &to.replace(r"\n", "\n"));
        assert_reports(&validate(&text, CrdChecks::Structure), expected);
    }
}

#[test]
fn schemas_must_be_structural() {
    for [schema, expected] in cases("
        {} | must not be empty for specified object fields
        {type: UNKNOWN}
        {type: array} | items: Required value
        {type: array, items: {type: string, maxLength: a}} | cannot unmarshal string
        {type: string, $ref: a} | $ref is not supported
        {type: string, anyOf: [{type: string}]} | must be empty to be structural
        {x-k-int-or-string: true, anyOf: [{type: integer}, {type: string}]}
        {type: object, properties: {a: {type: string}}, additionalProperties: false} | mutual exclusive
        {type: array, x-k-list-type: set, items: {type: object}} | must be atomic
        {type: array, x-k-list-type: map, x-k-list-map-keys: [a], items: {type: object, properties: {a: {type: string}}}} | must have a default") {
        assert_reports(&validate(&crd_text(schema), CrdChecks::Structure), expected);
    }
}

#[test]
fn only_full_checks_compile() {
    for [schema, expected] in cases(
        r#"
        {type: string, pattern: "(?!a)"} | must be a valid regular expression
        {type: string, default: 1} | must be of type string
        {type: object, default: {a: 1}} | must not have unknown fields
        {type: integer, default: 1, x-k-validations: [{rule: self > 1}]} | failed rule
        {type: object, x-k-validations: [{rule: has(self.a)}]} | undefined field 'a'
        {type: string, x-k-validations: [{rule: self}]} | must evaluate to a bool
        {type: object, x-k-validations: [{rule: "true", fieldPath: .a}]} | must be a valid path
        {type: array, items: {type: integer, x-k-validations: [{rule: self == oldSelf}]}} | uncorrelatable
        {type: array, items: {type: string, x-k-validations: [{rule: "self.contains('a')"}]}} | exceeds budget
        {type: array, maxItems: 9, items: {type: string, x-k-validations: [{rule: "self.contains('a')"}]}}"#,
    ) {
        assert_reports(&validate(&crd_text(schema), CrdChecks::Structure), "");
        assert_reports(&validate(&crd_text(schema), CrdChecks::Full), expected);
    }
}
