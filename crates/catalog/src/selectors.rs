//! Selectors between kinds, such as that of a Prometheus for its rules.

use config::internal::Many;
use kubeapi::internal::selector::{Label, matches_with};
use serde::Deserialize;
use yaml::Node;

use crate::budget::RESULT;
use crate::catalog::Catalog;
use crate::expression::{Expression, Scope, applies};
use crate::fields::get;
use crate::format::{ANY, Kind};
use crate::path::{Path, select};
use crate::types::{GroupKind, Resource};

/// An item of an entry's `selects`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct SelectorRule {
    kind: Many<Kind>,
    #[serde(default)]
    pub field: Many<Path>,
    pub when: Option<Expression>,
    labels: Option<String>,
    namespaces: Option<String>,
    pub among: Option<Expression>,
    pub matches: Option<Expression>,
    #[serde(default)]
    required: bool,
    #[serde(default)]
    wildcard: bool,
    effect: Option<String>,
}

/// One selector of an object.
pub struct Selector<'a> {
    rule: &'a SelectorRule,
    scope: Scope<'a>,
}

impl Catalog {
    /// Whether objects of a kind may have selectors.
    pub fn has_selectors(&self, group: &str, kind: &str) -> bool {
        self.entries_of(group, kind)
            .any(|entry| !entry.selects.is_empty())
    }

    /// Returns the selectors of an object.
    pub fn selectors<'a>(&'a self, object: Resource<'a>) -> Vec<Selector<'a>> {
        let mut found = Vec::new();
        for entry in self.entries(object, true, |entry| !entry.selects.is_empty()) {
            for rule in &entry.selects {
                let fields = select(&rule.field, object).into_iter().map(|it| it.node);
                for current in fields.chain(rule.field.is_empty().then_some(object.node)) {
                    let scope = Scope {
                        current,
                        ..Scope::of(object)
                    };
                    if applies(&rule.when, &None, scope) != Some(false) && entry.spend(RESULT) {
                        found.push(Selector { rule, scope });
                    }
                }
            }
        }

        found
    }
}

impl<'a> Selector<'a> {
    /// Iterates over the kinds that it selects.
    pub fn kinds(&self) -> impl Iterator<Item = GroupKind> {
        self.rule.kind.iter().map(|kind| kind.0)
    }

    /// Whether it must select something. Otherwise, each object of its kinds must be selected by one.
    pub fn is_required(&self) -> bool {
        self.rule.required
    }

    /// Whether it may be meant for future objects, as a wildcard is.
    pub fn is_wildcard(&self) -> bool {
        self.rule.wildcard
    }

    /// Whether objects name the one that is to select them, so that no other can.
    pub fn is_named(&self) -> bool {
        self.rule.among.is_some()
    }

    /// Returns the symptom in a cluster.
    pub fn effect(&self) -> Option<&'a str> {
        self.rule.effect.as_deref()
    }

    /// Returns its label selector, or else the mapping that has its fields.
    pub fn node(&self) -> &'a Node {
        self.rule
            .labels
            .as_deref()
            .and_then(|it| self.field(it))
            .unwrap_or(self.scope.current)
    }

    fn field(&self, path: &str) -> Option<&'a Node> {
        get(self.scope.current, path).filter(|it| !it.is_null())
    }

    fn may_hold(&self, condition: &Option<Expression>, target: &Node) -> bool {
        applies(
            condition,
            &None,
            Scope {
                target: Some(target),
                ..self.scope
            },
        ) != Some(false)
    }

    /// Whether it is responsible for an object of one of its kinds.
    pub fn concerns(&self, target: Resource<'_>) -> bool {
        self.may_hold(&self.rule.among, target.node)
    }

    /// Whether it may select an object. `namespace` is the manifest of that object's Namespace.
    pub fn may_select(&self, target: Resource<'_>, namespace: Option<&Node>) -> bool {
        // Flux and Helm add labels of their own.
        let label = |object, key: &str| match Label::find(get(object, "metadata.labels"), key) {
            Label::Absent if key.contains(".fluxcd.io/") || key.ends_with("/managed-by") => {
                Label::Possible
            }
            label => label,
        };
        let has_labels = self.rule.labels.as_deref().is_none_or(|path| {
            self.field(path)
                .is_some_and(|it| matches_with(it, |key| label(target.node, key)) != Some(false))
        });

        let is_in_scope = match self.rule.namespaces.as_deref() {
            Some(ANY) => true,
            path => match path.and_then(|it| self.field(it)) {
                None => target.namespace == self.scope.namespace,
                Some(selector) => {
                    Some(false)
                        != matches_with(selector, |key| match key {
                            kubeapi::internal::selector::NAMESPACE_NAME => {
                                Label::Value(target.namespace)
                            }
                            _ => namespace.map_or(Label::Possible, |it| label(it, key)),
                        })
                }
            },
        };
        has_labels && is_in_scope && self.may_hold(&self.rule.matches, target.node)
    }
}
