//! The declarations that an operator's file consists of.

use yaml::Node;

use crate::references::Reference;
use crate::types::{Created, GroupKind, Keys, Requirement, Resource, ValueSource};

/// A dotted path from the root of an object, such as `spec.secretName`.
pub(crate) type Path = &'static str;

/// Matches any kind, or any group except the core group.
pub(crate) const ANY: &str = "*";
pub(crate) const SECRET: GroupKind = GroupKind::new("", "Secret");
pub(crate) const NAMESPACE: GroupKind = GroupKind::new("", "Namespace");
pub(crate) const CONFIG_MAP: GroupKind = GroupKind::new("", "ConfigMap");
pub(crate) const SERVICE: GroupKind = GroupKind::new("", "Service");
pub(crate) const SERVICE_ACCOUNT: GroupKind = GroupKind::new("", "ServiceAccount");

/// One declaration of an operator.
pub(crate) enum Entry {
    /// An API group, some of its kinds, and the facts that apply to them.
    Kinds(&'static str, &'static [&'static str], &'static [Fact]),
    /// A field that conventionally refers to a kind, in any object or in Helm values.
    Reference(Field, GroupKind),
    /// Reads the annotations of a Secret or ConfigMap. Returns the comma-separated patterns of the
    /// namespaces to which the operator copies it, where an empty string means all.
    Copies(fn(&Node) -> Option<&str>),
    /// The prefix of annotations or labels that make an operator add keys to a Secret or ConfigMap.
    AddsKeys(&'static str),
}

/// One fact about a kind.
pub(crate) enum Fact {
    /// Creates an object in the same namespace, or in any namespace if cluster-scoped.
    Creates(GroupKind, Name),
    /// Like `Creates`, with an optional field that overrides the namespace.
    CreatesIn(GroupKind, Name, Path),
    /// Creates the objects that the function returns.
    CreatesWith(fn(Resource<'_>) -> Vec<Created>),
    /// Creates unpredictable objects if the function returns true.
    CreatesUnknown(fn(Resource<'_>) -> bool),
    /// Requires the credentials that a field names, in the same namespace.
    Credentials(GroupKind, Path),
    /// Requires the objects that the function returns.
    RequiresWith(fn(Resource<'_>) -> Vec<Requirement>),
    /// The keys of the Secret or ConfigMap that the object is or creates.
    Keys(fn(Resource<'_>) -> Keys),
    /// The keys of the created Secret whose name is the object's name with this suffix.
    KeysOf(&'static str, &'static [&'static str]),
    /// Refers to objects that it does not work without, although it is applied successfully.
    References(fn(Resource<'_>) -> Vec<Reference>),
    /// The object that rendering resolves `substituteFrom` and `valuesFrom` to.
    ValueSource(fn(Resource<'_>) -> Option<ValueSource>),
    /// Fails health checks until it is reconciled, if the function returns true.
    UnhealthyUntilReconciled(fn(Resource<'_>) -> bool),
}

/// The origin of a created object's name.
pub(crate) enum Name {
    /// The name of the creating object.
    Own,
    /// A prefix, followed by the name of the creating object.
    Prefix(&'static str),
    /// The name of the creating object, followed by a suffix.
    Suffix(&'static str),
    /// A field. Nothing is created without it.
    Field(Path),
    /// A field, defaulting to the name of the creating object.
    FieldOrOwn(Path),
    /// One object per item of a list, named by a field of the item.
    Each(Path, Path),
    /// One object per template; see [`crate::expand_name`].
    Templates(&'static [&'static str]),
}

/// The shape and key of a field that contains a reference.
pub(crate) enum Field {
    /// A string under one of these keys.
    Name(&'static [&'static str]),
    /// A mapping with a `name`, under a key whose lowercase form contains this string.
    Object(&'static str),
    /// A list of strings or mappings under one of these keys.
    List(&'static [&'static str]),
}
