//! The harmless edits of the Secrets with which Flux fetches and decrypts.

use std::collections::BTreeSet;

use model::Object;
use model::internal::secret_value;
use transition::internal::Sides;
use yaml::{Node, SourceMap, unknown};

use super::members::Role;
use super::{Hazard, edits};
use crate::message::message;

pub(super) fn hazards(
    secret: Sides<&Object>,
    role: Role,
    sources: Sides<Option<&SourceMap>>,
) -> Vec<Hazard> {
    if secret.head.identity.kind == "ExternalSecret" {
        return of_external_secret(secret, role);
    }

    let (old, new) = (keys(secret.base), keys(secret.head));

    // Encrypting again replaces every ciphertext, whereas an edit keeps those of the other values.
    let is_reencrypted = !old.iter().any(|key| {
        let before = value(secret.base, key, sources.base);
        unknown::contains(&before) && before == value(secret.head, key, sources.head)
    });

    let mut hazards = Vec::new();
    for key in old.union(&new) {
        let (was_set, is_set) = (old.contains(key), new.contains(key));
        let (before, after) = (
            value(secret.base, key, sources.base),
            value(secret.head, key, sources.head),
        );

        let is_harmless = match (was_set, is_set) {
            (true, false) => false,
            (false, _) => role == Role::Keys,
            // A cached build has only the digests of a chart's Secrets.
            _ if before == after || secret.head.template.is_some() => true,
            _ if unknown::contains(&after) => is_reencrypted,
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
    ]
    .into_iter()
    .flatten()
    .flat_map(Node::entries)
    .filter_map(|entry| entry.key.as_str())
    // `flux bootstrap` stores the public key only for reference.
    .filter(|key| *key != "identity.pub")
    .collect()
}

/// Returns the value of a key, or the marker of its ciphertext.
fn value(secret: &Object, key: &str, source_map: Option<&SourceMap>) -> yaml::Text {
    if let Some(sealed) = secret.node.str_at(&["spec", "encryptedData", key]) {
        return unknown::marker(sealed);
    }
    source_map
        .and_then(|source_map| sops_marker(&secret.node, key, source_map))
        .or_else(|| secret_value(&secret.node, key))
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
