//! Results that are computed once or lazily must behave like fresh ones.

use std::sync::Arc;

use helm::chart::File;
use helm::{Chart, Compiled, Data, Options};

/// Renders a template twice, in a chart whose file `crds/a.yaml` is in the variable `$text`.
fn render(crd: &str, template: &str) -> String {
    let files = |name: &str, text: &str| {
        Arc::new(vec![File {
            name: name.into(),
            data: text.into(),
        }])
    };
    let template = format!(r#"{{{{ $text := .Files.Get "crds/a.yaml" }}}}{template}"#);
    let mut chart = Chart {
        metadata: Data::map(),
        files: files("crds/a.yaml", crd),
        templates: files("templates/a", &template),
        ..Chart::default()
    };
    chart.metadata.set("Name", Data::text("c"));

    let compiled = Compiled::new(Arc::new(chart)).unwrap();
    let run = || compiled.render(&Data::map().to_map(), &Options::default());
    let texts = run().unwrap().texts;
    assert_eq!(texts, run().unwrap().texts);
    String::from_utf8(texts["c/templates/a"].clone()).unwrap()
}

#[test]
fn a_crd_file_parses_like_any_text() {
    for crd in [
        "kind: A\nspec: {b: [1, yes]}\n",
        "spec: {}\n",
        "spec: 1\n",
        "- a\n",
        "a: b: c\n",
    ] {
        assert_eq!(
            render(crd, "{{ fromYaml $text | toJson }}"),
            render(crd, r#"{{ print $text "\n" | fromYaml | toJson }}"#)
        );
    }
    assert_eq!(
        render("spec: {a: 1}", r#"{{ (fromYaml "spec: {a: 2}").spec.a }}"#),
        "2"
    );
}

#[test]
fn each_parsed_crd_is_a_copy() {
    let template = r#"{{ set (fromYaml $text).spec "b" 2 }} {{ (fromYaml $text).spec }}"#;
    assert_eq!(render("spec: {a: 1}", template), "map[a:1 b:2] map[a:1]");
}

#[test]
fn a_changed_map_is_printed_again() {
    let template = r#"{{ $m := dict "a" 1 }}{{ toYaml $m }}, {{ set $m "a" "1" | toYaml }}"#;
    assert_eq!(render("", template), r#"a: 1, a: "1""#);
}
