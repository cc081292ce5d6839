//! The operators whose objects stand for resources outside the cluster, and their deletion policies.

use config::internal::Many;
use serde::Deserialize;
use yaml::Node;

use crate::Resource;
use crate::catalog::Catalog;
use crate::expression::{Expression, Scope};
use crate::path::{Path, select};
use crate::preexisting::matches_pattern;

/// An item of `families`: kinds that share one deletion policy.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Family {
    /// The operator's name for messages.
    pub name: String,
    kinds: Many<KindPattern>,
    #[serde(default)]
    fields: Many<Path>,
    #[serde(default)]
    except: Many<KindPattern>,
    #[serde(default)]
    stack: bool,
    retains: Option<Expression>,
    policy: Option<Policy>,
    /// The edit that keeps the resource.
    pub help: String,
}

/// A policy that an object can inherit. In its names, `{service}` is the first label of the group.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Policy {
    annotation: String,
    namespace_annotation: Option<String>,
    controller: Option<ControllerSetting>,
    retains: Expression,
}

/// The setting of a controller that has the default policy.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ControllerSetting {
    /// The last part of the repository of its image.
    pub image: String,
    /// The flag or variable.
    pub setting: String,
}

/// The sources from which an object inherits its policy.
#[derive(Clone, Copy, Default)]
pub struct PolicyDefaults<'a> {
    /// The manifest of its Namespace.
    pub namespace: Option<&'a Node>,
    /// The value of its [`ControllerSetting`].
    pub controller: Option<&'a Node>,
}

/// `group/Kind`, where each part can have a `*`.
#[derive(Debug, Deserialize)]
#[serde(try_from = "String")]
struct KindPattern {
    group: String,
    kind: String,
}

impl TryFrom<String> for KindPattern {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        match text.split_once('/') {
            Some((group, kind)) if !kind.is_empty() && !kind.contains('/') => Ok(KindPattern {
                group: group.into(),
                kind: kind.into(),
            }),
            _ => Err(format!(
                "invalid pattern `{text}`: write `group/Kind`, as in \"*.example.org/*\""
            )),
        }
    }
}

/// An item of `externalKinds`, which classifies the kinds of all families.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ExternalKinds {
    #[serde(default)]
    services: Many<String>,
    kinds: Many<String>,
    data: bool,
}

impl ExternalKinds {
    fn includes(&self, object: Resource<'_>) -> bool {
        let has = |patterns: &[String], name| patterns.iter().any(|it| matches_pattern(it, name));
        has(&self.kinds, object.kind)
            && (self.services.is_empty() || has(&self.services, service(object)))
    }
}

/// Returns the cloud service of an object, such as `s3`.
fn service(object: Resource<'_>) -> &str {
    object.group.split('.').next().unwrap_or_default()
}

fn expand(name: &str, object: Resource<'_>) -> String {
    name.replace("{service}", service(object))
}

impl Family {
    pub(crate) fn conditions(&self) -> impl Iterator<Item = &Expression> {
        let inherited = self.policy.iter().map(|it| &it.retains);
        self.retains.iter().chain(inherited)
    }

    fn includes(&self, object: Resource<'_>) -> bool {
        let matches = |pattern: &KindPattern| {
            matches_pattern(&pattern.group, object.group)
                && matches_pattern(&pattern.kind, object.kind)
        };
        (self.kinds.iter().any(matches) || !select(&self.fields, object).is_empty())
            && !self.except.iter().any(matches)
    }

    /// Returns the setting that has the default policy for an object.
    pub fn controller(&self, object: Resource<'_>) -> Option<ControllerSetting> {
        let controller = self.policy.as_ref()?.controller.as_ref()?;
        Some(ControllerSetting {
            image: expand(&controller.image, object),
            setting: controller.setting.clone(),
        })
    }

    fn retains(&self, object: Resource<'_>, defaults: PolicyDefaults<'_>) -> bool {
        let scope = Scope::of(object);
        if self.retains.iter().any(|it| it.holds(scope) == Some(true)) {
            return true;
        }
        let Some(policy) = &self.policy else {
            return false;
        };

        let of_namespace = || {
            let name = expand(policy.namespace_annotation.as_ref()?, object);
            annotation(defaults.namespace?, &name)
        };
        let value = annotation(object.node, &policy.annotation)
            .or_else(of_namespace)
            .or(defaults.controller);
        value.is_some_and(|current| policy.retains.holds(Scope { current, ..scope }) == Some(true))
    }
}

fn annotation<'a>(manifest: &'a Node, name: &str) -> Option<&'a Node> {
    let value = manifest.path(&["metadata", "annotations", name])?;
    (!value.is_null()).then_some(value)
}

impl Catalog {
    /// Returns the family of an object that stands for a resource outside the cluster.
    pub fn family(&self, object: Resource<'_>) -> Option<&Family> {
        if kubeapi::is_builtin(object.group) {
            return None;
        }
        let mut families = self.layers().flat_map(|layer| &layer.families);
        families.find(|it| it.includes(object))
    }

    /// Whether the external resource of an object certainly outlives it.
    pub fn retains_resource(&self, object: Resource<'_>, defaults: PolicyDefaults<'_>) -> bool {
        // A change must not be able to declare that the resource which it deletes is retained.
        if !self.revisions.is_empty() {
            let mut revisions = self.revisions.iter();
            return revisions.all(|it| it.retains_resource(object, defaults));
        }

        self.family(object).is_some_and(|family| {
            family.retains(object, defaults) || self.retains_data(object, None)
        })
    }

    /// Whether the external resource of an object holds data, if that is known.
    pub fn external_data(&self, object: Resource<'_>) -> Option<bool> {
        // A stack can contain anything, but most are never destroyed.
        let family = self.family(object)?;
        if family.stack {
            return Some(!family.retains(object, PolicyDefaults::default()));
        }

        let mut items = self.layers().flat_map(|layer| &layer.external_kinds);
        items.find(|it| it.includes(object)).map(|it| it.data)
    }
}
