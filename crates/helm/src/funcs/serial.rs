//! JSON and YAML functions. Helm's `toJson` and `fromJson` override Sprig's.

use std::cell::{Cell, OnceCell, RefCell};

use gotmpl::value::types::{ANY_MAP, ANY_SLICE};
use gotmpl::value::{List, Map, Str};
use gotmpl::{Args, Context, Failure, Functions, Value};
use rustc_hash::FxHashMap;
use yaml::{FileId, Node};

use super::templates::Rendering;
use super::{ANY, TEXT, charged_string, limits};
use crate::data::Data;
use crate::json::{self, Style};
use crate::tree;

const HTML: Style = Style {
    html: true,
    pretty: false,
};
const PRETTY: Style = Style {
    html: true,
    pretty: true,
};

/// The prefix that sigs.k8s.io/yaml adds to JSON errors.
const DECODING: &str = "error unmarshaling JSON: while decoding JSON: ";

pub(super) fn add(all: &mut Functions) {
    writing(all, "toJson", |_, value| json::write(value, HTML));
    writing(all, "toPrettyJson", |_, value| json::write(value, PRETTY));
    writing(all, "toYaml", cached_yaml);

    for name in ["toRawJson", "mustToRawJson"] {
        all.add(name, &[ANY], |cx, args| {
            limits::check_expanded(cx, args.get(0))?;
            let text = json::write(args.get(0), Style::default())?;
            charged_string(cx, text)
        });
    }

    all.add("mustFromJson", &[TEXT], |cx, args| {
        limits::check_encoded(args.bytes(0))?;
        Ok(parsed(cx, json::read(&args.text(0))?))
    });
    all.add("fromJson", &[TEXT], |cx, args| {
        limits::check_encoded(args.bytes(0))?;
        Ok(parsed(cx, object(json::read(&args.text(0)), "")))
    });

    all.add("fromJsonArray", &[TEXT], |cx, args| {
        limits::check_encoded(args.bytes(0))?;
        Ok(parsed(cx, array(json::read(&args.text(0)), "")))
    });
    all.add("fromYaml", &[TEXT], |cx, args| {
        // A file of the chart is no copy of the values, so its reads are not recorded.
        if let Some(host) = cx.host::<Rendering>()
            && let Some(crd) = host.crd_files.parse(args.bytes(0))
        {
            return Ok(crd.into());
        }
        Ok(parsed(cx, object(from_yaml(cx, &args)?, DECODING)))
    });
    all.add("fromYamlArray", &[TEXT], |cx, args| {
        Ok(parsed(cx, array(from_yaml(cx, &args)?, DECODING)))
    });
}

/// Labels a parsed value, which may be a copy of the chart's values, if their reads are recorded.
fn parsed(cx: &Context<'_>, value: Value) -> Value {
    if let Some(host) = cx.host::<Rendering>()
        && let Some(keys) = host.parsed_keys.borrow_mut().as_mut()
    {
        crate::reads::label_parsed(&value, keys);
    }
    value
}

