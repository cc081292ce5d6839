//! The new versions that a change selects, and the evidence of their publishers.

use std::collections::BTreeMap;
use std::sync::Arc;

use catalog::internal::Size;
use ecow::EcoString;
use model::{ComponentId, ObjectId};
use yaml::{Node, Span};

/// The maximum length of a string in the description of an image.
const MAX_STRING: usize = 512;

/// The updates of one entrypoint.
#[derive(Clone, Debug, Default)]
pub struct Updates {
    /// The charts that both revisions render.
    pub charts: Vec<ChartUpdate>,
    /// The new and changed images.
    pub images: Vec<ImageUpdate>,
    /// The other versions, such as the tag of a source.
    pub versions: Vec<VersionUpdate>,
    /// The files with edits that are no updates. Only the gate for automerge looks for them.
    pub unexplained: Vec<EditedFile>,
    /// The results for the old and new images.
    pub lookups: Arc<BTreeMap<EcoString, ImageLookup>>,
}

/// A new version of the chart of a release, or of a subchart.
#[derive(Clone, Debug)]
pub struct ChartUpdate {
    /// The release in the head.
    pub release: ComponentId,
    /// The chart's name.
    pub name: EcoString,
    /// Whether it is a dependency of the release's chart.
    pub is_subchart: bool,
    /// The old and the new version.
    pub versions: [EcoString; 2],
    /// The statements about the versions that are crossed.
    pub notes: Vec<ChartNote>,
    /// The changed defaults that reach the release, with their values if those are scalars.
    pub defaults: Vec<(EcoString, Option<[String; 2]>)>,
}

/// A statement of a chart's publisher, as plain text of limited length.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ChartNote {
    /// The new version is the first that is deprecated.
    Deprecated,
    /// A heading and an excerpt, which may require action.
    Upgrade(EcoString, EcoString),
    /// An ordinary entry of `artifacthub.io/changes`.
    Change(EcoString),
    /// The changes of this many versions in between were not read.
    Unread(usize),
}

/// A new image in one place.
#[derive(Clone, Debug)]
pub struct ImageUpdate {
    /// The object in the head.
    pub object: ObjectId,
    /// The container, or the field of a custom resource.
    pub place: EcoString,
    /// The image that it replaces.
    pub old: Option<EcoString>,
    /// The image.
    pub new: EcoString,
    /// Its location.
    pub span: Span,
}

impl ImageUpdate {
    /// Returns the size, unless it replaces no image.
    pub fn size(&self) -> Option<Size> {
        Some(Size::between_images(self.old.as_ref()?, &self.new))
    }
}

/// A changed value that selects a version.
#[derive(Clone, Debug)]
pub struct VersionUpdate {
    /// The component in the head.
    pub component: ComponentId,
    /// The object, the address or the key that has the version.
    pub name: EcoString,
    /// The old and the new version.
    pub versions: [EcoString; 2],
    /// The location of the new one.
    pub span: Span,
    /// The object in the head, unless the version was found only in a file.
    pub object: Option<ObjectId>,
}

/// A file that reaches a cluster, with those of its edits that are no updates.
#[derive(Clone, Debug)]
pub struct EditedFile {
    /// A component in the head that reads it.
    pub component: ComponentId,
    /// Its path in the repository.
    pub path: EcoString,
    /// The edits.
    pub edits: Vec<OtherEdit>,
}

/// An edit that is not a version update.
#[derive(Clone, Debug)]
pub struct OtherEdit {
    /// A sentence without its subject. It quotes keys, but no value.
    pub action: EcoString,
    /// The location in the head.
    pub span: Span,
    /// Whether it removes a file, a document or an entry of `resources`.
    pub removes_manifest: bool,
}

/// The result of looking up an image.
#[derive(Clone, Debug)]
pub enum ImageLookup {
    /// It exists.
    Found(ImageDescription),
    /// Its registry does not have it, with that answer.
    Missing(EcoString),
    /// Its registry denies anonymous access to it, but not to the image in another repository that
    /// it replaces. It was not checked, for this reason.
    Denied(EcoString),
    /// It was not checked, for this reason.
    Unchecked(EcoString),
}

