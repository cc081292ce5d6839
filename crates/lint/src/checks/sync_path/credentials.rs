//! The harmless edits of the Secrets and ConfigMaps with which Flux fetches and decrypts.

use std::collections::BTreeSet;

use model::Object;
use model::internal::secret_value;
use transition::internal::Sides;
use yaml::{Node, SourceMap, unknown};

use super::members::{Member, Role, SyncPath};
use super::{Hazard, edits};
use crate::message::message;

pub(super) fn hazards(
    member: Sides<Member<'_>>,
    paths: Sides<&SyncPath<'_>>,
    sources: Sides<Option<&SourceMap>>,
) -> Vec<Hazard> {
    let (secret, role) = (member.map(|it| it.object), member.head.role);
    if secret.head.identity.kind == "ExternalSecret" {
        return of_external_secret(secret, role);
    }

    let (old, new) = (keys(secret.base), keys(secret.head));
    let mut hazards = Vec::new();
    for key in old.union(&new) {
        let (was_set, is_set) = (old.contains(key), new.contains(key));
        let before = substituted_value(member.base, key, paths.base, sources.base);
        let after = substituted_value(member.head, key, paths.head, sources.head);

        let is_harmless = match (was_set, is_set) {
            (true, false) => false,
            (false, _) => role == Role::Keys,
            // Nothing shows whether a new ciphertext has the old value, so it counts as a new one.
            _ if before == after => true,
            _ if role == Role::Keys || matches!(*key, "known_hosts" | "ca.crt") => {
                BTreeSet::from_iter(before.lines()).is_subset(&after.lines().collect())
            }
            _ => false,
        };
        if !is_harmless {
            let action = message!("{} the key `{key}`", edits::verb(was_set, is_set));
            hazards.push(Hazard::new(action, secret.head.node.span));
        }
    }
    hazards
}

fn keys(secret: &Object) -> BTreeSet<&str> {
    let node = &secret.node;
    [
        node.get("data"),
        node.get("stringData"),
        node.path(&["spec", "encryptedData"]),
        node.path(&["spec", "template", "data"]),
    ]
    .into_iter()
    .flatten()
    .flat_map(Node::entries)
    .filter_map(|entry| entry.key.as_str())
    // `flux bootstrap` stores the public key only for reference.
    .filter(|key| *key != "identity.pub")
    .collect()
}

/// Like [`value`], but a variable from a Secret is replaced too. Its marker in a build
/// depends only on its name.
fn substituted_value(
    member: Member<'_>,
    key: &str,
    path: &SyncPath<'_>,
    source_map: Option<&SourceMap>,
) -> yaml::Text {
    let mut text = value(member.object, key, source_map);

    for source in member.owner.variable_sources() {
        let model::Reference {
            kind,
            namespace,
            name,
            ..
        } = &source.reference;
        let find = |group, kind| path.linked.find_object("", group, kind, namespace, name);
        let Some(provider) =
            find("", kind.as_str()).or_else(|| find("bitnami.com", "SealedSecret"))
        else {
            continue;
        };

        for variable in keys(provider.object) {
            let marker = unknown::marker(&format!("{kind}/{namespace}/{name}#{variable}"));
            if text.contains(marker.as_str()) {
                text = text.replace(&marker, &value(provider.object, variable, source_map));
            }
        }
    }
    text
}

/// Returns the value of a key, or the marker of its ciphertext.
fn value(secret: &Object, key: &str, source_map: Option<&SourceMap>) -> yaml::Text {
    let template = secret.node.str_at(&["spec", "template", "data", key]);
    if let Some(sealed) = secret.node.str_at(&["spec", "encryptedData", key]) {
        return unknown::marker(&[sealed, template.unwrap_or_default()].concat());
    }
    source_map
        .and_then(|source_map| sops_marker(&secret.node, key, source_map))
        .or_else(|| secret_value(&secret.node, key))
        .or_else(|| template.map(Into::into))
        .unwrap_or_default()
}

/// Reads a ciphertext from its file, because the marker in a build depends only on its position.
fn sops_marker(secret: &Node, key: &str, source_map: &SourceMap) -> Option<yaml::Text> {
    let value = secret
        .path(&["stringData", key])
        .or(secret.path(&["data", key]))?;
    let span = source_map.resolve(value.span)?;
    let file = source_map.get(span.file)?;

    let written = file.text.get(span.start as usize..span.end as usize)?;
    let (ciphertext, _) = written.split_once("ENC[")?.1.split_once(']')?;
    value.unknown.then(|| unknown::marker(ciphertext))
}

fn of_external_secret(secret: Sides<&Object>, role: Role) -> Vec<Hazard> {
    let mut edits = edits::between(&secret.base.node, &secret.head.node);
    edits.retain(|edit| match edit.path.as_slice() {
        ["spec", "refreshInterval" | "refreshPolicy"] => false,
        ["spec", "target", "name" | "deletionPolicy"] => false,
        ["spec", "target", "creationPolicy"] => !edit.keeps("Owner"),
        [
            "spec",
            "target",
            "template",
            "engineVersion" | "metadata",
            ..,
        ] => false,
        ["spec", "data" | "dataFrom"] => !(role == Role::Keys && edit.only_adds()),
        path => path.starts_with(&["spec"]),
    });
    edits.iter().map(|edit| edit.hazard()).collect()
}
