//! The values that the API server stores, but a controller refuses in some releases or settings.

use config::internal::Many;
use serde::Deserialize;
use yaml::Node;

use crate::controllers::{Controller, Range, Release, scope};
use crate::expression::{Expression, Scope};
use crate::format::Kind;
use crate::path::{Path, Value, select};
use crate::types::Resource;

/// An item of a controller's `refuses`.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Refusal {
    /// Completes "X refuses the … `field`".
    pub name: String,
    kind: Kind,
    field: Many<Path>,
    pub(crate) when: Expression,
    versions: Option<Range>,
    pub(crate) allowed_by: Option<Expression>,
    /// The webhook that must select the object, if the controller itself accepts the value.
    pub webhook: Option<String>,
    /// The symptom in a cluster.
    pub effect: String,
    /// The edit that works.
    pub help: String,
}

impl Refusal {
    /// Returns the API group and kind of the objects.
    pub fn kind(&self) -> (&str, &str) {
        (self.kind.0.group, self.kind.0.kind)
    }

    /// Whether it certainly applies to an installation.
    pub fn is_in_force(&self, release: Option<&Release>, workload: &Node, settings: &Node) -> bool {
        let has_version = |range| release.is_some_and(|it| it.is_in(range, None));
        let is_false = |it: &Expression| it.holds(scope(workload, settings)) == Some(false);
        self.versions.iter().all(has_version) && self.allowed_by.iter().all(is_false)
    }

    /// Returns the refused values of an object, each with the key of its field.
    pub fn values<'a>(&self, object: Resource<'a>) -> Vec<(&'a str, &'a Node)> {
        let mut found = Vec::new();
        for Value { key, node } in select(&self.field, object) {
            let scope = Scope {
                current: node,
                key,
                ..Scope::of(object)
            };
            if self.when.holds(scope) == Some(true) {
                found.push((key, node));
            }
        }
        found
    }
}

impl Controller {
    /// Whether an installation is responsible for an object, or `None` if that is unknown.
    /// `class` is the IngressClass of an Ingress.
    pub fn serves(
        &self,
        settings: &Node,
        object: Resource<'_>,
        class: Option<&Node>,
    ) -> Option<bool> {
        let scope = Scope {
            current: settings,
            target: class,
            ..Scope::of(object)
        };
        self.serves
            .as_ref()
            .map_or(Some(true), |it| it.holds(scope))
    }
}
