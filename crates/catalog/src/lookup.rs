//! Evaluates the entries of all operators for an object.

use std::sync::LazyLock;

use ecow::{EcoString, eco_format};
use rustc_hash::FxHashMap;
use yaml::{Node, Span};

use crate::entry::{ANY, CONFIG_MAP, Entry, Fact, Field, Name, SECRET};
use crate::fields::{expand_name, get, list, map_keys, name_or, named};
use crate::operators::ALL;
use crate::types::{
    Created, GroupKind, Keys, Namespaces, Purpose, Requirement, Resource, ValueSource,
};

/// The conventional locations of metadata that a controller copies onto the objects it creates.
const TEMPLATES: [&str; 5] = [
    "spec.inheritedMetadata",
    "spec.secretTemplate",
    "spec.target.template",
    "spec.externalSecretSpec.target.template",
    "spec.template",
];

/// The entries by lookup key. Lookups run for every object and every field of a repository.
#[derive(Default)]
struct Index {
    facts_by_group: FxHashMap<&'static str, Vec<(&'static str, &'static [Fact])>>,
    name_fields: FxHashMap<&'static str, GroupKind>,
    list_fields: FxHashMap<&'static str, GroupKind>,
    object_fields: Vec<(&'static str, GroupKind)>,
    copiers: Vec<fn(&Node) -> Option<&str>>,
    key_injectors: Vec<&'static str>,
}

static INDEX: LazyLock<Index> = LazyLock::new(|| {
    let mut index = Index::default();
    for entry in ALL.iter().copied().flatten() {
        match *entry {
            Entry::Kinds(group, kinds, facts) => {
                let rows = index.facts_by_group.entry(group).or_default();
                rows.extend(kinds.iter().map(|kind| (*kind, facts)));
            }
            Entry::Reference(Field::Name(keys), kind) => index
                .name_fields
                .extend(keys.iter().map(|key| (*key, kind))),
            Entry::Reference(Field::List(keys), kind) => index
                .list_fields
                .extend(keys.iter().map(|key| (*key, kind))),
            Entry::Reference(Field::Object(part), kind) => index.object_fields.push((part, kind)),
            Entry::Copies(copier) => index.copiers.push(copier),
            Entry::AddsKeys(prefix) => index.key_injectors.push(prefix),
        }
    }
    index
});

pub(crate) fn facts(object: Resource<'_>) -> impl Iterator<Item = &'static Fact> {
    let groups = [
        Some(object.group),
        (!object.group.is_empty()).then_some(ANY),
    ];
    groups
        .into_iter()
        .filter_map(|group| INDEX.facts_by_group.get(group?))
        .flatten()
        .filter(move |(kind, _)| *kind == ANY || *kind == object.kind)
        .flat_map(|(_, facts)| *facts)
}

/// Returns the objects that controllers create for an object, including copies in other namespaces.
pub fn creates(object: Resource<'_>) -> Vec<Created> {
    match (object.group, object.kind) {
        ("", "Secret") => return copies(object.node, SECRET, object.name),
        ("", "ConfigMap") => return copies(object.node, CONFIG_MAP, object.name),
        _ => {}
    }
    let mut created = Vec::new();
    for fact in facts(object) {
        match fact {
            Fact::Creates(kind, name) => {
                created.extend(create(object, *kind, name, object.namespace))
            }
            Fact::CreatesIn(kind, name, path) => {
                let namespace = name_or(object.node, path, object.namespace);
                created.extend(create(object, *kind, name, &namespace));
            }
            Fact::CreatesWith(function) => created.extend(function(object)),
            _ => {}
        }
    }
    let mut copied = Vec::new();
    for original in created
        .iter()
        .filter(|c| [SECRET, CONFIG_MAP].contains(&c.kind))
    {
        for template in TEMPLATES.iter().filter_map(|path| get(object.node, path)) {
            copied.extend(copies(template, original.kind, &original.name));
        }
    }
    created.extend(copied);
    created
}

fn create(
    object: Resource<'_>,
    kind: GroupKind,
    name: &Name,
    namespace: &str,
) -> impl Iterator<Item = Created> {
    names(object, name)
        .into_iter()
        .map(move |(name, span)| Created {
            kind,
            name,
            namespaces: Namespaces::one_or_all(namespace),
            span,
        })
}

fn names(object: Resource<'_>, name: &Name) -> Vec<(EcoString, Span)> {
    let node = object.node;
    match name {
        Name::Own => vec![(object.name.into(), node.span)],
        Name::Prefix(prefix) => vec![(eco_format!("{prefix}{}", object.name), node.span)],
        Name::Suffix(suffix) => vec![(eco_format!("{}{suffix}", object.name), node.span)],
        Name::Field(path) => named(node, path).into_iter().collect(),
        Name::FieldOrOwn(path) => {
            vec![named(node, path).unwrap_or_else(|| (object.name.into(), node.span))]
        }
        Name::Templates(templates) => templates
            .iter()
            .filter_map(|template| Some((expand_name(template, object)?, node.span)))
            .collect(),
        Name::Each(items, field) => list(node, items)
            .iter()
            .filter_map(|item| named(item, field))
            .collect(),
    }
}

/// Returns the copies that the annotations of an object or template request.
fn copies(template: &Node, kind: GroupKind, name: &str) -> Vec<Created> {
    let annotations = get(template, "metadata.annotations").or_else(|| template.get("annotations"));
    let Some(annotations) = annotations else {
        return Vec::new();
    };
    let lists = INDEX
        .copiers
        .iter()
        .filter_map(|copier| copier(annotations));
    lists
        .map(|list| {
            let patterns = list.split(',').map(str::trim).filter(|p| !p.is_empty());
            Created {
                kind,
                name: name.into(),
                namespaces: Namespaces::Matching(patterns.map(EcoString::from).collect()),
                span: annotations.span,
            }
        })
        .collect()
}

/// Whether an object's controller may create objects that [`creates`] does not list.
pub fn creates_unknown_objects(object: Resource<'_>) -> bool {
    facts(object).any(|fact| matches!(fact, Fact::CreatesUnknown(test) if test(object)))
}

/// Returns the objects without which an object cannot be reconciled. For the requirements of its
/// pods, see [`crate::pods`].
pub fn requires(object: Resource<'_>) -> Vec<Requirement> {
    let mut required = Vec::new();
    for fact in facts(object) {
        match fact {
            Fact::Credentials(GroupKind { group, kind }, path) => {
                required.extend(named(object.node, path).map(|name| {
                    Requirement::new(Purpose::Credentials, group, kind, object.namespace, name)
                }));
            }
            Fact::RequiresWith(function) => required.extend(function(object)),
            _ => {}
        }
    }
    required
}

/// Whether an object fails health checks until it is reconciled. Most custom resources count as
/// healthy until their controller first writes a status.
pub fn is_unhealthy_until_reconciled(object: Resource<'_>) -> bool {
    facts(object).any(|fact| matches!(fact, Fact::UnhealthyUntilReconciled(test) if test(object)))
}

/// Returns the keys of the Secret or ConfigMap that an object is or creates.
pub fn keys(object: Resource<'_>) -> Keys {
    let keys = facts(object).find_map(|fact| match fact {
        Fact::Keys(function) => Some(function(object)),
        _ => None,
    });
    keys.unwrap_or(Keys::Open)
}

/// Returns the keys of one of the Secrets or ConfigMaps that an object creates.
pub fn keys_of_created(object: Resource<'_>, name: &str) -> Keys {
    let specific = facts(object).find_map(|fact| match fact {
        Fact::KeysOf(suffix, keys) if name.strip_suffix(suffix) == Some(object.name) => {
            Some(Keys::known(keys.iter().map(|key| (*key).into())))
        }
        _ => None,
    });
    specific.unwrap_or_else(|| keys(object))
}

/// Whether the metadata of a Secret or ConfigMap asks an operator to add keys.
pub(crate) fn has_injected_keys(node: &Node) -> bool {
    map_keys(node, "metadata.annotations")
        .chain(map_keys(node, "metadata.labels"))
        .any(|key| {
            INDEX
                .key_injectors
                .iter()
                .any(|prefix| key.starts_with(prefix))
        })
}

/// Returns the source of variables or Helm values that an object generates.
pub fn value_source(object: Resource<'_>) -> Option<ValueSource> {
    facts(object).find_map(|fact| match fact {
        Fact::ValueSource(function) => function(object),
        _ => None,
    })
}

/// Returns the kind that a string field such as `secretName` conventionally refers to.
pub fn kind_in_name_field(key: &str) -> Option<GroupKind> {
    INDEX.name_fields.get(key).copied()
}

/// Returns the default kind of the items in a list field such as `parentRefs`.
pub fn kind_in_list_field(key: &str) -> Option<GroupKind> {
    INDEX.list_fields.get(key).copied()
}

/// Returns the default kind of a mapping field such as `issuerRef`.
pub fn kind_in_object_field(key: &str) -> Option<GroupKind> {
    let key = key.to_ascii_lowercase();
    let mut fields = INDEX.object_fields.iter();
    fields.find_map(|(part, kind)| key.contains(part).then_some(*kind))
}
