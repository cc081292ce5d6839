use schema::{Schema, catalog_path};

use crate::{assert_reports, cases, options, parse, widget};

#[test]
fn json_schema_keywords() {
    for [spec, value, expected] in cases(
        "
        {properties: {name: {}}} | {nmae: a}
        {properties: {name: {}}, additionalProperties: false} | {nmae: a} | did you mean `name`?
        {items: {type: [string, 'null']}} | [a, null]
        {const: a} | b | Unsupported value
        {exclusiveMinimum: 1} | 1 | greater than 1
        {$ref: '#/definitions/text'} | 1 | must be of type string
        {$ref: '#'} | {spec: {spec: {}}}
        {$ref: other.json} | 1 | NotValidated
        {$ref: '#/properties/spec'} | 1 | NotValidated
        {anyOf: [{$ref: '#/properties/spec'}, {$ref: '#/properties/spec'}]} | 1 | NotValidated
        {not: {if: {}}} | 1 | NotValidated",
    ) {
        let source = parse(&format!(
            "{{additionalProperties: false, definitions: {{text: {{type: string}}}}, properties: {{spec: {spec}}}}}"
        ));
        let schema = Schema::from_json_schema(&yaml::to_json(&source)).unwrap();
        assert_reports(&schema.validate(&widget(value), &options()), expected);
    }
}

#[test]
fn unusable_files_are_errors() {
    for (text, expected) in [
        ("<html>", "not valid JSON"),
        ("[]", "not a JSON object"),
        (&" ".repeat(17 << 20), "larger than"),
    ] {
        assert!(
            Schema::from_json_schema(text)
                .unwrap_err()
                .to_string()
                .contains(expected)
        );
    }
}

#[test]
fn catalog_paths_stay_inside_the_catalog() {
    assert_eq!(
        catalog_path("example.org/v1", "MyKind").unwrap(),
        "example.org/mykind_v1.json"
    );
    for (api_version, kind) in [
        ("../v1", "A"),
        ("/v1", "A"),
        ("a.b/../v1", "A"),
        ("a.b/v1", "../A"),
    ] {
        assert_eq!(catalog_path(api_version, kind), None);
    }
}
