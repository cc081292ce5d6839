//! The updates of a change, for the rules and reports about them.

use catalog::internal::{VersionStep, split_image};
use ecow::{EcoString, eco_format};
use kubeapi::internal::image::ImageParts;
use link::internal::LinkedContainer;
use link::{Deployed, Linked};
use model::{ComponentId, ObjectId};
use transition::Compared;
use transition::internal::{ChartNote, ChartUpdate, ImageUpdate, Updates, VersionUpdate};
use yaml::Span;

use crate::checks::values::is_printable;
use crate::finding::Subject;
use crate::message::Message;
use crate::{ChangeSet, FindingBuilder, Sink, phrases};

/// A new version of anything. Its strings are not redacted.
pub struct Update {
    /// The component in the head.
    pub component: ComponentId,
    /// `chart`, `image` or `version`.
    pub kind: &'static str,
    /// The chart, the image's repository, or the object, address or key with the version.
    pub name: EcoString,
    /// The old version, unless the image is new.
    pub from: Option<EcoString>,
    /// The new version.
    pub to: EcoString,
    /// The size, unless the image is new.
    pub step: Option<VersionStep>,
    /// The statements of its publisher.
    pub evidence: Vec<EcoString>,
    /// The ordinary changes that a chart lists.
    pub changes: Vec<EcoString>,
    /// The reason why an image was not checked.
    pub unchecked: Option<EcoString>,
    /// The first statement that needs a look, as a sentence without its subject.
    pub(crate) caution: Option<&'static str>,
    pub(crate) span: Span,
    /// The object in the head that has the image or the version.
    pub(crate) object: Option<ObjectId>,
}

impl Update {
    fn of_chart(chart: &ChartUpdate, span: Span) -> Self {
        let mut evidence = Vec::new();
        for default in defaults(chart) {
            evidence.push(eco_format!("changes the default {default}"));
        }
        evidence.extend(chart.notes.iter().filter_map(describe));

        let changes = chart.notes.iter().filter_map(|note| match note {
            ChartNote::Change(text) => Some(text.clone()),
            _ => None,
        });
        let caution = chart.notes.iter().find_map(|note| match note {
            ChartNote::Deprecated => Some("is deprecated"),
            ChartNote::Upgrade(..) => Some("has an upgrade note"),
            ChartNote::Unread(_) => Some("crosses versions whose changes were not read"),
            ChartNote::Change(_) => None,
        });

        let [from, to] = &chart.versions;
        Update {
            component: chart.release,
            kind: "chart",
            name: chart.name.clone(),
            from: Some(from.clone()),
            to: to.clone(),
            step: Some(VersionStep::of_charts(from, to)),
            evidence,
            changes: changes.collect(),
            unchecked: None,
            caution,
            span,
            object: None,
        }
    }

    fn of_version(version: &VersionUpdate) -> Self {
        let [from, to] = &version.versions;
        Update {
            component: version.component,
            kind: "version",
            name: version.name.clone(),
            from: Some(from.clone()),
            to: to.clone(),
            step: Some(VersionStep::of_tags(from, to)),
            evidence: Vec::new(),
            changes: Vec::new(),
            unchecked: None,
            caution: keeps_pin(from, to).then_some("keeps the digest or commit of the old version"),
            span: version.span,
            object: version.object,
        }
    }

    fn of_image(image: &ImageUpdate, all: &Updates) -> Self {
        let version = |image: &str| {
            let (repository, _) = split_image(image);
            EcoString::from(image[repository.len()..].trim_start_matches([':', '@']))
        };

        let mut evidence = Vec::new();
        if let Some(description) = all.description(&image.new) {
            evidence.push(eco_format!(
                "exists for {}",
                description.platforms.join(", ")
            ));
        }
        if all.absence(image).is_some() {
            evidence.push("does not exist".into());
        }

        let old = image.old.as_deref();
        Update {
            component: image.object.component(),
            kind: "image",
            name: split_image(&image.new).0.into(),
            from: old.map(version),
            to: version(&image.new),
            step: old.map(|old| VersionStep::of_images(old, &image.new)),
            evidence,
            changes: Vec::new(),
            unchecked: all.unchecked(image).map(Into::into),
            caution: keeps_digest(image)
                .then_some("keeps the digest of the old tag, so the old image still runs"),
            span: image.span,
            object: Some(image.object),
        }
    }
}