/// Registers an encoder that returns an empty string on failure, and its `must` variant.
fn writing(
    all: &mut Functions,
    name: &str,
    write: fn(&Context<'_>, &Value) -> Result<String, Failure>,
) {
    all.add(name, &[ANY], move |cx, args| {
        limits::check_expanded(cx, args.get(0))?;
        let text = write(cx, args.get(0)).unwrap_or_default();
        charged_string(cx, text)
    });
    let must = format!("mustT{}", name.strip_prefix('t').unwrap_or(name));
    all.add(&must, &[ANY], move |cx, args| {
        limits::check_expanded(cx, args.get(0))?;
        let text = write(cx, args.get(0))?;
        charged_string(cx, text)
    });
}

/// YAML as Kubernetes' tools write it.
pub(crate) fn to_yaml(value: &Value) -> Result<String, Failure> {
    let into_failure = |e: yaml::Error| Failure::from(e.to_string());
    let node = match tree::node(value) {
        Some(node) => node,
        None => yaml::from_json(&json::write(value, HTML)?, FileId::NONE).map_err(into_failure)?,
    };
    let text = yaml::json_to_yaml(&node).map_err(into_failure)?;
    Ok(text.strip_suffix('\n').unwrap_or(&text).to_owned())
}

/// Like [`to_yaml`]. Library charts return values from helpers as YAML, and so print the same ones
/// many times. The result depends only on their JSON, which is much cheaper to write.
fn cached_yaml(cx: &Context<'_>, value: &Value) -> Result<String, Failure> {
    let Some(host) = cx.host::<Rendering>() else {
        return to_yaml(value);
    };
    let json = json::write(value, Style::default())?;
    if let Some(text) = host.yaml.printed.borrow().get(&json) {
        return Ok(text.clone());
    }

    let text = to_yaml(value)?;
    if host.yaml.reserve(json.len() + text.len()) {
        host.yaml.printed.borrow_mut().insert(json, text.clone());
    }
    Ok(text)
}

/// Parses YAML. Cached per render, because charts often parse the same helper output
/// repeatedly. Templates see the inner error as a value; an exceeded limit ends the render.
fn from_yaml(cx: &Context<'_>, args: &Args) -> Result<Result<Value, String>, Failure> {
    let host = cx.host::<Rendering>();
    if let Some(host) = &host
        && let Some(known) = host.yaml.get(args.bytes(0))
    {
        return Ok(Ok(known));
    }

    let node = match yaml::manifest_to_json(&args.text(0), FileId::NONE, false) {
        Ok(node) => node,
        Err(e) if e.kind == yaml::ErrorKind::Limit => return Err(Failure::limit(e.to_string())),
        Err(e) => return Ok(Err(format!("error converting YAML to JSON: {e}"))),
    };
    if !tree::is_within(&node, tree::MAX_DEPTH) {
        return Ok(json::read(&yaml::to_json(&node)));
    }

    let value = tree::value(&node);
    if let Some(host) = &host {
        host.yaml.keep(args.bytes(0), node);
    }

    Ok(Ok(value))
}

/// Maximum total size of the inputs cached during one render.
const CACHE_LIMIT: usize = 4 << 20;

/// The `fromYaml` and `toYaml` results of one render.
#[derive(Debug, Default)]
pub(crate) struct YamlCache {
    known: RefCell<FxHashMap<Box<[u8]>, Parsed>>,
    /// The YAML for each JSON text.
    printed: RefCell<FxHashMap<String, String>>,
    bytes: Cell<usize>,
}

/// A parsed text. Most are used once, so they are converted to the faster form when reused.
type Parsed = (Node, OnceCell<Data>);

impl YamlCache {
    /// Returns a deep copy, because templates may mutate it.
    fn get(&self, text: &[u8]) -> Option<Value> {
        let known = self.known.borrow();
        let (node, data) = known.get(text)?;
        Some(data.get_or_init(|| tree::data(node)).to_value())
    }

    /// Counts more bytes as cached, if they are within the limit.
    fn reserve(&self, more: usize) -> bool {
        let bytes = self.bytes.get() + more;
        if bytes <= CACHE_LIMIT {
            self.bytes.set(bytes);
        }
        bytes <= CACHE_LIMIT
    }

    fn keep(&self, text: &[u8], node: Node) {
        if self.reserve(text.len()) {
            self.known
                .borrow_mut()
                .insert(text.into(), (node, OnceCell::new()));
        }
    }
}

/// Converts a parse result to a map. An error becomes an entry of the map.
fn object(read: Result<Value, String>, route: &str) -> Value {
    let map = Map::new(&ANY_MAP);
    let error = match read {
        Ok(Value::Map(map)) => return map.into(),
        Ok(Value::Nil) => return map.into(),
        Ok(other) => wrong_type(&other, "map[string]interface {}", route),
        Err(error) => error,
    };
    map.insert(Str::from_static("Error"), Value::from(error));
    map.into()
}

/// Converts a parse result to a list.
fn array(read: Result<Value, String>, route: &str) -> Value {
    let error = match read {
        Ok(Value::List(list)) => return list.into(),
        Ok(Value::Nil) => return Value::List(List::nil(&ANY_SLICE)),
        Ok(other) => wrong_type(&other, "[]interface {}", route),
        Err(error) => error,
    };
    List::from_iter([Value::from(error)]).into()
}

fn wrong_type(value: &Value, ty: &str, route: &str) -> String {
    let kind = match value {
        Value::String(_) => "string",
        Value::Bool(_) => "bool",
        Value::List(_) => "array",
        Value::Map(_) => "object",
        _ => "number",
    };
    format!("{route}json: cannot unmarshal {kind} into Go value of type {ty}")
}
