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
    /// Completes "X refuses the … `field`". With `problem`, it only identifies the finding.
    pub name: String,
    /// Completes a message that starts with the object, in place of "X refuses …".
    pub problem: Option<String>,
    /// The releases of Flux that refuse it, whether or not the controller is rendered.
    flux: Option<Range>,
    /// The boolean flag with which a controller of Flux refuses it.
    pub with_flag: Option<String>,
    /// The feature gate without which a controller of Flux refuses it.
    pub without_gate: Option<String>,
    /// The dotted path to the name of a Secret, whose keys are `target` in `when`.
    pub secret: Option<String>,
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

    /// Whether only the version and flags of Flux decide, and not those of an installation.
    pub fn depends_only_on_flux(&self) -> bool {
        self.flux.is_some() && self.versions.is_none()
    }

    /// Whether it applies to a minor release of Flux 2.
    pub fn is_in_flux(&self, minor: u16) -> bool {
        self.flux.as_ref().is_some_and(|range| {
            Release::of_image(&format!("2.{minor}.0")).is_some_and(|it| it.is_in(range, None))
        })
    }

    /// Whether it certainly applies to an installation.
    pub fn is_in_force(&self, release: Option<&Release>, workload: &Node, settings: &Node) -> bool {
        let has_version = |range| release.is_some_and(|it| it.is_in(range, None));
        let is_false = |it: &Expression| it.holds(scope(workload, settings)) == Some(false);
        self.versions.iter().all(has_version) && self.allowed_by.iter().all(is_false)
    }

    /// Returns the refused values of an object, each with the key of its field. `secret_keys`
    /// is the list of the keys of `secret`, if they are known.
    pub fn values<'a>(
        &self,
        object: Resource<'a>,
        secret_keys: Option<&Node>,
    ) -> Vec<(&'a str, &'a Node)> {
        let mut found = Vec::new();
        for Value { key, node } in select(&self.field, object) {
            let scope = Scope {
                current: node,
                key,
                target: secret_keys,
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
