//! Selectors between kinds, such as that of a Prometheus for its rules.

use config::internal::Many;
use kubeapi::internal::selector::{Label, NAMESPACE_NAME, matches_with};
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
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct SelectorRule {
    kind: Many<Kind>,
    #[serde(default)]
    pub field: Many<Path>,
    pub when: Option<Expression>,
    labels: Option<String>,
    namespaces: Option<String>,
    pub among: Option<Expression>,
    among_namespaces: Option<String>,
    pub matches: Option<Expression>,
    #[serde(default)]
    pub rejects: Vec<Rejection>,
    pub dialect: Option<String>,
    #[serde(default)]
    required: bool,
    #[serde(default)]
    wildcard: bool,
    effect: Option<String>,
}

/// A condition under which a selector leaves an object out.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Rejection {
    pub when: Expression,
    effect: String,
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

    /// Returns the name of the dialect in which its owner reads what it selects.
    pub fn dialect(&self) -> Option<&'a str> {
        self.rule.dialect.as_deref()
    }

    /// Whether the catalog describes its label selector. If not, it may select less than it seems to.
    pub fn tests_labels(&self) -> bool {
        self.rule.labels.is_some()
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

    /// Whether it is responsible for an object of one of its kinds. `namespace` is the manifest of
    /// that object's Namespace.
    pub fn concerns(&self, target: Resource<'_>, namespace: Option<&Node>) -> bool {
        let selector = self
            .rule
            .among_namespaces
            .as_deref()
            .and_then(|it| self.field(it));
        self.may_hold(&self.rule.among, target.node)
            && selector.is_none_or(|it| may_match_namespace(it, target.namespace, namespace))
    }

    /// Returns the effect of the first item of `rejects` that certainly applies to an object.
    pub fn rejection(&self, target: Resource<'_>) -> Option<&'a str> {
        let scope = Scope {
            target: Some(target.node),
            ..self.scope
        };
        let mut rejections = self.rule.rejects.iter();
        Some(
            &rejections
                .find(|it| it.when.holds(scope) == Some(true))?
                .effect,
        )
    }

    /// Whether it may select an object. `namespace` is the manifest of that object's Namespace.
    pub fn may_select(&self, target: Resource<'_>, namespace: Option<&Node>) -> bool {
        let labels = get(target.node, "metadata.labels");
        let has_labels = self.rule.labels.as_deref().is_none_or(|path| {
            self.field(path)
                .is_some_and(|it| matches_with(it, |key| applied_label(labels, key)) != Some(false))
        });

        let is_in_scope = match self.rule.namespaces.as_deref() {
            Some(ANY) => true,
            path => match path.and_then(|it| self.field(it)) {
                None => target.namespace == self.scope.namespace,
                Some(selector) => may_match_namespace(selector, target.namespace, namespace),
            },
        };
        has_labels
            && is_in_scope
            && self.may_hold(&self.rule.matches, target.node)
            && self.rejection(target).is_none()
    }
}

/// Looks up a label of an object in the cluster, to which Flux and Helm add labels of their own.
pub fn applied_label<'a>(labels: Option<&'a Node>, key: &str) -> Label<'a> {
    match Label::find(labels, key) {
        Label::Absent if key.contains(".fluxcd.io/") || key.ends_with("/managed-by") => {
            Label::Possible
        }
        label => label,
    }
}

fn may_match_namespace(selector: &Node, name: &str, manifest: Option<&Node>) -> bool {
    let matches = matches_with(selector, |key| match manifest {
        _ if key == NAMESPACE_NAME => Label::Value(name),
        Some(manifest) => applied_label(get(manifest, "metadata.labels"), key),
        None => Label::Possible,
    });
    matches != Some(false)
}
