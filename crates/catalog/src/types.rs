//! The input and the results of catalog lookups.

use ecow::EcoString;
use yaml::{Node, Span};

use crate::obstacles::Obstacle;

/// A Kubernetes object to look up.
#[derive(Clone, Copy, Debug)]
pub struct Resource<'a> {
    /// API group; empty for the core group.
    pub group: &'a str,
    /// Kind.
    pub kind: &'a str,
    /// Namespace; empty if not set.
    pub namespace: &'a str,
    /// Name.
    pub name: &'a str,
    /// The whole object.
    pub node: &'a Node,
}

/// An API group and kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GroupKind {
    /// API group; empty for the core group.
    pub group: &'static str,
    /// Kind.
    pub kind: &'static str,
}

impl GroupKind {
    pub(crate) const SECRET: Self = Self::new("", "Secret");
    pub(crate) const CONFIG_MAP: Self = Self::new("", "ConfigMap");

    pub(crate) const fn new(group: &'static str, kind: &'static str) -> Self {
        GroupKind { group, kind }
    }
}

/// An object that a controller creates for another object.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Created {
    /// API group and kind.
    pub kind: GroupKind,
    /// Name.
    pub name: EcoString,
    /// The namespaces in which it is created.
    pub namespaces: Namespaces,
    /// The value that causes it.
    pub span: Span,
    /// What may prevent its creation.
    #[doc(hidden)]
    pub obstacles: Vec<Obstacle>,
}

impl Created {
    /// Describes an object of the core group. An empty namespace means all namespaces.
    pub fn core(kind: &'static str, namespace: &str, name: EcoString, span: Span) -> Self {
        Created {
            kind: GroupKind::new("", kind),
            name,
            namespaces: Namespaces::one_or_all(namespace),
            span,
            obstacles: Vec::new(),
        }
    }

    /// Whether a controller with all features creates it.
    pub(crate) fn is_possible(&self) -> bool {
        self.obstacles.iter().all(|it| it.without.is_some())
    }

    pub(crate) fn has_keys(&self) -> bool {
        [GroupKind::SECRET, GroupKind::CONFIG_MAP].contains(&self.kind)
    }
}

/// A set of namespaces.
#[derive(Clone, Debug)]
pub enum Namespaces {
    /// A single namespace.
    One(EcoString),
    /// The namespaces that match any selector or are listed by name.
    Selected {
        /// Label selectors.
        selectors: Vec<Node>,
        /// Namespace names.
        names: Vec<EcoString>,
    },
    /// The namespaces whose name matches any pattern, or all if there is no pattern.
    Matching(Vec<EcoString>),
}

impl Namespaces {
    pub(crate) fn one_or_all(namespace: &str) -> Self {
        match namespace {
            "" => Namespaces::Matching(Vec::new()),
            _ => Namespaces::One(namespace.into()),
        }
    }

    pub(crate) fn is_literal(pattern: &str) -> bool {
        pattern
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || c == '-')
    }

    /// Whether the set includes a namespace by name, ignoring label selectors. A pattern that may
    /// be a regular expression is assumed to match.
    pub fn includes(&self, namespace: &str) -> bool {
        match self {
            Namespaces::One(name) => name == namespace,
            Namespaces::Selected { names, .. } => names.iter().any(|name| name == namespace),
            Namespaces::Matching(patterns) => {
                patterns.is_empty()
                    || patterns
                        .iter()
                        .any(|p| p == namespace || !Self::is_literal(p))
            }
        }
    }
}

/// The reason for a [`Requirement`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// Authentication or verification.
    Credentials,
    /// The source from which another source is built.
    Upstream,
    /// A secret store or generator.
    Store,
    /// The issuer of a certificate.
    Issuer,
    /// The class of a claim.
    Class,
}

/// An object that a controller requires to reconcile another object.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Requirement {
    /// The reason for the requirement.
    pub purpose: Purpose,
    /// API group; empty for the core group.
    pub group: EcoString,
    /// Kind.
    pub kind: EcoString,
    /// Namespace. Empty if cluster-scoped, and `None` if a controller flag determines it.
    pub namespace: Option<EcoString>,
    /// Name.
    pub name: EcoString,
    /// The location of the reference.
    pub span: Span,
}

/// The keys of a Secret or ConfigMap.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Keys {
    /// Exactly these keys, sorted.
    Known(Vec<EcoString>),
    /// The keys are determined at run time.
    Open,
}

impl Keys {
    /// Creates a set of exactly these keys.
    pub fn known(keys: impl Iterator<Item = EcoString>) -> Keys {
        let mut keys: Vec<EcoString> = keys.collect();
        keys.sort();
        keys.dedup();
        Keys::Known(keys)
    }

    /// Returns the keys of both sets.
    pub fn union(self, other: Keys) -> Keys {
        match (self, other) {
            (Keys::Known(a), Keys::Known(b)) => Keys::known(a.into_iter().chain(b)),
            _ => Keys::Open,
        }
    }

    pub(crate) fn into_known(self) -> Option<Vec<EcoString>> {
        match self {
            Keys::Known(keys) => Some(keys),
            Keys::Open => None,
        }
    }

    /// Whether a key may be present.
    pub fn may_hold(&self, key: &str) -> bool {
        match self {
            Keys::Known(keys) => keys.iter().any(|known| known == key),
            Keys::Open => true,
        }
    }
}

/// A generated Secret or ConfigMap that `substituteFrom` and `valuesFrom` resolve to during
/// rendering. It is in the namespace of the object that generates it.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ValueSource {
    /// Kind.
    pub kind: EcoString,
    /// Name.
    pub name: EcoString,
    /// The keys, or `None` if they are determined at run time.
    pub keys: Option<Vec<EcoString>>,
}
