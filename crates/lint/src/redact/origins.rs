//! Collects the values that originate in Secrets.

use std::collections::BTreeSet;
use std::sync::Arc;

use config::{Config, SubstitutionKind};
use kubeapi::internal::redact::{Values, is_token};
use model::{Problem, RenderedEntrypoint, Repository};
use yaml::{Node, SourceFile};

use super::mask::{SecretMask, is_manifest};

/// A YAML or JSON file, and the location of its secret values.
pub(super) type Manifest = (Arc<SourceFile>, Arc<SecretMask>);

pub(super) fn collect(
    repository: &Repository,
    config: &Config,
    files: &[Arc<SourceFile>],
    manifests: &[Manifest],
) -> Values {
    let (mut values, mut bare_keys) = (Values::default(), BTreeSet::new());
    for (file, mask) in manifests {
        add_file(&mut values, file, mask);
    }

    for entrypoint in &repository.worlds {
        add_entrypoint(&mut values, &mut bare_keys, entrypoint);
    }

    if !bare_keys.is_empty() {
        add_stray_lines(&mut values, &bare_keys, files);
    }

    config
        .externals
        .substitutions
        .iter()
        .filter(|source| matches!(source.kind, SubstitutionKind::Secret))
        .flat_map(|source| &source.variables.0)
        .filter_map(|(_, value)| value.as_deref())
        .for_each(|value| values.add_encoded(value));

    values
}

/// Adds the values written in a manifest, which may be invalid and never rendered.
fn add_file(values: &mut Values, file: &SourceFile, mask: &SecretMask) {
    for value in masked_texts(file, mask) {
        values.add_value(value);
        values.add_encoded(bare(value));
    }
    if file.name.to_ascii_lowercase().contains("kustomization") {
        values.add_urls(&file.text);
    }
}

/// Returns the masked end of each line.
pub(super) fn masked_texts<'a>(file: &'a SourceFile, mask: &SecretMask) -> BTreeSet<&'a str> {
    let mut texts = BTreeSet::new();
    for (number, column) in mask.columns() {
        let line = file.line(number as u32 + 1).unwrap_or_default();
        texts.insert(line.get(column..).unwrap_or_default());
    }
    texts
}

/// Removes the comment and the quotes from the end of a line.
pub(super) fn bare(text: &str) -> &str {
    let uncommented = text.split(" #").next().unwrap_or_default();
    uncommented.trim().trim_matches(['"', '\'', ','])
}

/// Adds the data of rendered Secrets and the credentials of sources.
fn add_entrypoint<'a>(
    values: &mut Values,
    bare_keys: &mut BTreeSet<&'a str>,
    entrypoint: &'a RenderedEntrypoint,
) {
    let consumed: BTreeSet<_> = entrypoint
        .components
        .iter()
        .flat_map(|c| c.variable_sources().iter().chain(c.value_sources()))
        .map(|source| &source.reference.name)
        .collect();
    for component in &entrypoint.components {
        for problem in &component.problems {
            if let Problem::RemoteBase { url, .. } = problem {
                values.add_urls(url);
            }
        }

        for object in component.objects() {
            let identity = &object.identity;
            // A chart only derives its Secrets from other input.
            let is_origin = object.template.is_none() || consumed.contains(&identity.name);
            if identity.kind == "Secret" && is_origin {
                values.add_secret(&object.node);
                bare_keys.extend(keys_without_value(&object.node));
            } else if identity.group == "source.toolkit.fluxcd.io" {
                values.add_urls(object.node.str_at(&["spec", "url"]).unwrap_or_default());
            }
        }
    }
}

/// Returns the keys of a Secret whose value is empty, or `=`, the rest of base64's padding.
fn keys_without_value(secret: &Node) -> impl Iterator<Item = &str> {
    secret
        .get("data")
        .into_iter()
        .flat_map(Node::entries)
        .filter(|entry| matches!(entry.value.as_str(), Some("" | "PQ==")))
        .filter_map(|entry| entry.key.as_str())
}

/// Adds the lines of env files that lack `NAME=`. kustomize makes such a value a key of the Secret.
fn add_stray_lines(values: &mut Values, bare_keys: &BTreeSet<&str>, files: &[Arc<SourceFile>]) {
    for file in files.iter().filter(|it| !is_manifest(&it.name, &it.text)) {
        for line in file.text.trim_start_matches('\u{feff}').lines() {
            let line = line.trim_start();
            let key = line.trim_end_matches('=');
            let is_padded = line.len().is_multiple_of(4)
                && key.contains(char::is_lowercase)
                && key.split(['+', '/']).any(is_token);
            if bare_keys.contains(key) && (key == line || is_padded) {
                values.add_encoded(key);
            }
        }
    }
}