/// Lists the updates of an entrypoint: charts, other versions, then images.
pub fn list(compared: Compared<'_>) -> Vec<Update> {
    let Some(all) = compared.transition.effects.updates() else {
        return Vec::new();
    };

    let charts = all.charts.iter().map(|chart| {
        let release = &compared.head.components[chart.release.index()];
        Update::of_chart(chart, release.span())
    });
    let versions = all.versions.iter().map(Update::of_version);
    let images = all.images.iter().map(|image| Update::of_image(image, all));
    charts.chain(versions).chain(images).collect()
}

/// Whether two versions of the form `TAG@PIN` differ only in the tag, which the pin overrides.
fn keeps_pin(from: &str, to: &str) -> bool {
    let [old, new] = [from, to].map(|version| version.split_once('@').map(|(_, pin)| pin));
    old.is_some() && old == new && from != to
}

fn keeps_digest(ImageUpdate { old, new, .. }: &ImageUpdate) -> bool {
    let Some(old) = old else {
        return false;
    };
    let (old, new) = (ImageParts::new(old), ImageParts::new(new));
    old.digest.is_some() && old.digest == new.digest && old.tag != new.tag
}

/// Words a note that may require action, as a sentence without its subject. Backticks keep the
/// publisher's text inert.
pub(crate) fn describe(note: &ChartNote) -> Option<EcoString> {
    Some(match note {
        ChartNote::Deprecated => "is deprecated".into(),
        ChartNote::Upgrade(heading, excerpt) if excerpt.is_empty() => {
            eco_format!("has an upgrade note (`{heading}`)")
        }
        ChartNote::Upgrade(heading, excerpt) => {
            eco_format!("has an upgrade note (`{heading}`): `{excerpt}`")
        }
        ChartNote::Change(_) => return None,
        ChartNote::Unread(count) => eco_format!(
            "has {} in between whose changes were not read",
            phrases::count(*count, "version")
        ),
    })
}

/// Names each changed default, with its values if they are short.
pub(crate) fn defaults(chart: &ChartUpdate) -> Vec<EcoString> {
    let describe = |(key, values): &(EcoString, Option<[String; 2]>)| match values {
        Some([old, new]) if is_printable(key, old) && is_printable(key, new) => {
            eco_format!("`{key}: {old} → {new}`")
        }
        _ => eco_format!("`{key}`"),
    };
    chart.defaults.iter().map(describe).collect()
}

/// Returns the container of an update in the base, if it exists there, and in the head.
pub(crate) fn containers<'a>(
    linked: &'a Linked<'a>,
    change: &'a ChangeSet<'a>,
    update: &ImageUpdate,
) -> Option<(Option<LinkedContainer<'a>>, LinkedContainer<'a>)> {
    let workload = linked.deployed(update.object)?;
    let new =
        LinkedContainer::all(linked, workload).find(|it| it.container.name == update.place)?;
    let owners = change.earlier(workload).into_iter().chain(
        change
            .removed()
            .filter(|it| it.namespace() == workload.namespace()),
    );
    let old = owners
        .flat_map(|it| LinkedContainer::all(change.base, it))
        .filter(|it| it.container.node.str_at(&["image"]) == update.old.as_deref());
    Some((old.min_by_key(|it| it.container.name != update.place), new))
}

impl<'a> Sink<'a> {
    /// Starts a finding at a new image.
    pub(crate) fn report_image(
        &mut self,
        object: Deployed<'_>,
        update: &ImageUpdate,
        message: impl Into<Message>,
    ) -> FindingBuilder<'_, 'a> {
        self.report_object(object, message)
            .at(update.span)
            .about(Subject::Part(split_image(&update.new).1.into()))
    }
}
