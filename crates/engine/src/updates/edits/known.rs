//! Relates edited values to the updates that the rendered objects show.

use std::collections::HashMap;

use catalog::internal::{StepKind, VersionStep};
use ecow::EcoString;
use kubeapi::internal::image::ImageParts;
use model::{Identity, ImageRef, ObjectId};
use transition::Compared;
use transition::internal::Updates;

/// The old and new texts that can cause each update, with the objects that have these updates.
pub(crate) struct KnownSteps<'a> {
    compared: Compared<'a>,
    steps: HashMap<[EcoString; 2], Vec<&'a Identity>>,
}

impl<'a> KnownSteps<'a> {
    pub fn new(compared: Compared<'a>, updates: &Updates) -> Self {
        let mut known = KnownSteps {
            compared,
            steps: HashMap::new(),
        };

        for [from, to] in updates.charts.iter().map(|chart| &chart.versions) {
            known.add(from, to, None);
        }
        for version in &updates.versions {
            let [from, to] = &version.versions;
            known.add(from, to, version.object);
        }
        for image in &updates.images {
            if let Some(old) = &image.old {
                known.add_image(old, &image.new, Some(image.object));
            }
        }
        known
    }

    fn add_image(&mut self, old: &str, new: &str, object: Option<ObjectId>) {
        let (from, to) = (ImageParts::new(old), ImageParts::new(new));

        // `redis` is short for `docker.io/library/redis`.
        let [old_url, new_url] = [old, new].map(|image| ImageRef::parse(image).map(|it| it.url));
        let is_same_address = old_url.is_some() && old_url == new_url;

        // A chart may move its images to another registry, but that is nothing for a bot to decide.
        if from.repository == to.repository {
            self.add(old, new, object);
        } else if is_same_address
            || VersionStep::of_images(old, new).kind == Some(StepKind::OtherImage)
        {
            self.add(old, new, object);
            self.add(from.repository, to.repository, object);
        }

        // A template or a variable often sets the version, and leaves the variant.
        let [old_version, new_version] = [from, to].map(|image| image.tag?.split('-').next());
        for (from, to) in [
            (from.tag, to.tag),
            (old_version, new_version),
            (from.digest, to.digest),
        ] {
            self.add(from.unwrap_or_default(), to.unwrap_or_default(), object);
        }
    }

    fn add(&mut self, from: &str, to: &str, object: Option<ObjectId>) {
        let object = object.and_then(|id| self.compared.head.object(id));
        let objects = self.steps.entry(normalised(from, to)).or_default();
        objects.extend(object.map(|object| &object.identity));
    }

    /// Whether replacing one text with another can have caused an update. An edit to the plain
    /// `manifest` of an object causes only those of that object.
    pub fn explains(&self, [from, to]: &[EcoString; 2], manifest: Option<&Identity>) -> bool {
        let Some(objects) = self.steps.get(&normalised(from, to)) else {
            return false;
        };

        // kustomize can add a prefix and a suffix to the name.
        manifest.is_none_or(|written| {
            let mut same_kind = objects.iter().filter(|it| it.kind == written.kind);
            same_kind.any(|it| it.name.contains(written.name.as_str()))
        })
    }
}

/// Removes what charts often add to a value: a leading `v`, a digest, or its algorithm.
fn normalised(from: &str, to: &str) -> [EcoString; 2] {
    [from, to].map(|version| {
        let tag = version.split('@').next().unwrap_or_default();
        tag.trim_start_matches('v')
            .trim_start_matches("sha256:")
            .into()
    })
}
