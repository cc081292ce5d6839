//! External Secrets Operator.

use ecow::EcoString;
use yaml::Node;

use crate::entry::{Entry, Fact, Field, SECRET};
use crate::fields::{get, list, map_keys, name_or, named, secret_selectors};
use crate::types::{
    Created, GroupKind, Keys, Namespaces, Purpose, Requirement, Resource, ValueSource,
};

const GROUP: &str = "external-secrets.io";

pub(super) const ENTRIES: &[Entry] = &[
    Entry::Kinds(
        GROUP,
        &["ExternalSecret", "ClusterExternalSecret"],
        &[
            Fact::CreatesWith(|object| target(object).into_iter().collect()),
            Fact::RequiresWith(stores),
            Fact::Keys(keys),
        ],
    ),
    Entry::Kinds(
        GROUP,
        &["ExternalSecret"],
        &[Fact::ValueSource(value_source)],
    ),
    Entry::Kinds(
        GROUP,
        &["SecretStore", "ClusterSecretStore"],
        &[Fact::RequiresWith(store_credentials)],
    ),
    Entry::Reference(
        Field::Object("storeref"),
        GroupKind::new(GROUP, "SecretStore"),
    ),
];

/// Returns the spec of an ExternalSecret, or the one embedded in a ClusterExternalSecret.
fn secret_spec(object: Resource<'_>) -> Option<&Node> {
    match object.kind {
        "ExternalSecret" => get(object.node, "spec"),
        _ => get(object.node, "spec.externalSecretSpec"),
    }
}

/// Returns the target Secret, unless the creation policy never creates it.
fn target(object: Resource<'_>) -> Option<Created> {
    let spec = secret_spec(object)?;
    if let Some("Merge" | "None") = spec.str_at(&["target", "creationPolicy"]) {
        return None;
    }
    let (default, namespaces) = match object.kind {
        "ExternalSecret" => (object.name.into(), Namespaces::One(object.namespace.into())),
        _ => (
            name_or(object.node, "spec.externalSecretName", object.name),
            selected_namespaces(object.node),
        ),
    };
    let (name, span) = named(spec, "target.name").unwrap_or((default, object.node.span));
    Some(Created {
        kind: SECRET,
        name,
        namespaces,
        span,
    })
}

fn selected_namespaces(node: &Node) -> Namespaces {
    let selectors = get(node, "spec.namespaceSelector")
        .into_iter()
        .chain(list(node, "spec.namespaceSelectors"));
    let names = list(node, "spec.namespaces").iter().filter_map(Node::text);
    Namespaces::Selected {
        selectors: selectors.cloned().collect(),
        names: names.cloned().collect(),
    }
}

/// Returns all stores and generators. A single missing one fails the whole ExternalSecret.
fn stores(object: Resource<'_>) -> Vec<Requirement> {
    let Some(spec) = secret_spec(object) else {
        return Vec::new();
    };
    let mut required = Vec::from_iter(store(object, spec, "secretStoreRef"));
    for entry in list(spec, "data").iter().chain(list(spec, "dataFrom")) {
        required.extend(store(object, entry, "sourceRef.storeRef"));
        required.extend(generator(object, entry));
    }
    required
}

fn store(object: Resource<'_>, node: &Node, path: &str) -> Option<Requirement> {
    let reference = get(node, path)?;
    Some(Requirement::new(
        Purpose::Store,
        GROUP,
        reference.str_at(&["kind"]).unwrap_or("SecretStore"),
        object.namespace,
        named(reference, "name")?,
    ))
}

fn generator(object: Resource<'_>, entry: &Node) -> Option<Requirement> {
    let reference = get(entry, "sourceRef.generatorRef")?;
    Some(Requirement::new(
        Purpose::Store,
        "generators.external-secrets.io",
        reference.str_at(&["kind"])?,
        object.namespace,
        named(reference, "name")?,
    ))
}

fn store_credentials(store: Resource<'_>) -> Vec<Requirement> {
    get(store.node, "spec.provider")
        .into_iter()
        .flat_map(|provider| secret_selectors(provider, false))
        .filter_map(|selector| {
            // Without a namespace, a ClusterSecretStore uses that of each ExternalSecret.
            let namespace = match store.namespace {
                "" => named(selector, "namespace")?.0,
                own => own.into(),
            };
            Some(Requirement::secret(&namespace, named(selector, "name")?))
        })
        .collect()
}

fn fetched_keys(spec: &Node) -> impl Iterator<Item = EcoString> {
    let entries = list(spec, "data").iter();
    entries.filter_map(|entry| Some(named(entry, "secretKey")?.0))
}

/// The keys of a template replace the fetched keys, except with `mergePolicy: Merge`.
fn keys(object: Resource<'_>) -> Keys {
    let Some(spec) = secret_spec(object) else {
        return Keys::Open;
    };
    let templated = map_keys(spec, "target.template.data");
    let merges = spec.str_at(&["target", "template", "mergePolicy"]) == Some("Merge");
    if !list(spec, "target.template.templateFrom").is_empty() {
        Keys::Open
    } else if get(spec, "target.template.data").is_some() && !merges {
        Keys::known(templated)
    } else if list(spec, "dataFrom").is_empty() {
        Keys::known(fetched_keys(spec).chain(templated))
    } else {
        Keys::Open
    }
}

/// Unlike [`keys`], this ignores `mergePolicy`. Unlike [`target`], it supports `target.manifest`.
fn value_source(object: Resource<'_>) -> Option<ValueSource> {
    let spec = secret_spec(object)?;
    let templated: Vec<_> = map_keys(spec, "target.template.data").collect();
    let keys = if get(spec, "target.template.templateFrom").is_some() {
        None
    } else if !templated.is_empty() {
        Some(templated)
    } else {
        list(spec, "dataFrom")
            .is_empty()
            .then(|| fetched_keys(spec).collect())
    };
    Some(ValueSource {
        kind: name_or(spec, "target.manifest.kind", "Secret"),
        name: target(object)?.name,
        keys,
    })
}
