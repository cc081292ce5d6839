//! The references that the entries of a kind declare.

use ecow::EcoString;
use gostd::regexp::Regexp;
use yaml::{Node, Span};

use crate::budget::RESULT;
use crate::catalog::Catalog;
use crate::expression::{Scope, applies};
use crate::fields::{name_of, named};
use crate::format::{Entry, Kind, LinkRule, Role, Severity};
use crate::obstacles::{self, Obstacle};
use crate::path::{Value, select};
use crate::references::{Part, Usage};
use crate::types::{Namespaces, Purpose, Resource};

/// The consequence of a reference that does not resolve.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Strength {
    /// The object is not reconciled, and creates nothing.
    Need,
    /// The object does not do its job.
    Reference,
    /// Possibly none.
    Mention,
}

/// The object that a field names.
#[derive(Clone, Debug)]
pub struct Target {
    /// API group; empty for the core group.
    pub group: EcoString,
    /// Kind.
    pub kind: EcoString,
    /// Namespace. Empty if cluster-scoped, and `None` for that of the controller.
    pub namespace: Option<EcoString>,
    /// Name.
    pub name: EcoString,
    /// The location of the name.
    pub span: Span,
}

/// A reference from one object to another.
#[derive(Clone)]
pub struct Link<'a> {
    /// The object that it names.
    pub target: Target,
    /// The consequence if it does not resolve.
    pub strength: Strength,
    /// Its purpose, if that has a rule of its own.
    pub usage: Option<Usage>,
    /// The keys, port or listener that the target must have.
    pub parts: Vec<Part>,
    /// Whether a joined name has turned out to be that of its target alone.
    pub lacks_namespace: bool,
    rule: &'a LinkRule,
    scope: Scope<'a>,
}

/// Tells whether a kind of an API group is cluster-scoped.
pub type Scopes<'a> = &'a dyn Fn(&str, &str) -> bool;

impl<'a> Link<'a> {
    /// Whether a target in another namespace needs a ReferenceGrant.
    pub fn needs_grant(&self) -> bool {
        self.rule.grant
    }

    /// Whether its controller ignores which namespaces the target allows.
    pub fn is_unrestricted(&self) -> bool {
        self.rule.unrestricted
    }

    /// Whether the object works in part without the target.
    pub fn is_tolerated(&self) -> bool {
        self.rule.severity == Some(Severity::Warning) || self.rule.once
    }

    /// Returns the symptom in a cluster.
    pub fn effect(&self) -> Option<&'a str> {
        self.rule.effect.as_deref()
    }

    /// Whether the target is read only while the object is created.
    pub fn is_read_once(&self) -> bool {
        self.rule.once
    }

    /// Whether a setting of a controller can make the reference fail.
    pub fn depends_on_feature(&self) -> bool {
        self.rule.fails.iter().any(|it| it.without.is_some())
    }

    /// Whether the name is written as `namespace-name`, which only the existing objects can divide.
    pub fn is_joined(&self) -> bool {
        self.rule.joined.is_some()
    }

    /// Iterates over the API groups in which the target may be.
    pub fn groups(&self) -> impl Iterator<Item = &'static str> {
        self.rule.kind.iter().map(|kind| kind.0.group)
    }

    /// Returns why the reference fails, as predicates of the target. `target` is its manifest.
    pub fn obstacles(&self, target: Option<&Node>) -> Vec<Obstacle> {
        obstacles::find(
            &self.rule.fails,
            Scope {
                target,
                ..self.scope
            },
        )
    }

    /// Returns the keys that the object does not write with this manifest of the target.
    pub fn omitted_keys(&self, target: &Node) -> Vec<(EcoString, Obstacle)> {
        let scope = Scope {
            target: Some(target),
            ..self.scope
        };

        let mut found = Vec::new();
        for omission in &self.rule.omits {
            if omission.when.holds(scope) == Some(true) {
                found.extend(
                    omission
                        .keys
                        .iter()
                        .map(|key| (key.into(), omission.obstacle())),
                );
            }
        }

        found
    }

    /// Returns the reason for a need, which follows from the kind of its target.
    pub fn purpose(&self) -> Purpose {
        let Target { group, kind, .. } = &self.target;
        match group.as_str() {
            "" if kind != "PersistentVolumeClaim" => Purpose::Credentials,
            crate::SOURCE_GROUP => Purpose::Upstream,
            _ if self.usage == Some(Usage::Issuer) => Purpose::Issuer,
            _ if kind.ends_with("Class") => Purpose::Class,
            _ => Purpose::Store,
        }
    }
}

