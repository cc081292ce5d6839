//! Keeps out of a record what only a render shows to be secret.

use std::collections::BTreeSet;

use base64::prelude::{BASE64_STANDARD, Engine};
use config::internal::record::{self, Record};
use engine::Snapshot;
use kubeapi::internal::redact::MIN_LEN;
use yaml::Node;

use crate::scope::Scope;

/// Returns a producer's fingerprint, without the secret values that were substituted into it.
/// If it has any, the result never matches, so the keys of what it produces stay unknown.
pub fn fingerprint(producer: &Node, snapshot: &Snapshot) -> String {
    record::fingerprint(&without_secrets(producer, snapshot))
}

fn without_secrets(node: &Node, snapshot: &Snapshot) -> Node {
    match node.text() {
        Some(text) if snapshot.redactor().contains_secret(text) => Node::null(),
        Some(_) => node.clone(),
        None if node.is_seq() => {
            Node::seq(node.items().iter().map(|it| without_secrets(it, snapshot)))
        }
        None => Node::map(node.entries().iter().filter_map(|entry| {
            Some((
                entry.key.text()?.clone(),
                without_secrets(&entry.value, snapshot),
            ))
        })),
    }
}

/// The values of the Secrets in all renders so far. A value that is withheld is missing from the
/// next render, and must stay withheld.
#[derive(Default)]
pub struct RenderedSecrets(BTreeSet<String>);

impl RenderedSecrets {
    pub fn add(&mut self, scope: &Scope<'_>) {
        for (_, secret) in scope.objects.iter().filter(|(id, _)| id.kind == "Secret") {
            let maps = ["data", "stringData"]
                .into_iter()
                .filter_map(|field| secret.node.get(field));
            for text in maps
                .flat_map(Node::entries)
                .filter_map(|entry| entry.value.text())
            {
                let decoded = BASE64_STANDARD.decode(text.as_bytes()).ok();
                self.0
                    .extend(decoded.and_then(|bytes| String::from_utf8(bytes).ok()));
                self.0.insert(text.to_string());
            }
        }
    }

    /// Removes the values that a build puts into a Secret, in whole or in part.
    pub fn remove_from(&self, record: &mut Record) {
        for object in record
            .kinds
            .values_mut()
            .flat_map(|kind| kind.objects.values_mut())
        {
            object.value.values.retain(|_, value| !self.overlaps(value));
        }

        for root in &mut record.roots {
            let Some(inline) = root.manifest.path_mut(&["spec", "postBuild", "substitute"]) else {
                continue;
            };
            for entry in inline.clone().entries() {
                if let (Some(name), Some(value)) = (entry.key.text(), entry.value.text())
                    && self.overlaps(value)
                {
                    inline.remove(name);
                    root.variables.insert(name.to_string());
                }
            }
        }
    }

    fn overlaps(&self, value: &str) -> bool {
        let contains = |whole: &str, part: &str| part.len() >= MIN_LEN && whole.contains(part);
        self.0
            .iter()
            .any(|secret| contains(secret, value) || contains(value, secret))
    }
}
