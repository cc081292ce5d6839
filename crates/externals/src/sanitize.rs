//! The parts of manifests that may be committed.

use std::collections::{BTreeMap, BTreeSet};

use config::internal::record::Root;
use kubeapi::internal::redact::credentials;
use serde_json::{Map, Value, json};

use crate::item::{array, text};

/// The fields of a Kustomization that can hold arbitrary values.
const FREE_FORM: [&str; 4] = [
    "patches",
    "patchesStrategicMerge",
    "patchesJson6902",
    "commonMetadata",
];

/// The label that assigns an object to a set of controllers.
const SHARD: &str = "sharding.fluxcd.io/key";

/// Returns the strings of a map, except those that contain a URL with credentials.
pub fn values(map: &Value) -> BTreeMap<String, String> {
    let entries = map.as_object().into_iter().flatten();
    entries
        .filter_map(|(key, value)| Some((key.clone(), value.as_str()?.to_owned())))
        .filter(|(_, value)| credentials(value).is_empty())
        .collect()
}

/// Reduces a Kustomization or source to its identity and the harmless parts of its `spec`.
pub fn root(object: &Value, with_values: bool) -> Option<Root> {
    let mut spec = object["spec"].as_object()?.clone();

    let mut omitted = BTreeSet::new();
    for field in FREE_FORM {
        if spec
            .get(field)
            .is_some_and(|value| !with_values || may_hold_secret(value))
        {
            spec.remove(field);
            omitted.insert(field.to_owned());
        }
    }

    let mut variables = BTreeSet::new();
    if let Some(Value::Object(post_build)) = spec.get_mut("postBuild")
        && let Some(inline) = post_build.remove("substitute")
    {
        let kept = if with_values {
            values(&inline)
        } else {
            BTreeMap::new()
        };
        let names = inline.as_object().into_iter().flat_map(Map::keys);
        variables.extend(names.filter(|name| !kept.contains_key(*name)).cloned());
        if !kept.is_empty() {
            post_build.insert("substitute".into(), json!(kept));
        }
    }

    let mut manifest = pick(object, &["apiVersion", "kind"]);
    manifest["metadata"] = pick(&object["metadata"], &["name", "namespace"]);
    if let Some(shard) = object["metadata"]["labels"].get(SHARD) {
        manifest["metadata"]["labels"] = json!({ SHARD: shard });
    }
    manifest["spec"] = spec.into();
    for pointer in ["/spec/url", "/spec/endpoint", "/spec/sts/endpoint"] {
        if let Some(Value::String(url)) = manifest.pointer_mut(pointer) {
            *url = without_credentials(url);
        }
    }

    manifest.sort_all_objects();
    let manifest = yaml::from_json(&manifest.to_string(), yaml::FileId::NONE).ok()?;
    Some(Root {
        manifest,
        variables,
        omitted,
    })
}

/// Whether patches may set a Secret's value. A target can select a Secret without naming its kind.
fn may_hold_secret(value: &Value) -> bool {
    let json = value.to_string();
    let is_untyped = |patch: &Value| {
        // The kind of a target is a regular expression.
        let kind = text(&patch["target"]["kind"]);
        patch["target"].is_object() && (kind.is_empty() || !kind.chars().all(char::is_alphanumeric))
    };

    json.split(|c: char| !c.is_ascii_alphanumeric())
        .any(|word| word == "Secret")
        || array(value).iter().any(is_untyped)
        || !credentials(&json).is_empty()
}

/// Removes the query and the user, unless that is the account of an SSH address.
pub fn without_credentials(url: &str) -> String {
    let (scheme, rest) = url.split_at(url.find("://").map_or(0, |at| at + 3));

    // A password may have an unescaped `#`, and a token an `@`, so either side may be secret.
    let (rest, query) = rest.split_once(['?', '#']).unwrap_or((rest, ""));
    if query.contains('@') {
        return format!("{scheme}withheld.invalid");
    }

    match rest.rsplit_once('@') {
        Some((user, address)) if scheme != "ssh://" || user.contains(':') => {
            format!("{scheme}{address}")
        }
        _ => format!("{scheme}{rest}"),
    }
}

/// Returns what validation needs of a CRD, as one line of JSON.
pub fn crd(object: &Value) -> String {
    let fields = [
        "name",
        "served",
        "storage",
        "deprecated",
        "deprecationWarning",
        "schema",
        "subresources",
    ];
    let mut versions = Vec::new();
    for version in array(&object["spec"]["versions"]) {
        let mut version = pick(version, &fields);
        if let Some(schema) = version.pointer_mut("/schema/openAPIV3Schema") {
            remove_prose(schema);
        }
        versions.push(version);
    }

    let mut manifest =
        json!({"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition"});
    manifest["metadata"] = pick(&object["metadata"], &["name"]);
    manifest["spec"] = pick(
        &object["spec"],
        &["group", "names", "scope", "preserveUnknownFields"],
    );
    manifest["spec"]["versions"] = versions.into();

    manifest.sort_all_objects();
    manifest.to_string()
}

/// Removes the documentation, which is most of a schema. A property may have the same names.
fn remove_prose(schema: &mut Value) {
    let Some(schema) = schema.as_object_mut() else {
        return;
    };
    schema.retain(|key, _| !matches!(key.as_str(), "description" | "example" | "externalDocs"));

    for (key, value) in schema {
        match (key.as_str(), value) {
            ("properties", Value::Object(fields)) => fields.values_mut().for_each(remove_prose),
            ("items" | "additionalProperties", nested) => remove_prose(nested),
            _ => {}
        }
    }
}

fn pick(object: &Value, keys: &[&str]) -> Value {
    let entries = keys
        .iter()
        .filter_map(|key| Some(((*key).to_owned(), object.get(key)?.clone())));
    Value::Object(entries.collect())
}