/// The parts of an image's configuration on which a pod can depend.
#[derive(Clone, Debug)]
pub struct ImageDescription {
    /// Whether the registry resolves the tag to the pinned digest. That is requested only for a new
    /// tag that keeps the old digest, and is not stored.
    pub is_tag_confirmed: bool,
    /// Each `os/architecture[/variant]`.
    pub platforms: Vec<EcoString>,
    /// The user without the group; `0` for root.
    pub user: EcoString,
    /// The program that receives `args`; may be empty.
    pub entrypoint: EcoString,
    /// The exposed ports.
    pub ports: Vec<i64>,
    /// The declared volumes.
    pub volumes: Vec<EcoString>,
    /// The variables that name a directory for data.
    pub data_directories: BTreeMap<EcoString, EcoString>,
    /// The variables and labels that state a version. Earlier releases did not store them.
    pub versions: BTreeMap<EcoString, EcoString>,
}

impl ImageDescription {
    /// Reads version 1 of the stored format.
    pub fn read(node: &Node) -> Option<Self> {
        node.get("version")?.as_i64().filter(|it| *it == 1)?;
        let mut is_valid = ["platforms", "ports", "volumes"]
            .iter()
            .all(|key| node.get(key).is_none_or(Node::is_seq));
        // Messages quote these strings.
        node.each_scalar(&mut |_, it| {
            is_valid &= it
                .text()
                .is_none_or(|it| it.len() <= MAX_STRING && !it.contains('`'))
        });

        if !is_valid {
            return None;
        }

        let list = |key| {
            node.get(key)
                .into_iter()
                .flat_map(Node::items)
                .filter_map(Node::text)
        };

        let text = |key| {
            node.get(key)
                .filter(|it| !it.is_null())
                .and_then(Node::text)
                .cloned()
                .unwrap_or_default()
        };

        let mapping = |key| {
            let entries = node.get(key).into_iter().flat_map(Node::entries);
            entries
                .filter_map(|it| Some((it.key.text()?.clone(), it.value.text()?.clone())))
                .collect()
        };

        Some(ImageDescription {
            is_tag_confirmed: false,
            platforms: list("platforms").cloned().collect(),
            user: text("user")
                .split(':')
                .next()
                .filter(|it| !matches!(*it, "" | "root"))
                .unwrap_or("0")
                .into(),
            entrypoint: text("entrypoint"),
            ports: list("ports")
                .filter_map(|it| it.split('/').next()?.parse().ok())
                .collect(),
            volumes: list("volumes").cloned().collect(),
            data_directories: mapping("dataDirectories"),
            versions: mapping("versions"),
        })
    }
}

impl Updates {
    /// Iterates over the components that have an update or an unexplained edit, with repetitions.
    pub fn components(&self) -> impl Iterator<Item = ComponentId> {
        let charts = self.charts.iter().map(|chart| chart.release);
        charts
            .chain(self.images.iter().map(|image| image.object.component()))
            .chain(self.versions.iter().map(|version| version.component))
            .chain(self.unexplained.iter().map(|file| file.component))
    }

    /// Returns the description of an image that was found.
    pub fn description(&self, image: &str) -> Option<&ImageDescription> {
        match self.lookups.get(image)? {
            ImageLookup::Found(description) => Some(description),
            ImageLookup::Missing(_) | ImageLookup::Denied(_) | ImageLookup::Unchecked(_) => None,
        }
    }

    /// Returns the registry's answer if it lacks a new image. One that also denies having the
    /// running image hides both from anonymous clients.
    pub fn absence(&self, update: &ImageUpdate) -> Option<&EcoString> {
        let missing = |image: &EcoString| match self.lookups.get(image)? {
            ImageLookup::Missing(answer) => Some(answer),
            ImageLookup::Found(_) | ImageLookup::Denied(_) | ImageLookup::Unchecked(_) => None,
        };
        missing(&update.new).filter(|_| update.old.as_ref().and_then(missing).is_none())
    }

    /// Whether a registry denies access to a new image, although it serves the old one to anyone.
    pub fn is_denied(&self, update: &ImageUpdate) -> bool {
        matches!(self.lookups.get(&update.new), Some(ImageLookup::Denied(_)))
    }

    /// Returns why a new image was not compared with the old one, although that was tried.
    pub fn unchecked(&self, update: &ImageUpdate) -> Option<&str> {
        match self.lookups.get(&update.new)? {
            ImageLookup::Denied(reason) | ImageLookup::Unchecked(reason) => Some(reason),
            ImageLookup::Missing(_) => self
                .absence(update)
                .is_none()
                .then_some("the registry shows neither the old image nor the new one"),
            ImageLookup::Found(_) => self
                .description(update.old.as_ref()?)
                .is_none()
                .then_some("the old image is unavailable for a comparison"),
        }
    }
}
