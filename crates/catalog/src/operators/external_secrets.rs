//! External Secrets Operator.

use ecow::EcoString;
use yaml::Node;

use crate::entry::{CONFIG_MAP, Entry, Fact, Field, SECRET};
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
            Fact::CreatesWith(|object| created(object).into_iter().collect()),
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

fn creation_policy(object: Resource<'_>) -> Option<&str> {
    if object.group != GROUP {
        return None;
    }
    Some(
        secret_spec(object)?
            .str_at(&["target", "creationPolicy"])
            .unwrap_or("Owner"),
    )
}

/// Whether an object is an ExternalSecret or ClusterExternalSecret that must be the only owner of
/// its target.
pub fn owns_secret(object: Resource<'_>) -> bool {
    creation_policy(object) == Some("Owner")
}

/// Returns the existing Secret to which an object adds its [`crate::keys`].
pub fn merged_secret(object: Resource<'_>) -> Option<Created> {
    (creation_policy(object)? == "Merge").then(|| target(object))?
}

/// Returns the target, unless the creation policy never creates it.
fn created(object: Resource<'_>) -> Option<Created> {
    target(object).filter(|_| !matches!(creation_policy(object), Some("Merge" | "None")))
}

/// Returns the target if it is a Secret or ConfigMap.
fn target(object: Resource<'_>) -> Option<Created> {
    let spec = secret_spec(object)?;
    let kind = match spec.str_at(&["target", "manifest", "kind"]) {
        None | Some("Secret") => SECRET,
        Some("ConfigMap") => CONFIG_MAP,
        Some(_) => return None,
    };
    let (default, namespaces) = match object.kind {
        "ExternalSecret" => (object.name.into(), Namespaces::One(object.namespace.into())),
        _ => (
            name_or(object.node, "spec.externalSecretName", object.name),
            selected_namespaces(object.node),
        ),
    };
    let (name, span) = named(spec, "target.name").unwrap_or((default, object.node.span));
    Some(Created {
        kind,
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
    let templated: Vec<_> = map_keys(spec, "target.template.data").collect();
    let merges = spec.str_at(&["target", "template", "mergePolicy"]) == Some("Merge");
    if !list(spec, "target.template.templateFrom").is_empty()
        || templated.iter().any(|key| key.contains("{{"))
    {
        Keys::Open
    } else if !templated.is_empty() && !merges {
        Keys::known(templated.into_iter())
    } else if list(spec, "dataFrom").is_empty() {
        Keys::known(fetched_keys(spec).chain(templated))
    } else {
        Keys::Open
    }
}

fn value_source(object: Resource<'_>) -> Option<ValueSource> {
    let target = created(object)?;
    Some(ValueSource {
        kind: target.kind.kind.into(),
        name: target.name,
        keys: keys(object).into_known(),
    })
}
