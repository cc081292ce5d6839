//! Finds the images that objects name outside their containers, such as an image volume, a
//! Crossplane package, or the image that an operator is to run.

use std::collections::{BTreeMap, BTreeSet};

use catalog::internal::{split_image, version_numbers};
use ecow::{EcoString, eco_format};
use link::internal::Catalog;
use model::{Component, ImageRef, Object, RenderedEntrypoint};
use transition::internal::ImageUpdate;
use yaml::{Node, Span};

use super::images::images;
use crate::comparison::touched::Touched;

/// The location of each image.
type Named = BTreeMap<EcoString, Span>;

/// Returns the new versions. Only the old version shows that a value is an image, so a new value
/// is no update.
pub(super) fn updates(catalog: &Catalog, touched: Touched<'_>) -> Vec<ImageUpdate> {
    let Some(old) = touched.old else {
        return Vec::new();
    };
    let (base, head) = (
        named_images(catalog, old),
        named_images(catalog, touched.new),
    );

    let mut replaced: BTreeMap<&str, Vec<&EcoString>> = BTreeMap::new();
    for image in base.keys().rev().filter(|it| !head.contains_key(*it)) {
        let (repository, _) = split_image(image);
        replaced.entry(repository).or_default().push(image);
    }

    let mut found = Vec::new();
    for (image, span) in head.iter().filter(|(it, _)| !base.contains_key(*it)) {
        let (repository, _) = split_image(image);
        if let Some(old) = replaced.get_mut(repository).and_then(Vec::pop) {
            found.push(ImageUpdate {
                object: touched.id,
                place: repository.into(),
                old: Some(old.clone()),
                new: image.clone(),
                span: *span,
            });
        }
    }
    found
}

pub(super) fn all_named_images(
    catalog: &Catalog,
    rendered: &RenderedEntrypoint,
) -> BTreeSet<EcoString> {
    let objects = rendered.components.iter().flat_map(Component::objects);
    objects
        .flat_map(|object| named_images(catalog, object).into_keys())
        .collect()
}

fn named_images(catalog: &Catalog, object: &Object) -> Named {
    let mut found = Named::new();
    let identity = &object.identity;
    let is_relevant = !object.is_skipped()
        && !object.is_test_hook()
        && !kubeapi::is_flux(&identity.group)
        && !transition::is_crd(identity)
        && !matches!(identity.kind.as_str(), "Secret" | "ResourceSet");
    if !is_relevant {
        return found;
    }

    collect(&object.node, &mut found);
    if !found.is_empty() {
        for pulled in images(catalog, object).values() {
            found.remove(&pulled.reference);
        }
    }
    found
}

fn collect(node: &Node, found: &mut Named) {
    if let Some(text) = node.as_str() {
        let words = text.split(|c: char| c.is_whitespace() || "=,\"'".contains(c));
        for image in words.filter(|word| is_image(word)) {
            found.insert(image.into(), node.span);
        }
    }
    for item in node.items() {
        collect(item, found);
    }

    let is_local = node.str_at(&["imagePullPolicy"]) == Some("Never");
    for entry in node.entries() {
        match entry.key.as_str() {
            Some("metadata") => continue,
            Some("image") if is_local => continue,
            Some("image") => found.extend(from_fields(&entry.value)),
            _ => {}
        }
        collect(&entry.value, found);
    }
}

/// Reads an image volume, or an image that is given in parts.
fn from_fields(image: &Node) -> Option<(EcoString, Span)> {
    if let Some(reference) = image.get("reference") {
        return Some((reference.text()?.clone(), reference.span));
    }

    let (repository, tag) = (image.str_at(&["repository"])?, image.get("tag")?);
    let reference = match image.str_at(&["registry"]) {
        Some(registry) => eco_format!("{registry}/{repository}:{}", tag.text()?),
        None => eco_format!("{repository}:{}", tag.text()?),
    };
    is_image(&reference).then_some((reference, tag.span))
}

/// Whether a word has the form of an image with a path and a version, unlike `namespace/name:port`.
fn is_image(word: &str) -> bool {
    let (repository, tag) = split_image(word);
    let Some((first, _)) = repository.split_once('/') else {
        return false;
    };

    let has_version = if first.contains(['.', ':']) {
        tag.contains(|c: char| c.is_ascii_digit())
    } else {
        version_numbers(tag).is_some_and(|numbers| numbers.len() > 1)
    };
    (has_version || word.contains("@sha256:"))
        && !word.contains("://")
        && ImageRef::parse(word).is_some()
}
