//! Frozen keys that reproduce the fingerprints of the first release. New rules do not use them.
//!
//! That release hashed the backticked parts of a message, or the whole message without digits if
//! it had none. Prose is therefore part of a key where a message quoted nothing, or where it
//! included user text that may itself contain a backtick. These strings are never displayed.
//! Editing one invalidates baselines and reopens dismissed code scanning alerts.

use std::fmt::Display;

use ecow::{EcoString, eco_format};
use link::{Import, Linked, Timing, Workers};
use model::Identity;

use super::message::names_in;
use crate::FindingKey;

macro_rules! frozen {
    ($($format:tt)*) => { FindingKey::from_legacy_text(eco_format!($($format)*)) };
}

/// The backticked names in text from another crate.
pub(crate) fn quoted_in(text: impl Display) -> FindingKey {
    frozen!("{text}")
}

/// Up to five names, or the first four of a longer list.
pub(crate) fn names(names: impl IntoIterator<Item = impl Display>) -> FindingKey {
    quoted_in(list(names))
}

/// Like [`names`], for components.
pub(crate) fn components(linked: &Linked<'_>, components: &[usize]) -> FindingKey {
    quoted_in(component_list(linked, components))
}

pub(crate) fn g002(linked: &Linked<'_>, cycle: &[usize]) -> FindingKey {
    match cycle {
        [] => frozen!("components wait for each other: none can become ready"),
        _ => components(linked, cycle),
    }
}

pub(crate) fn g002_member(import: &Import) -> EcoString {
    names_in(&import.place.item.to_string())
}

pub(crate) fn g009_root(kinds: &[(&str, usize)]) -> FindingKey {
    let colon = if kinds.is_empty() { "" } else { ": " };
    let kinds = join(kinds.iter().map(|(kind, _)| eco_format!(" {kind}")));
    frozen!("no entrypoint leads to  files of the repository's root{colon}{kinds}")
}

pub(crate) fn g011_group() -> FindingKey {
    frozen!(" times a release may give up for good before something is there that its pods need")
}

pub(crate) fn o001(linked: &Linked<'_>, failing: &[usize], reason: &str) -> FindingKey {
    let names = names_or_kinds(linked, failing);
    frozen!("{names} are not ready in the cluster ({reason}), and nothing here names a cause")
}

pub(crate) fn o002(linked: &Linked<'_>, ready: &[usize], id: &str, name: &str) -> FindingKey {
    let names = names_or_kinds(linked, ready);
    frozen!("{names} are ready in the cluster, but {id} ({name}) says otherwise")
}

pub(crate) fn s001_default(
    expression: &str,
    crd: &Identity,
    text: &str,
    component: &str,
) -> FindingKey {
    frozen!(
        "`{expression}` in {} is replaced by `{text}`: `{component}` does not define the \
         variable, and its default goes in",
        object(crd)
    )
}

pub(crate) fn s005(expression: &str, identity: &Identity, component: &str) -> FindingKey {
    let object = object(identity);
    frozen!("`{expression}` in {object} of `{component}` is no expression Flux can expand")
}

pub(crate) fn s006(name: &str, provider: impl Display, component: &str) -> FindingKey {
    frozen!("`{name}` in `{provider}` is no variable name: `{component}` cannot be built")
}

pub(crate) fn t003(pool: &Workers) -> FindingKey {
    let controller = pool.controller;
    match pool.wait.map(units) {
        Some(wait) => {
            frozen!("waits for one of the  workers of {controller} can add {wait} to a bootstrap")
        }
        None => frozen!("components that wait for others can keep every worker of {controller} ()"),
    }
}

pub(crate) fn t008_group() -> FindingKey {
    frozen!(" timeouts are shorter than what their Kustomizations wait for can take")
}

pub(crate) fn t008_long(
    linked: &Linked<'_>,
    components: &[usize],
    timeout: u64,
    interval: u64,
) -> FindingKey {
    frozen!(
        "{} can wait {} for health, longer than their interval of {}: the next run is late then",
        names_or_kinds(linked, components),
        units(timeout),
        units(interval)
    )
}

pub(crate) fn t100(timing: &Timing, allowed: u64) -> FindingKey {
    let at_least = if timing.complete { "" } else { "at least " };
    let limit = units(allowed);
    match timing.bound.map(units) {
        Some(bound) => {
            frozen!("a bootstrap can take {at_least}{bound}, more than the {limit} allowed")
        }
        None => frozen!("nothing limits how long a bootstrap can take; {limit} are allowed"),
    }
}

