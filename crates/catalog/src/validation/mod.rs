//! Evaluates the checks that operators make on their own objects, mostly in webhooks.

mod format;
mod values;

use std::sync::OnceLock;

use ecow::EcoString;
use rustc_hash::{FxHashMap, FxHashSet};
use yaml::Node;

use self::format::Each;
pub use self::format::{Condition, Validation};
use crate::budget::RESULT;
use crate::catalog::Catalog;
use crate::expression::{Scope, Undecided, applies};
use crate::format::Entry;
use crate::path::{Value, select};
use crate::types::Resource;

/// The name and text of each file in `data/validation`, which is named after its API group.
const FILES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/validation.rs"));

/// The number of values of one object for which a condition is evaluated. Each evaluation may
/// read the whole object.
const MAX_VALUES: usize = 1000;

/// A value that an operator refuses, or for which a condition could not be evaluated.
pub struct Objection<'a> {
    /// The checks that the condition belongs to.
    pub validation: &'a Validation,
    /// The condition.
    pub condition: &'a Condition,
    /// The path of the value.
    pub field: EcoString,
    /// The value.
    pub value: Node,
    /// The key that the value reads, if it is a template.
    pub template_key: Option<EcoString>,
    /// Why the condition could not be evaluated.
    pub undecided: Option<Undecided>,
}

/// A value for which a condition is not certainly false.
struct Match<'a> {
    value: Value<'a>,
    template_key: Option<EcoString>,
    undecided: Option<Undecided>,
}

/// Returns the built-in entries of an API group. Their file is parsed on first use.
fn built_in(group: &str) -> Option<&'static Catalog> {
    static PARSED: [OnceLock<Catalog>; FILES.len()] = [const { OnceLock::new() }; FILES.len()];

    let mut files = FILES.iter().zip(&PARSED);
    let (file, parsed) = files.find(|((name, _), _)| name.strip_suffix(".yaml") == Some(group))?;
    Some(parsed.get_or_init(|| Catalog::embedded(&[*file])))
}

impl Catalog {
    /// Whether any conditions are known for a kind.
    pub fn validates(&self, group: &str, kind: &str) -> bool {
        let catalogs = [Some(self), built_in(group)].into_iter().flatten();
        catalogs
            .flat_map(|catalog| catalog.entries_of(group, kind))
            .any(|entry| entry.validation.is_some())
    }

    /// Evaluates the conditions on an object, for all releases of its operator. With `old`, it
    /// evaluates those on an update instead.
    pub fn objections(&self, object: Resource<'_>, old: Option<&Node>) -> Vec<Objection<'_>> {
        let node = values::without_empty_fields(object.node);
        let old = old.map(values::without_empty_fields);
        let object = Resource {
            node: &node,
            ..object
        };

        let catalogs = [Some(self), built_in(object.group)].into_iter().flatten();
        let mut found = Vec::new();
        for catalog in catalogs {
            for entry in catalog.entries(object, true, |entry| entry.validation.is_some()) {
                let Some(validation) = &entry.validation else {
                    continue;
                };
                let conditions = match old {
                    Some(_) => &validation.refuses_updates,
                    None => &validation.refuses,
                };
                for condition in conditions {
                    let matches = evaluate(entry, condition, object, old.as_ref());
                    found.extend(matches.into_iter().map(|it| (validation, condition, it)));
                }
            }
        }
        if found.is_empty() {
            return Vec::new();
        }

        // Only a walk from the root knows the path of a node.
        let address = |found: &Match<'_>| std::ptr::from_ref(found.value.node);
        let addresses = found.iter().map(|(.., it)| (address(it), EcoString::new()));
        let mut paths = FxHashMap::from_iter(addresses);
        values::find_paths(&node, &mut String::new(), &mut paths);

        let objections = found
            .into_iter()
            .map(|(validation, condition, found)| Objection {
                validation,
                condition,
                field: paths[&address(&found)].clone(),
                value: found.value.node.clone(),
                template_key: found.template_key,
                undecided: found.undecided,
            });
        objections.collect()
    }
}

fn evaluate<'a>(
    entry: &Entry,
    condition: &Condition,
    object: Resource<'a>,
    old: Option<&Node>,
) -> Vec<Match<'a>> {
    let mut found = Vec::new();
    for (index, mut candidate) in candidates(condition, object).into_iter().enumerate() {
        if index == MAX_VALUES {
            candidate.undecided = Some(Undecided::TooExpensive);
            found.push(candidate);
            break;
        }

        let template_key = candidate.template_key.clone().map(Node::string);
        let scope = Scope {
            current: template_key.as_ref().unwrap_or(candidate.value.node),
            key: candidate.value.key,
            target: old,
            ..Scope::of(object)
        };
        let result = condition
            .when
            .as_ref()
            .map_or(Ok(true), |it| it.decide(scope));
        if result == Ok(false) || !entry.spend(RESULT) {
            continue;
        }

        // The entry itself may depend on an unknown value.
        candidate.undecided = match applies(&entry.when, &entry.unless, Scope::of(object)) {
            Some(_) => result.err(),
            None => Some(Undecided::UnknownValue),
        };
        found.push(candidate);
    }
    found
}

/// Returns the values for which a condition is evaluated.
fn candidates<'a>(condition: &Condition, object: Resource<'a>) -> Vec<Match<'a>> {
    let mut found = Vec::new();
    let mut seen = FxHashSet::default();
    for value in select(&condition.field, object) {
        let candidate = |template_key| Match {
            value,
            template_key,
            undecided: None,
        };
        match (condition.each, value.node.text()) {
            (Each::Value, _) => found.push(candidate(None)),
            (Each::Duplicate, Some(text)) if !value.node.unknown && !seen.insert(text) => {
                found.push(candidate(None));
            }
            // Findings quote the key, which the redactor would not recognise as part of a secret.
            (Each::TemplateKey, Some(text)) if object.kind != "Secret" => {
                found.extend(
                    values::template_keys(text)
                        .into_iter()
                        .map(Some)
                        .map(candidate),
                );
            }
            _ => {}
        }
    }
    found
}
