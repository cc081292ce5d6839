//! What carries an edited value to running pods: the refresh of a Secret, and a restart.

use config::internal::Many;
use ecow::EcoString;
use serde::Deserialize;
use yaml::Node;

use crate::catalog::Catalog;
use crate::controllers::scope;
use crate::expression::{Expression, Scope, Use};
use crate::fields::get;
use crate::types::Resource;

/// The conditions under which a controller restarts a workload whose ConfigMap or Secret changes.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Reloads {
    when: Expression,
    /// The edit with which a workload requests restarts.
    pub help: String,
    #[serde(default)]
    skips: Vec<Skip>,
}

/// A reason why a controller does not restart a workload, even on request.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Skip {
    when: Expression,
    unless_labels: Option<Expression>,
    unless_namespace_labels: Option<Expression>,
    /// Completes a sentence that starts with the controller's name.
    pub because: String,
    /// The edit that works.
    pub help: String,
}

/// A changed ConfigMap or Secret and a workload beside it, as one installation sees them.
#[derive(Clone, Copy)]
pub struct ReloadEvent<'a> {
    /// The settings of the installation.
    pub settings: &'a Node,
    /// The manifest of the workload.
    pub workload: &'a Node,
    /// `target` in conditions.
    pub config: &'a Node,
    /// The `metadata` of their Namespace, if Git has it.
    pub namespace: Option<&'a Node>,
}

impl<'a> ReloadEvent<'a> {
    fn scope(self) -> Scope<'a> {
        Scope {
            target: Some(self.config),
            ..scope(self.workload, self.settings)
        }
    }
}

impl Reloads {
    /// Whether the workload asks for a restart. Returns `None` if that depends on an unknown value.
    pub fn is_requested(&self, event: ReloadEvent<'_>) -> Option<bool> {
        self.when.holds(event.scope())
    }

    /// Returns the first reason that certainly prevents a restart. `rejects` decides whether some
    /// `metadata` certainly fails a label selector.
    pub fn skip(&self, event: ReloadEvent<'_>, rejects: fn(&str, &Node) -> bool) -> Option<&Skip> {
        let scope = event.scope();
        let fails = |selectors: &Option<Expression>, metadata: Option<&Node>| {
            let Some(selectors) = selectors else {
                return true;
            };
            let selectors: Vec<EcoString> = selectors.unchecked_strings(scope).unwrap_or_default();
            metadata.is_some_and(|metadata| selectors.iter().any(|it| rejects(it, metadata)))
        };

        self.skips.iter().find(|skip| {
            skip.when.holds(scope) == Some(true)
                && fails(&skip.unless_labels, Some(event.config))
                && fails(&skip.unless_namespace_labels, event.namespace)
        })
    }

    pub(crate) fn expressions(&self) -> Vec<(&Expression, Use)> {
        let mut all = vec![(&self.when, Use::Failure)];
        for skip in &self.skips {
            let selectors = skip
                .unless_labels
                .iter()
                .chain(&skip.unless_namespace_labels);
            all.push((&skip.when, Use::Failure));
            all.extend(selectors.map(|it| (it, Use::Keys)));
        }
        all
    }
}

/// Fields that a controller reads only when it first writes a Secret.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ReadOnce {
    fields: Many<String>,
    /// The setting that causes it, as a clause.
    pub because: String,
    /// The edit that works.
    pub help: String,
}

impl ReadOnce {
    /// Returns the first of the fields that differs, with its new value if it has one.
    pub fn edited<'a>(&self, old: &Node, new: &'a Node) -> Option<(&str, Option<&'a Node>)> {
        self.fields
            .iter()
            .find_map(|field| match (get(old, field), get(new, field)) {
                (None, None) => None,
                (Some(old), Some(new)) if old.same_value(new) => None,
                (_, new) => Some((field.as_str(), new)),
            })
    }
}

impl Catalog {
    /// Returns the fields of an object whose edits do not reach the Secret that it has created.
    pub fn read_once<'a>(&'a self, object: Resource<'a>) -> Option<&'a ReadOnce> {
        let mut entries = self.entries(object, false, |entry| entry.reads_once.is_some());
        entries.next()?.reads_once.as_ref()
    }

    /// Returns the labels and annotations of a ConfigMap or Secret, or of the one that an object creates.
    pub fn config_metadata<'a>(&self, object: &'a Node) -> Option<&'a Node> {
        // An operator copies the object's own metadata only if there is no template.
        let mut paths = self.table(|it| &it.metadata_templates);
        match paths.find_map(|path| get(object, path)) {
            Some(template) => template.get("metadata").or(Some(template)),
            None => object.get("metadata"),
        }
    }
}
