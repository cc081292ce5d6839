//! The values that destroy data, and the policies that retain it.

use config::internal::Many;
use ecow::EcoString;
use serde::Deserialize;
use yaml::{Node, Span};

use crate::Resource;
use crate::budget::RESULT;
use crate::catalog::Catalog;
use crate::expression::{Expression, Scope};
use crate::path::{Path, Value, select};

/// An item of an entry's `destroys`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct DestructiveValue {
    pub field: Many<Path>,
    pub when: Expression,
    because: String,
    help: Option<String>,
}

/// A value for which an operator deletes data.
pub struct Destruction {
    /// The effect, as a sentence without its subject.
    pub because: EcoString,
    /// The way to keep the data.
    pub help: Option<EcoString>,
    /// The location of the value.
    pub span: Span,
    /// The reason why the condition has no result.
    pub doubt: Option<&'static str>,
}

/// The result of the condition of a [`DestructiveValue`].
#[derive(Clone, Copy, PartialEq)]
enum Outcome {
    Harmless,
    Destructive,
    /// It reads an unknown value.
    Unknown,
    /// It cannot be applied to the value.
    Broken,
}

impl DestructiveValue {
    /// Evaluates the condition, for which `3` and `"3"` are the same value.
    fn outcome(&self, scope: Scope<'_>) -> Outcome {
        let written = self.evaluate(scope);
        let Some(retyped) = retype(scope.current) else {
            return written;
        };
        let with = |current: &Node| self.evaluate(Scope { current, ..scope });

        match written {
            Outcome::Broken => with(&retyped),
            // `==` is false for two types. `!=` is true for any value of the other type, which
            // shows nothing about this one.
            Outcome::Harmless if with(&retyped) == Outcome::Destructive => {
                let unrelated = match retyped.as_str() {
                    Some(_) => Node::string(i64::MAX.to_string()),
                    None => Node::int(i64::MAX),
                };
                if with(&unrelated) == Outcome::Harmless {
                    Outcome::Destructive
                } else {
                    Outcome::Harmless
                }
            }
            _ => written,
        }
    }

    fn evaluate(&self, scope: Scope<'_>) -> Outcome {
        match self.when.holds(scope) {
            Some(true) => Outcome::Destructive,
            Some(false) if self.when.is_broken(scope) => Outcome::Broken,
            Some(false) => Outcome::Harmless,
            None => Outcome::Unknown,
        }
    }
}

/// Converts an integer to a string, or the reverse.
fn retype(value: &Node) -> Option<Node> {
    match value.as_str() {
        Some(text) => text.parse().ok().map(Node::int),
        None => value.as_i64().map(|it| Node::string(it.to_string())),
    }
}

impl Catalog {
    /// Whether the data of an object certainly outlives it. `class` is the manifest with its policy.
    pub fn retains_data(&self, object: Resource<'_>, class: Option<&Node>) -> bool {
        // A change must not be able to declare that the data which it deletes is retained.
        if !self.revisions.is_empty() {
            return self
                .revisions
                .iter()
                .all(|it| it.retains_data(object, class));
        }

        let scope = Scope {
            target: class,
            ..Scope::of(object)
        };
        let entries = self.entries(object, false, |it| it.retains.is_some());
        entries
            .flat_map(|it| &it.retains)
            .any(|it| it.holds(scope) == Some(true))
    }

    /// Returns a destructive value that an object has, and that its `old` version did not have.
    pub fn destruction(&self, old: Option<Resource<'_>>, new: Resource<'_>) -> Option<Destruction> {
        let earlier = old
            .map(|it| self.destructions(it.node, it))
            .unwrap_or_default();
        let mut current = self.destructions(old.unwrap_or(new).node, new).into_iter();
        current.find(|it| {
            !earlier
                .iter()
                .any(|old| old.because == it.because && (old.doubt.is_none() || it.doubt.is_some()))
        })
    }

    fn destructions(&self, old: &Node, new: Resource<'_>) -> Vec<Destruction> {
        let mut found = Vec::new();
        for entry in self.entries(new, true, |it| !it.destroys.is_empty()) {
            for rule in &entry.destroys {
                let earlier = select(&rule.field, Resource { node: old, ..new });
                for Value { key, node } in select(&rule.field, new) {
                    let outcome = rule.outcome(Scope {
                        current: node,
                        key,
                        target: Some(old),
                        ..Scope::of(new)
                    });
                    let doubt = match outcome {
                        Outcome::Harmless => continue,
                        Outcome::Destructive => None,
                        Outcome::Unknown => Some("it depends on an unknown value"),
                        // A broken condition must not object to edits of other fields.
                        Outcome::Broken if earlier.iter().any(|it| it.node == node) => continue,
                        Outcome::Broken => Some(
                            "the catalog's `destroys.when` fails on this value; check the types that it compares",
                        ),
                    };

                    if entry.spend(RESULT) {
                        found.push(Destruction {
                            because: rule.because.as_str().into(),
                            help: rule.help.as_deref().map(Into::into),
                            span: node.span,
                            doubt,
                        });
                    }
                }
            }
        }

        found
    }
}
