//! cert-manager and trust-manager.

use ecow::EcoString;
use yaml::Node;

use crate::entry::{CONFIG_MAP, Entry, Fact, Field, Name, SECRET};
use crate::fields::{get, list, named, secret_selectors};
use crate::types::{GroupKind, Keys, Purpose, Requirement, Resource};

const GROUP: &str = "cert-manager.io";
const ISSUER: GroupKind = GroupKind::new(GROUP, "Issuer");

pub(super) const ENTRIES: &[Entry] = &[
    Entry::Kinds(
        GROUP,
        &["Certificate"],
        &[
            Fact::Creates(SECRET, Name::Field("spec.secretName")),
            Fact::RequiresWith(|object| issuer(object).into_iter().collect()),
            Fact::Keys(keys),
        ],
    ),
    Entry::Kinds(
        GROUP,
        &["Issuer", "ClusterIssuer"],
        &[Fact::RequiresWith(issuer_secrets)],
    ),
    Entry::Kinds(
        "trust.cert-manager.io",
        &["Bundle"],
        &[Fact::Creates(CONFIG_MAP, Name::Own)],
    ),
    Entry::Reference(Field::Object("issuerref"), ISSUER),
    Entry::Reference(Field::Name(&["cert-manager.io/issuer"]), ISSUER),
    Entry::Reference(
        Field::Name(&["cert-manager.io/cluster-issuer"]),
        GroupKind::new(GROUP, "ClusterIssuer"),
    ),
];

fn issuer(certificate: Resource<'_>) -> Option<Requirement> {
    let reference = get(certificate.node, "spec.issuerRef")?;
    Some(Requirement::new(
        Purpose::Issuer,
        reference.str_at(&["group"]).unwrap_or(GROUP),
        reference.str_at(&["kind"]).unwrap_or("Issuer"),
        certificate.namespace,
        named(reference, "name")?,
    ))
}

/// Returns the Secrets with which an issuer signs or authenticates.
fn issuer_secrets(issuer: Resource<'_>) -> Vec<Requirement> {
    // Of several solvers only the matching one is used, so none of them is required.
    let solver = match list(issuer.node, "spec.acme.solvers") {
        [solver] => Some(solver),
        _ => None,
    };
    let paths = [
        "spec.vault.auth",
        "spec.venafi",
        "spec.acme.externalAccountBinding",
    ];
    let credentials = paths
        .iter()
        .filter_map(|path| get(issuer.node, path))
        .chain(solver)
        .flat_map(|node| secret_selectors(node, true))
        .filter_map(|selector| named(selector, "name"));
    named(issuer.node, "spec.ca.secretName")
        .into_iter()
        .chain(credentials)
        .map(|name| {
            let mut secret = Requirement::secret(issuer.namespace, name);
            // A ClusterIssuer reads Secrets from `--cluster-resource-namespace`.
            if issuer.namespace.is_empty() {
                secret.namespace = None;
            }
            secret
        })
        .collect()
}

fn keys(certificate: Resource<'_>) -> Keys {
    let node = certificate.node;
    let mut keys = vec!["tls.crt", "tls.key", "ca.crt"];
    for (store, files) in [
        ("jks", ["keystore.jks", "truststore.jks"]),
        ("pkcs12", ["keystore.p12", "truststore.p12"]),
    ] {
        let create = node.path(&["spec", "keystores", store, "create"]);
        if create.and_then(Node::as_bool) == Some(true) {
            keys.extend(files);
        }
    }
    for format in list(node, "spec.additionalOutputFormats") {
        match format.str_at(&["type"]) {
            Some("CombinedPEM") => keys.push("tls-combined.pem"),
            Some("DER") => keys.push("key.der"),
            _ => {}
        }
    }
    Keys::known(keys.into_iter().map(EcoString::from))
}
