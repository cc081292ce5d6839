//! Functions that execute templates, or end the render.

use std::borrow::Cow;
use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::sync::Arc;

use gotmpl::value::Str;
use gotmpl::{Context, Failure, Functions, MissingKey, Value};
use rustc_hash::FxHashMap;

use super::serial::YamlCache;
use super::unstable::Unstable;
use super::{ANY, FuncResult, TEXT};
use crate::crd_files::CrdFiles;

/// Maximum recursion depth of `include` per template.
const MAX_INCLUDE_DEPTH: usize = 1000;
/// Helm's delimiters around the messages of `required` and `fail`.
pub(crate) const START: &str = "HELM_ERR_START";
pub(crate) const END: &str = "HELM_ERR_END";
/// The name of the template set and of the templates that `tpl` executes.
pub(crate) const SET: &str = "gotpl";

/// State shared by template functions during a render, passed as the execution's host.
#[derive(Debug, Default)]
pub struct Rendering {
    /// Calls to nondeterministic functions.
    pub unstable: Unstable,
    /// Whether a missing map key is an error.
    pub strict: bool,
    /// Whether `required` and `fail` are ignored.
    pub lint: bool,
    /// Whether placeholders are independent of the call site.
    pub uniform: bool,
    /// APIs queried with `.Capabilities.APIVersions.Has`.
    pub(crate) apis: RefCell<BTreeSet<String>>,
    /// Whether the current template has called `lookup`.
    pub(crate) looked_up: Cell<bool>,
    /// The calls of `lookup` in all templates.
    pub(crate) lookups: RefCell<super::lookup::Lookups>,
    /// Whether to use the placeholders and clock of a second run.
    pub again: bool,
    /// Whether to use the system's random source and clock instead of placeholders.
    pub(crate) system_entropy: bool,
    /// The keys in the text that templates have parsed, if reads are recorded.
    pub(crate) parsed_keys: RefCell<Option<crate::reads::Names>>,
    /// The calls that may produce or transform random values, if they are traced.
    pub(crate) trace: RefCell<Option<super::trace::Trace>>,
    included: RefCell<FxHashMap<String, usize>>,
    /// The `fromYaml` and `toYaml` cache.
    pub(super) yaml: YamlCache,
    pub(crate) crd_files: Arc<CrdFiles>,
}

impl Rendering {
    /// Creates the state for a new render.
    pub fn new(strict: bool, lint: bool) -> Self {
        Rendering {
            strict,
            lint,
            ..Rendering::default()
        }
    }
}

pub(super) fn add(all: &mut Functions) {
    all.add("include", &[TEXT, ANY], |cx, mut args| {
        let dot = args.take(1);
        include(cx, &args.text(0), dot)
    });
    all.add("tpl", &[TEXT, ANY], |cx, mut args| {
        let dot = args.take(1);
        tpl(cx, args.bytes(0), dot)
    });

    all.add("required", &[TEXT, ANY], |cx, mut args| {
        let value = args.take(1);
        let missing = match &value {
            Value::Nil => true,
            Value::String(text) => text.is_empty(),
            _ => false,
        };
        match (missing, lint(cx)) {
            (false, _) => Ok(value),
            (true, true) => Ok(Value::from("")),
            (true, false) => Err(wrapped("required", &args.text(0))),
        }
    });

    all.add("fail", &[TEXT], |cx, args| {
        if lint(cx) {
            Ok(Value::from(""))
        } else {
            Err(wrapped("fail", &args.text(0)))
        }
    });
}

fn lint(cx: &Context<'_>) -> bool {
    cx.host::<Rendering>().is_some_and(|host| host.lint)
}

fn wrapped(tag: &'static str, message: &str) -> Failure {
    Failure::tagged(tag, format!("{START}{message}{END}"))
}

fn include(cx: &mut Context<'_>, name: &str, dot: Value) -> FuncResult {
    let host = cx.host::<Rendering>();
    if let Some(host) = &host {
        let mut included = host.included.borrow_mut();
        let count = included.entry(name.to_owned()).or_default();
        if *count > MAX_INCLUDE_DEPTH {
            return Err(format!(
                "rendering template has a nested reference name: {name}: unable to execute template"
            )
            .into());
        }
        *count += 1;
    }

    let text = cx.execute(name, dot);
    if let Some(host) = &host
        && let Some(count) = host.included.borrow_mut().get_mut(name)
    {
        *count -= 1;
    }

    Ok(Value::String(text?))
}

fn tpl(cx: &mut Context<'_>, text: &[u8], dot: Value) -> FuncResult {
    // Fast path: a string without actions needs no parsing.
    let actions = memchr::memmem::find_iter(text, b"{{").count();
    if actions == 0 {
        return Ok(Value::String(Str::from(&*without_no_value(text))));
    }
    // Each level of a recursion retains its source and syntax tree.
    let parsed_size = 4 * text.len() + 256 * actions;
    cx.with_memory(parsed_size, |cx| parse_and_execute(cx, text, dot))
}

fn parse_and_execute(cx: &mut Context<'_>, text: &[u8], dot: Value) -> FuncResult {
    let quoted = || gostd::strconv::quote(text);
    let strict = cx.host::<Rendering>().is_some_and(|host| host.strict);
    let missing_key = if strict {
        MissingKey::Error
    } else {
        MissingKey::Zero
    };
    let mut set = cx.templates().clone().missing_key(missing_key);
    set.remove(SET);
    set.parse(SET, text)
        .map_err(|e| Failure::from(e).within(&format!("cannot parse template {}: ", quoted())))?;

    let output = cx.execute_in(&set, SET, dot).map_err(|failure| {
        failure.within(&format!(
            "error during tpl function execution for {}: ",
            quoted()
        ))
    })?;
    Ok(Value::String(Str::from(&*without_no_value(&output))))
}

/// Removes Go's `<no value>` markers.
pub(crate) fn without_no_value(text: &[u8]) -> Cow<'_, [u8]> {
    const MARK: &[u8] = b"<no value>";
    let mut out = Vec::new();
    let mut rest = text;
    while let Some(at) = memchr::memmem::find(rest, MARK) {
        out.extend_from_slice(rest.get(..at).unwrap_or_default());
        rest = rest.get(at + MARK.len()..).unwrap_or_default();
    }
    if rest.len() == text.len() {
        return text.into();
    }
    out.extend_from_slice(rest);
    out.into()
}
