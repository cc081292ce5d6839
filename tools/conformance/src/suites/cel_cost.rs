//! The CEL costs recorded in `apiext_cases.jsonl`. Ours must never be higher.

use std::cmp::Ordering;
use std::path::Path;

use cel::{Decl, Env, Value};
use harness::lines;
use serde_json::Value as Json;

use crate::ratchet::Outcome;
use crate::renderer::Renderer;

/// The API server's request size limit, less a pair of quotes or brackets.
const MAX_CONTENT: u64 = (3 << 20) - 2;

/// Requires each runtime cost and estimate to be at most the server's.
pub fn bounded(vectors: &Path, _: &dyn Renderer) -> Result<Vec<Outcome>, String> {
    run(vectors, Ordering::is_le)
}

/// Requires each runtime cost and estimate to equal the server's.
pub fn exact(vectors: &Path, _: &dyn Renderer) -> Result<Vec<Outcome>, String> {
    run(vectors, Ordering::is_eq)
}

fn run(vectors: &Path, accept: fn(Ordering) -> bool) -> Result<Vec<Outcome>, String> {
    let rows: Vec<Json> = lines::read(&vectors.join("apiext_cases.jsonl"))?;
    let mut outcomes = Vec::new();
    for row in rows.iter().filter(|row| row["status"] == "complete") {
        let estimate = row["test"] == "TestCelEstimatedCostStability";
        for (source, expected) in row["case"]["expectCost"].as_object().into_iter().flatten() {
            let result = cost(&row["case"], source, estimate).and_then(|cost| {
                let accepted = accept(Some(cost).cmp(&expected.as_u64()));
                accepted
                    .then_some(())
                    .ok_or(format!("{cost}, expected {expected}"))
            });
            let kind = if estimate { "estimate" } else { "runtime" };
            outcomes.push(Outcome::new(format!("{kind}/{source}"), result));
        }
    }
    Ok(outcomes)
}

fn cost(case: &Json, source: &str, estimate: bool) -> Result<u64, String> {
    let (decl, _) = declare(&case["schema"]["$schema"]);
    let env = Env::kubernetes_stored(36).variable("self", decl.clone());
    let program = env
        .compile(source)
        .map_err(|error| error.message().to_owned())?;
    if estimate {
        return Ok(program.estimated_cost());
    }
    let node = yaml::from_json(&case["obj"].to_string(), yaml::Span::NONE.file)
        .map_err(|error| error.to_string())?;
    let evaluation = program.eval(&[("self", Value::from_typed_node(&node, &decl))]);
    match evaluation.result.map(|value| value.as_bool()) {
        Ok(Some(true)) => Ok(evaluation.cost),
        other => Err(format!("{other:?}")),
    }
}

/// Returns a schema's declaration and the minimum size of its JSON.
fn declare(schema: &Json) -> (Decl, u64) {
    let text = |key: &str| schema[key].as_str().unwrap_or_default();
    let strings =
        |key: &str| serde_json::from_value::<Vec<String>>(schema[key].clone()).unwrap_or_default();
    let sized = |decl: Decl, key: &str, element: u64| {
        (
            decl.with_max_size(schema[key].as_u64().unwrap_or(MAX_CONTENT / element)),
            2,
        )
    };
    match (text("type"), text("format")) {
        ("boolean", _) => (Decl::bool(), 4),
        ("integer", _) => (Decl::int(), 1),
        ("number", _) => (Decl::double(), 1),
        (_, "byte") => sized(Decl::bytes(), "maxLength", 1),
        (_, "duration") => (Decl::duration().with_max_size(32), 3),
        (_, "date") => (Decl::date().with_max_size(12), 12),
        (_, "date-time") => (Decl::date_time().with_max_size(32), 21),
        ("string", _) => {
            let longest = strings("enum").iter().map(|value| value.len() as u64).max();
            let size = schema["maxLength"]
                .as_u64()
                .map(|length| length * 4)
                .or(longest);
            (Decl::string().with_max_size(size.unwrap_or(MAX_CONTENT)), 2)
        }
        ("array", _) => {
            let (item, size) = declare(&schema["items"]);
            let list = match text("x-kubernetes-list-type") {
                "set" => Decl::set(item),
                "map" => Decl::map_list(item, strings("x-kubernetes-list-map-keys")),
                _ => Decl::list(item),
            };
            sized(list, "maxItems", size + 1)
        }
        ("object", _) if schema["additionalProperties"].is_object() => {
            let (value, size) = declare(&schema["additionalProperties"]);
            sized(Decl::map(value), "maxProperties", size + 6)
        }
        ("object", _) => {
            let metadata = Decl::object(
                "Metadata",
                ["name", "generateName"].map(|name| (name, Decl::string())),
            );
            let mut fields = vec![
                ("apiVersion", Decl::string()),
                ("kind", Decl::string()),
                ("metadata", metadata),
            ];
            let mut minimum = 2;
            for (name, property) in schema["properties"].as_object().into_iter().flatten() {
                let (decl, size) = declare(property);
                fields.push((name, decl));
                if strings("required").contains(name) && property["default"].is_null() {
                    minimum += name.len() as u64 + size + 4;
                }
            }
            (Decl::object("Object", fields), minimum)
        }
        _ => (Decl::dynamic().with_max_size(MAX_CONTENT), 1),
    }
}
