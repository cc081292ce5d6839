//! Compiles and evaluates arbitrary CEL: no panic or hang, and provenance changes no outcome.
#![no_main]

use cel::{Decl, Env, Facts, Value};
use libfuzzer_sys::fuzz_target;
use yaml::Node;

fuzz_target!(|source: &str| {
    let text = Decl::string().with_max_size(1 << 20);
    let decl = Decl::object(
        "Spec",
        [
            ("n", Decl::int()),
            ("s", text.clone()),
            ("l", Decl::set(text).with_max_size(1 << 20)),
        ],
    );
    let node = Node::map([
        ("n", Node::int(3)),
        ("s", Node::string("é1")),
        ("l", Node::seq(["a", "b"].map(Node::string))),
    ]);
    let value = Value::from_typed_node(&node, &decl);
    for env in [Env::kubernetes_stored(37), Env::unrestricted()] {
        let env = env
            .variable("self", decl.clone())
            .variable("u", Decl::dynamic());
        let compiled = env.compile(source).or_else(|error| {
            assert!(error.to_string().contains(error.message()));
            env.parse(source)
        });
        let Ok(program) = compiled else { continue };
        program.estimated_cost();
        let run = |value| {
            let evaluation = program.eval(&[("self", value), ("u", Value::Unknown)]);
            (
                evaluation.result.map(|value| value.as_bool()),
                evaluation.cost,
            )
        };
        assert_eq!(
            run(value.clone()),
            run(value.clone().with_facts(Facts::single(1)))
        );
    }
});
