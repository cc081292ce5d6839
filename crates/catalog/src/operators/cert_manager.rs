//! cert-manager and trust-manager.

use ecow::EcoString;
use yaml::Node;

use crate::entry::{CONFIG_MAP, Entry, Fact, Field, Name, SECRET};
use crate::fields::{get, list, name_or, named, secret_selectors};
use crate::operators::networking::GATEWAY_GROUP;
use crate::references::{Reference, Usage};
use crate::types::{Created, GroupKind, Keys, Namespaces, Purpose, Requirement, Resource};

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
            Fact::References(|object| issuer(object).map(reference).into_iter().collect()),
        ],
    ),
    Entry::Kinds(
        GROUP,
        &["Issuer", "ClusterIssuer"],
        &[Fact::RequiresWith(issuer_secrets)],
    ),
    Entry::Kinds("networking.k8s.io", &["Ingress"], ANNOTATED),
    Entry::Kinds(GATEWAY_GROUP, &["Gateway"], ANNOTATED),
    Entry::Kinds(
        "trust.cert-manager.io",
        &["Bundle"],
        &[Fact::CreatesWith(bundle_targets), Fact::Keys(bundle_keys)],
    ),
    Entry::Reference(Field::Object("issuerref"), ISSUER),
    Entry::Reference(Field::Name(&["cert-manager.io/issuer"]), ISSUER),
    Entry::Reference(
        Field::Name(&["cert-manager.io/cluster-issuer"]),
        GroupKind::new(GROUP, "ClusterIssuer"),
    ),
];

/// cert-manager creates a Certificate for each TLS Secret of an annotated Ingress or Gateway.
const ANNOTATED: &[Fact] = &[
    Fact::CreatesWith(|object| {
        annotated_issuer(object).map_or_else(Vec::new, |_| tls_secrets(object))
    }),
    Fact::References(|object| {
        let issuer = annotated_issuer(object).filter(|_| !tls_secrets(object).is_empty());
        issuer.map(reference).into_iter().collect()
    }),
];

fn annotated_issuer(object: Resource<'_>) -> Option<Requirement> {
    let annotations = get(object.node, "metadata.annotations")?;
    let (name, kind) = match annotations.get("cert-manager.io/cluster-issuer") {
        Some(name) => (name, "ClusterIssuer"),
        None => (
            annotations.get("cert-manager.io/issuer")?,
            annotations
                .str_at(&["cert-manager.io/issuer-kind"])
                .unwrap_or("Issuer"),
        ),
    };
    let group = annotations
        .str_at(&["cert-manager.io/issuer-group"])
        .unwrap_or(GROUP);
    let text = name.as_str().filter(|text| !text.is_empty())?;
    Some(Requirement::new(
        Purpose::Issuer,
        group,
        kind,
        object.namespace,
        (text.into(), name.span),
    ))
}

fn tls_secrets(object: Resource<'_>) -> Vec<Created> {
    let of_ingress = list(object.node, "spec.tls")
        .iter()
        .filter_map(|tls| named(tls, "secretName"));
    let of_gateway = list(object.node, "spec.listeners")
        .iter()
        .flat_map(|listener| list(listener, "tls.certificateRefs"))
        .filter_map(|secret| named(secret, "name"));
    of_ingress
        .chain(of_gateway)
        .map(|name| Created::beside(object, SECRET, name))
        .collect()
}

fn reference(issuer: Requirement) -> Reference {
    Reference {
        usage: Usage::Issuer,
        // External issuers have kinds such as `AWSPCAClusterIssuer`.
        namespace: issuer
            .namespace
            .filter(|_| !issuer.kind.contains("Cluster"))
            .unwrap_or_default(),
        group: issuer.group,
        kind: issuer.kind,
        name: issuer.name,
        span: issuer.span,
        part: None,
    }
}

/// Returns the targets of a Bundle. Its namespace selector is assumed to match.
fn bundle_targets(bundle: Resource<'_>) -> Vec<Created> {
    [
        ("spec.target.configMap", CONFIG_MAP),
        ("spec.target.secret", SECRET),
    ]
    .into_iter()
    .filter_map(|(path, kind)| {
        Some(Created {
            kind,
            name: bundle.name.into(),
            namespaces: Namespaces::Matching(Vec::new()),
            span: get(bundle.node, path)?.span,
        })
    })
    .collect()
}

fn bundle_keys(bundle: Resource<'_>) -> Keys {
    let paths = [
        "configMap.key",
        "secret.key",
        "additionalFormats.jks.key",
        "additionalFormats.pkcs12.key",
    ];
    Keys::known(
        paths
            .into_iter()
            .filter_map(|path| Some(named(get(bundle.node, "spec.target")?, path)?.0)),
    )
}

fn issuer(certificate: Resource<'_>) -> Option<Requirement> {
    let reference = get(certificate.node, "spec.issuerRef")?;
    Some(Requirement::new(
        Purpose::Issuer,
        &name_or(reference, "group", GROUP),
        &name_or(reference, "kind", "Issuer"),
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
