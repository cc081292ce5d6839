//! Finds the images that a change touches.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use catalog::internal::split_image;
use ecow::{EcoString, eco_format};
use link::internal::{Catalog, resource};
use model::{Component, Object, RenderedEntrypoint};
use transition::Compared;
use transition::internal::ImageUpdate;
use yaml::{Node, Span, Step};

use super::named_images;
use crate::comparison::touched::touched_objects;

/// An image reference in an object.
pub(super) struct Image {
    pub reference: EcoString,
    span: Span,
}

impl Image {
    fn read(node: &Node) -> Option<Self> {
        // Istio's injector replaces `auto`.
        let reference = node.as_str().filter(|text| *text != "auto")?;
        Some(Image {
            reference: reference.into(),
            span: node.span,
        })
    }

    fn repository(&self) -> &str {
        let (repository, ..) = split_image(&self.reference);
        repository
    }
}

/// The images of an object, by container or field.
type Images = BTreeMap<EcoString, Image>;

/// Returns the images that a change makes the pods of an entrypoint pull.
pub(super) fn updates(compared: Compared<'_>) -> Vec<ImageUpdate> {
    let catalog = &compared.transition.catalog;
    let running = LazyCell::new(|| all_images(catalog, compared.base));
    let removed = LazyCell::new(|| removed_images(compared));

    let mut found = Vec::new();
    for touched in touched_objects(compared) {
        let earlier = touched
            .old
            .map(|old| images(catalog, old))
            .unwrap_or_default();

        for (place, new) in images(catalog, touched.new) {
            // An update may also rename the container or its workload.
            let old = earlier.get(&place).or_else(|| {
                let mut candidates = earlier.values().chain(&*removed);
                candidates.find(|old| old.repository() == new.repository())
            });

            // A new workload needs no look at an image that the cluster runs already.
            let is_update = match old {
                Some(old) => old.reference != new.reference,
                None => !running.contains(&new.reference),
            };
            if is_update {
                found.push(ImageUpdate {
                    object: touched.id,
                    place,
                    old: old.map(|old| old.reference.clone()),
                    new: new.reference,
                    span: new.span,
                });
            }
        }
    }

    // A ConfigMap with Helm values or variables only passes its images on.
    let pulled = BTreeSet::from_iter(found.iter().map(|it| (it.old.clone(), it.new.clone())));
    for touched in touched_objects(compared) {
        let named = named_images::updates(catalog, touched).into_iter();
        found.extend(named.filter(|it| !pulled.contains(&(it.old.clone(), it.new.clone()))));
    }

    found
}

pub(super) fn all_images(catalog: &Catalog, rendered: &RenderedEntrypoint) -> BTreeSet<EcoString> {
    let objects = rendered.components.iter().flat_map(Component::objects);
    objects
        .flat_map(|object| images(catalog, object).into_values())
        .map(|image| image.reference)
        .collect()
}

fn removed_images(compared: Compared<'_>) -> Vec<Image> {
    let transition = compared.transition;
    let removals = transition.removed.iter();
    removals
        .filter_map(|removal| compared.base.object(removal.object))
        .flat_map(|object| images(&transition.catalog, object).into_values())
        .collect()
}

/// Returns the images that the pods of an object pull.
pub(super) fn images(catalog: &Catalog, object: &Object) -> Images {
    let mut found = Images::new();
    if object.is_skipped() || object.is_test_hook() {
        return found;
    }

    let pods = catalog.pods(resource(object));
    for container in pods.iter().flat_map(|pod| &pod.containers) {
        let is_pulled = container.node.str_at(&["imagePullPolicy"]) != Some("Never");
        if is_pulled && let Some(image) = container.node.get("image").and_then(Image::read) {
            found.insert(container.name.clone(), image);
        }
    }

    // An operator creates pods from a custom resource, whose fields are recognised by their names.
    let group = &object.identity.group;
    if found.is_empty() && !kubeapi::is_builtin(group) && !kubeapi::is_flux(group) {
        object.node.each_scalar(&mut |path, value| {
            if is_image_field(path)
                && value.as_str().is_some_and(is_tagged_image)
                && let Some(image) = Image::read(value)
            {
                found.insert(eco_format!("{}", yaml::display_path(path)), image);
            }
        });
    }

    found
}

fn is_image_field(path: &[Step<'_>]) -> bool {
    matches!(
        path,
        [Step::Key("spec"), .., Step::Key("image" | "imageName")]
            | [Step::Key("spec"), .., Step::Key("image"), Step::Key("name")]
    )
}

/// Whether a text has a tag, and is not a URL, a pattern or a template.
fn is_tagged_image(text: &str) -> bool {
    text.contains(':') && !text.contains("://") && !text.contains(['*', '{'])
}
