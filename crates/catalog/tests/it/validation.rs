//! The conditions of operators. Each has examples in `validation/`, in a file of the same name.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use catalog::Resource;
use catalog::internal::{Catalog, Objection, Release, Undecided};
use yaml::{Node, SourceMap};

fn parse(text: &str) -> Node {
    yaml::manifest_to_json(text, yaml::FileId(0), false).unwrap()
}

/// Evaluates an example: a `spec` with the further keys `KIND`, `NAME` and `OLD`.
fn objections<'a>(
    catalog: &'a Catalog,
    group: &str,
    kind: &str,
    example: &Node,
) -> Vec<Objection<'a>> {
    let kind = example.str_at(&["KIND"]).unwrap_or(kind);
    let name = example.str_at(&["NAME"]).unwrap_or("one");
    let manifest = |spec: &Node| {
        Node::map([
            ("kind", Node::string(kind)),
            ("metadata", Node::map([("name", Node::string(name))])),
            ("spec", spec.clone()),
        ])
    };

    let object = Resource {
        group,
        kind,
        namespace: "shop",
        name,
        node: &manifest(example),
    };
    catalog.objections(object, example.get("OLD").map(manifest).as_ref())
}

fn items<'a>(node: &'a Node, path: &[&str]) -> &'a [Node] {
    node.path(path).map_or(&[], Node::items)
}

/// Returns the name of each condition of a file, with the first kind of its entry.
fn conditions(file: &Node) -> BTreeSet<(&str, &str)> {
    let mut found = BTreeSet::new();
    for entry in items(file, &["kinds"]) {
        let kinds = entry.get("kind").unwrap();
        let kind = kinds.items().first().unwrap_or(kinds).as_str().unwrap();
        for list in ["refuses", "refusesUpdates"] {
            for condition in items(entry, &["validation", list]) {
                found.insert((condition.str_at(&["name"]).unwrap(), kind));
            }
        }
    }
    found
}

#[test]
fn each_condition_refuses_and_accepts_its_examples() {
    let mut wrong = Vec::new();
    for file in fs::read_dir("data/validation").unwrap() {
        let path = file.unwrap().path();
        let group = path.file_stem().unwrap().to_str().unwrap();
        let text = fs::read_to_string(&path).unwrap();
        let sources = SourceMap::new();
        let catalog = Catalog::parse([(group, text.as_str())], &sources)
            .unwrap_or_else(|error| panic!("{:?}: {error}", error.location(&sources)));

        let examples = Path::new("tests/it/validation").join(path.file_name().unwrap());
        let examples = parse(&fs::read_to_string(examples).unwrap());
        let data = parse(&text);
        let conditions = conditions(&data);
        assert_eq!(conditions.len(), examples.entries().len(), "{group}");

        for (name, kind) in conditions {
            for (list, is_refused) in [("refused", true), ("accepted", false)] {
                let examples = items(&examples, &[name, list]);
                assert!(!examples.is_empty(), "{name} has no {list} example");

                for (index, example) in examples.iter().enumerate() {
                    let found = objections(&catalog, group, kind, example);
                    let has_finding = found.iter().any(|it| it.condition.name.value == name);
                    if has_finding != is_refused || found.iter().any(|it| it.undecided.is_some()) {
                        wrong.push(format!("{name}: {list}[{index}]"));
                    }
                }
            }
        }
    }
    assert_eq!(wrong, [""; 0]);
}

/// Parses a file with one condition on `spec.size` of a Queue.
fn with_condition(validation: &str, condition: &str) -> Result<Catalog, config::Error> {
    let condition = format!("{{name: n, field: spec.size, problem: p, help: h, {condition}}}");
    let validation = format!("{{effect: e, refuses: [{condition}], {validation}}}");
    let text = format!(
        "version: 1\nkinds: [{{group: example.org, kind: Queue, validation: {validation}}}]"
    );
    Catalog::parse([("a.yaml", text.as_str())], &SourceMap::new())
}

#[test]
fn a_condition_that_cannot_be_evaluated_is_undecided() {
    let catalog = with_condition("", "when: self > 3").unwrap();
    let outcomes = |size: Node| {
        let found = objections(
            &catalog,
            "example.org",
            "Queue",
            &Node::map([("size", size)]),
        );
        Vec::from_iter(found.iter().map(|it| it.undecided))
    };

    assert_eq!(outcomes(Node::int(4)), [None]);
    assert!(outcomes(Node::int(3)).is_empty());
    assert!(outcomes(Node::string("")).is_empty());
    assert_eq!(outcomes(Node::string("large")), [Some(Undecided::Failed)]);

    let unknown = Node::string(yaml::unknown::marker("SIZE"));
    assert_eq!(outcomes(unknown), [Some(Undecided::UnknownValue)]);
    let many = Node::seq(vec![Node::int(1); 2000]);
    assert_eq!(outcomes(many), [Some(Undecided::TooExpensive)]);
}

#[test]
fn the_release_decides() {
    for (range, release, expected) in [
        (">=1.5", Release::of_image("1.5.0"), Some(true)),
        (">=1.5", Release::of_image("1.4.9"), Some(false)),
        (">=1.5", Release::of_chart("0.3.0"), Some(true)),
        (">=1.5", None, Some(true)),
        ("<1.5", None, None),
    ] {
        let versions = format!("versions: '{range}', chartVersions: '>=0.3'");
        let catalog = with_condition("controller: cert-manager", &versions).unwrap();
        let found = objections(&catalog, "example.org", "Queue", &parse("size: 1"));
        assert_eq!(
            found[0].condition.is_in(release.as_ref()),
            expected,
            "{range}"
        );
    }
}

#[test]
fn malformed_conditions_are_errors() {
    for (validation, condition, expected) in [
        ("controller: nobody", "", "unknown controller `nobody`"),
        ("", "versions: '>=1'", "needs a `controller`"),
        ("", "chartVersions: '>=1'", "needs `versions`"),
        (
            "",
            "when: oldObject.spec.size > self",
            "invalid CEL expression",
        ),
    ] {
        let error = with_condition(validation, condition).unwrap_err();
        assert!(error.to_string().contains(expected), "{error}");
        assert!(error.span.is_some());
    }
}