impl Catalog {
    /// Returns the declared references of an object. Those of pods to Secrets, ConfigMaps and
    /// ServiceAccounts are in [`crate::references`].
    pub fn links<'a>(&'a self, object: Resource<'a>, scopes: Scopes<'_>) -> Vec<Link<'a>> {
        let mut links = self.all_links(object, scopes);
        links.retain(|link| {
            let is_condition = link.strength == Strength::Mention && link.depends_on_feature();
            !is_condition && !link.is_joined()
        });
        links
    }

    /// Whether the keys that an object writes can depend on the target of a reference.
    pub fn may_omit_keys(&self, object: Resource<'_>) -> bool {
        let entries = self.entries_of(object.group, object.kind);
        entries
            .flat_map(Entry::rules)
            .any(|rule| !rule.omits.is_empty())
    }

    /// Like [`Self::links`], including those that mean something only with the whole cluster.
    pub fn all_links<'a>(&'a self, object: Resource<'a>, scopes: Scopes<'_>) -> Vec<Link<'a>> {
        let mut links = self.own_links(object, scopes);
        for node in self.pod_templates(object) {
            let pod = Resource {
                group: "",
                kind: "Pod",
                node,
                ..object
            };
            links.extend(self.own_links(pod, scopes));
        }
        links
    }

    fn own_links<'a>(&'a self, object: Resource<'a>, scopes: Scopes<'_>) -> Vec<Link<'a>> {
        let lists = |entry: &'a Entry| {
            [
                (Strength::Need, &entry.needs),
                (Strength::Reference, &entry.refers),
                (Strength::Mention, &entry.mentions),
            ]
        };

        let has_rules = |it: &Entry| it.needs.len() + it.refers.len() + it.mentions.len() > 0;
        let mut links: Vec<Link<'a>> = Vec::new();
        for entry in self.entries(object, false, has_rules) {
            for (strength, rules) in lists(entry) {
                for rule in rules {
                    let values = select(&rule.field, object).into_iter();
                    let found = values.flat_map(|value| {
                        let names = names(object, entry, rule, value.node).into_iter();
                        names.filter_map(move |name| {
                            link(object, rule, (value, name), strength, scopes)
                        })
                    });
                    links.extend(found.take_while(|it| entry.spend(RESULT * (it.parts.len() + 1))));
                }
            }
        }

        links
    }

    /// Whether objects in a namespace may refer to an object in another, or to a cluster-scoped
    /// one. `is_selected` tells whether a label selector may match that namespace.
    pub fn allows(
        &self,
        object: Resource<'_>,
        namespace: &str,
        is_selected: &dyn Fn(&Node) -> bool,
    ) -> bool {
        let is_match = |pattern: &EcoString| {
            yaml::unknown::contains(pattern)
                || Regexp::new(pattern).map_or(true, |it| it.is_match(namespace.as_bytes()))
        };

        let entries = self.entries(object, false, |entry| entry.allows.is_some());
        entries.flat_map(|entry| &entry.allows).all(|selection| {
            let sets = selection.namespaces(object);
            sets.iter().any(|set| match set {
                Namespaces::Matching(patterns) => patterns.iter().any(is_match),
                Namespaces::Selected { selectors, names } => {
                    let is_unset = sets.len() == 1 && selectors.is_empty() && names.is_empty();
                    is_unset && self.is_cluster_scoped(object.group, object.kind)
                        || names
                            .iter()
                            .any(|it| it == namespace || yaml::unknown::contains(it))
                        || selectors.iter().any(is_selected)
                }
                Namespaces::One(name) => name == namespace,
            })
        })
    }
}

/// Returns the names in the value of a field.
fn names(
    object: Resource<'_>,
    entry: &Entry,
    rule: &LinkRule,
    node: &Node,
) -> Vec<(EcoString, Span)> {
    let written = match &rule.name {
        Some(template) => template.expand(object, node),
        None => name_of(node),
    };
    let Some((text, span)) = written else {
        return Vec::new();
    };

    // A repository's entry could read a secret, and half of one is not redacted.
    if entry.meter.is_some() && (text.contains('/') || rule.joined.is_some()) {
        return Vec::new();
    }
    let Some(suffix) = &rule.joined else {
        return vec![(text, span)];
    };

    let names = text
        .split(',')
        .filter_map(|it| it.trim().strip_suffix(suffix));
    names.map(|name| (name.into(), span)).collect()
}