pub(crate) fn x001_chart(linked: &Linked<'_>, users: &[usize], reason: &str) -> FindingKey {
    let names = component_list(linked, users);
    frozen!("{reason}, so {names} will not be installed")
}

pub(crate) fn x001_shared(
    linked: &Linked<'_>,
    users: &[usize],
    reason: &str,
    sources: usize,
) -> FindingKey {
    let names = component_list(linked, users);
    frozen!("{reason}, so {sources} sources gave nothing and {names} could not be rendered")
}

/// Current and released phrases in the gap descriptions of `flux`, replaced in this order.
const GAP_PHRASES: &[(&str, &str)] = &[
    (" creates objects from ", " makes the objects of "),
    (" creates inputs for ", " makes inputs of "),
    (" creates ", " makes "),
    (" was not checked: ", " is not judged: "),
    ("its metaschema ", "its own schema "),
    (
        "validation exceeds the step or depth limit",
        "judging takes too long",
    ),
    (
        "a replacement in embedded YAML with",
        "a replacement inside of YAML text that has",
    ),
    (
        "the name suffix hash of a generated object whose kind changed to",
        "the suffix that kustomize gives to the name of a generated object that became a",
    ),
    ("the objects it contains", "the objects it holds"),
    ("objects for its instances", "the objects of its instances"),
    (
        "objects for its composite resources",
        "the objects of its composites",
    ),
    ("files in Git submodules", "files of Git submodules"),
    (
        "FluxInstance patches that may change its source or Kustomization",
        "patches of a FluxInstance that may change what its sync makes",
    ),
    (
        "depend on themselves and do not converge",
        "depend on the component itself and never settle",
    ),
];

pub(crate) fn x003_gap(linked: &Linked<'_>, components: &[usize], gap: &str) -> FindingKey {
    let names = names_or_kinds(linked, components);
    let mut gap = gap.to_owned();
    for (current, released) in GAP_PHRASES {
        gap = gap.replace(current, released);
    }
    frozen!("not modelled in {names}: {gap}")
}

pub(crate) fn x003_values(values: usize, components: usize) -> FindingKey {
    let are = if values == 1 { "is" } else { "are" };
    let (values, components) = (count(values, "value"), count(components, "component"));
    frozen!("{values} of {components} {are} not readable in Git")
}

// The formatters below are separate from those for messages, which are free to change.

fn object(identity: &Identity) -> EcoString {
    eco_format!(
        "{} `{}`",
        identity.kind,
        crate::finding::key::object_name(identity)
    )
}

fn count(number: usize, noun: &str) -> EcoString {
    eco_format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

fn join(parts: impl Iterator<Item = EcoString>) -> EcoString {
    match parts.collect::<Vec<_>>().as_slice() {
        [] => EcoString::new(),
        [one] => one.clone(),
        [a, b, c, d, rest @ ..] if rest.len() > 1 => {
            eco_format!("{a}, {b}, {c}, {d} and {} more", rest.len())
        }
        [first @ .., last] => eco_format!("{} and {last}", first.join(", ")),
    }
}

fn list(names: impl IntoIterator<Item = impl Display>) -> EcoString {
    join(names.into_iter().map(|name| eco_format!("`{name}`")))
}

fn component_list(linked: &Linked<'_>, components: &[usize]) -> EcoString {
    list(components.iter().map(|at| linked.name(*at)))
}

fn names_or_kinds(linked: &Linked<'_>, components: &[usize]) -> EcoString {
    if components.len() <= 5 {
        return component_list(linked, components);
    }
    let kinds = crate::phrases::count_by_kind(linked, components);
    join(kinds.map(|(number, kind)| count(number, kind)))
}

/// A formatted duration without its digits.
fn units(nanos: u64) -> &'static str {
    let seconds = nanos / 1_000_000_000;
    match (seconds / 3600, seconds / 60 % 60, seconds % 60) {
        (0, 0, 0) if nanos > 0 => "ms",
        (0, 0, _) => "s",
        (0, _, 0) => "m",
        (0, _, _) => "ms",
        (_, 0, _) => "h",
        _ => "hm",
    }
}
