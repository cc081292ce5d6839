//! Reads credentials and connection settings from a source and its Secrets.

use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use ecow::{EcoString, eco_format};
use model::{Object, Reference};
use yaml::Node;

use crate::inputs::mirror::Mirror;
use crate::inputs::mirror::auth::{SecretData, SourceAuth};
use crate::objects::source::definition::SourceDefinition;
use crate::objects::spec::text;
use crate::objects::values::ValuesSource;

/// Registers a source's credentials and connection settings with each mirror.
pub(crate) fn register_auth(
    mirrors: &[Arc<dyn Mirror>],
    definition: &SourceDefinition,
    look_up: impl Fn(&Reference) -> ValuesSource,
) {
    let Some(url) = &definition.url else { return };
    let spec_field = |path: &[&str]| definition.object.node.get("spec")?.path(path);
    let flag = |field: &str| spec_field(&[field]).and_then(Node::as_bool) == Some(true);
    let object = |kind: &str, name: Option<&Node>| {
        let reference = Reference {
            api_version: None,
            kind: kind.into(),
            namespace: definition.key.namespace.clone(),
            name: text(name)?,
            span: name?.span,
        };
        look_up(&reference).object().cloned()
    };

    let secret = |field: &str| object("Secret", spec_field(&[field, "name"]));
    let mut secrets = Vec::from_iter(secret("secretRef"));
    if definition.key.kind == "OCIRepository" {
        if let Some(account) = object("ServiceAccount", spec_field(&["serviceAccountName"]))
            && let Some(references) = account.node.get("imagePullSecrets")
        {
            let references = references.items().iter();
            secrets.extend(references.filter_map(|item| object("Secret", item.get("name"))));
        }
        secrets.retain(|secret| is_pull_secret(secret));
    }
    secrets.extend(secret("certSecretRef"));

    let mut secrets: Vec<_> = secrets.iter().map(|secret| secret_data(secret)).collect();
    // A Secret that is not in Git is as unreadable as an encrypted one.
    if let Some(name) = text(spec_field(&["secretRef", "name"]))
        && secret("secretRef").is_none()
    {
        secrets.push(SecretData {
            name: eco_format!("{}/{name}", definition.key.namespace),
            data: Vec::new(),
        });
    }

    let proxy = secret("proxySecretRef").as_deref().map(secret_data);
    let provider = text(spec_field(&["provider"])).unwrap_or_default();
    for mirror in mirrors {
        mirror.introduce(&SourceAuth {
            kind: &definition.key.kind,
            url,
            insecure: flag("insecure"),
            pass_credentials: flag("passCredentials"),
            provider: &provider,
            secrets: &secrets,
            proxy: proxy.as_ref(),
        });
    }
}

fn is_pull_secret(secret: &Object) -> bool {
    matches!(
        secret.node.str_at(&["type"]),
        Some("kubernetes.io/dockerconfigjson" | "kubernetes.io/dockercfg")
    )
}

fn secret_data(secret: &Object) -> SecretData {
    SecretData {
        name: eco_format!("{}/{}", secret.identity.namespace, secret.identity.name),
        data: data(&secret.node),
    }
}

/// Returns the readable values of a Secret. `stringData` takes precedence over `data`.
fn data(secret: &Node) -> Vec<(EcoString, Vec<u8>)> {
    let readable = |field: &str| {
        let entries = secret.get(field).map(Node::entries).unwrap_or_default();
        let readable = entries.iter().filter_map(|entry| {
            let value = entry.value.text()?;
            let unknown = entry.value.unknown || yaml::unknown::contains(value);
            (!unknown).then(|| (entry.key.text().cloned(), value.clone()))
        });
        readable.collect::<Vec<_>>()
    };

    let plain = readable("stringData").into_iter();
    let plain = plain.filter_map(|(key, value)| Some((key?, value.as_bytes().to_vec())));
    let encoded = readable("data").into_iter().filter_map(|(key, value)| {
        let value: String = value.chars().filter(|c| !c.is_whitespace()).collect();
        Some((key?, STANDARD.decode(value).ok()?))
    });
    plain.chain(encoded).collect()
}