fn link<'a>(
    object: Resource<'a>,
    rule: &'a LinkRule,
    (Value { key, node }, name): (Value<'a>, (EcoString, Span)),
    strength: Strength,
    scopes: Scopes<'_>,
) -> Option<Link<'a>> {
    let namespace = match &rule.namespace {
        Some(template) => template.expand(object, node),
        None => named(node, "namespace"),
    };
    let namespace = namespace.map(|(namespace, _)| namespace);

    // The `kind` and `group` of a mapping describe its `name`, and no other field.
    let untyped = Node::null();
    let typed = if is_beside_name(object, rule, node) {
        &untyped
    } else {
        node
    };
    let target = target(object, typed, &rule.kind, (namespace, name), scopes)?;
    let scope = Scope {
        current: node,
        key,
        kind: &target.kind,
        ..Scope::of(object)
    };
    if applies(&rule.when, &rule.unless, scope) != Some(true) {
        return None;
    }

    let usage = match (rule.role, target.group.as_str(), target.kind.as_str()) {
        (Some(Role::Issuer), ..) => Some(Usage::Issuer),
        (Some(Role::Backend), "", "Service") => Some(Usage::Backend),
        (Some(Role::Parent), crate::GATEWAY_GROUP, "Gateway") => Some(Usage::Parent),
        _ => None,
    };

    let has_keys = target.group.is_empty() && matches!(&*target.kind, "Secret" | "ConfigMap");
    let part = match &rule.key {
        Some(template) => template.expand(object, node),
        None => named(node, "key").filter(|_| has_keys),
    };
    let keys = rule
        .keys
        .iter()
        .filter(|_| has_keys)
        .map(|key| (key.into(), target.span));

    let part = part.filter(|_| has_keys || usage.is_some());
    let is_optional = node.get("optional").and_then(Node::as_bool) == Some(true);
    Some(Link {
        parts: part
            .into_iter()
            .chain(keys)
            .map(|(name, span)| Part { name, span })
            .collect(),
        target,
        strength: if is_optional {
            Strength::Mention
        } else {
            strength
        },
        usage,
        lacks_namespace: false,
        rule,
        scope: Scope {
            current: node,
            key,
            ..Scope::of(object)
        },
    })
}

/// Whether a mapping has a `name`, but a rule reads its target from another field.
fn is_beside_name(object: Resource<'_>, rule: &LinkRule, node: &Node) -> bool {
    let Some(template) = &rule.name else {
        return false;
    };
    if rule.kind.is_empty() || node.get("name").is_none() {
        return false;
    }

    let mut others = node.clone();
    others.remove("name");
    template.expand(object, &others) == template.expand(object, node)
}

/// Completes a name with the kind and group in `node`, or the default among `kinds`.
pub(crate) fn target(
    object: Resource<'_>,
    node: &Node,
    kinds: &[Kind],
    (namespace, (name, span)): (Option<EcoString>, (EcoString, Span)),
    scopes: Scopes<'_>,
) -> Option<Target> {
    // Wildcards, and the templates of other programs.
    if name.contains(['*', ' ', '{', '(', '<', '@']) {
        return None;
    }

    let default = kinds.first().map(|kind| kind.0);
    let kind = named(node, "kind")
        .map(|(kind, _)| kind)
        .or(default.map(|it| it.kind.into()))?;
    let listed = kinds.iter().find(|listed| listed.0.kind == kind);

    let version = node.str_at(&["apiVersion"]);
    let stated = node
        .str_at(&["group"])
        .or(node.str_at(&["apiGroup"]))
        .or(version.map(|version| kubeapi::split_api_version(version).0));
    let group = match (stated, listed) {
        (None | Some(""), Some(listed)) => listed.0.group,
        // source-controller looks a source up by its kind, and ignores `apiVersion`.
        (_, Some(listed)) if object.group == "source.toolkit.fluxcd.io" => listed.0.group,
        (Some("core"), _) => "",
        (Some(group), _) => group,
        (None, None) => default.map_or("", |default| default.group),
    };

    let (namespace, name) = match name.split_once('/') {
        Some((namespace, name)) => (Some(namespace.into()), name.into()),
        None => (namespace, name),
    };
    let has_namespace = || !object.namespace.is_empty() && !scopes(object.group, object.kind);
    let namespace = if scopes(group, &kind) {
        Some(EcoString::new())
    } else {
        namespace.or_else(|| has_namespace().then(|| object.namespace.into()))
    };

    Some(Target {
        group: group.into(),
        kind,
        namespace,
        name,
        span,
    })
}
