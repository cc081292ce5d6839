//! Markers that do not fit their value, and marked tags that their policy cannot order.

use ecow::{EcoString, eco_format};
use kubeapi::internal::image::ImageParts;
use link::Linked;
use model::internal::{ImageWriter, MarkedValue};
use model::{IgnoredInput, IgnoredReason};

use super::selection::{Order, Patterns, Selection, number, version};
use crate::message::{Message, message};
use crate::{Evidence, FindingBuilder, FindingKey, Sink, phrases};

/// A marker on which an automation acts.
#[derive(Clone, Copy)]
pub(super) struct Marker<'a> {
    pub input: &'a IgnoredInput,
    pub value: &'a MarkedValue,
}

impl<'a> Marker<'a> {
    /// Iterates over the markers of an entrypoint, in the order of their files and lines.
    pub fn all(linked: &'a Linked<'a>) -> impl Iterator<Item = Self> {
        linked
            .world
            .ignored_inputs
            .iter()
            .filter_map(|input| match &input.reason {
                IgnoredReason::Automated(value) if link::is_literal(&value.text) => {
                    Some(Marker { input, value })
                }
                _ => None,
            })
    }

    /// Returns `tag`, `name` or `digest`, or `None` if the automation writes the whole image.
    fn part(self) -> Option<&'a str> {
        self.input.name.split(':').nth(2)
    }

    /// Returns the tag in the value, if the automation writes one.
    pub fn tag(self) -> Option<&'a str> {
        match self.part() {
            None => ImageParts::new(&self.value.text).tag,
            Some("tag") => self
                .value
                .text
                .split('@')
                .next()
                .filter(|it| !it.is_empty()),
            Some(_) => None,
        }
    }

    /// Returns the image's name in the value, if the automation writes one.
    pub fn image(self) -> Option<&'a str> {
        let name = ImageParts::new(&self.value.text).repository;
        matches!(self.part(), None | Some("name")).then_some(name)
    }

    /// Returns what the automation writes and the remedy, if the field has another part of an image.
    pub fn mismatch(self) -> Option<(&'static str, &'static str)> {
        let MarkedValue { key, text, .. } = self.value;
        let key = key.to_lowercase();
        let has_tag = ImageParts::new(text).tag.is_some();
        let has_name = has_tag || text.contains('/');
        let is_tag = !has_name && (key.ends_with("tag") || key.ends_with("version"));
        let is_name = !has_tag && matches!(key.as_str(), "repository" | "newname");

        Some(match self.part() {
            None if is_tag => (
                "a whole image in place of a tag",
                "end the marker with `:tag`",
            ),
            None if is_name => (
                "a whole image in place of a name",
                "end the marker with `:name`",
            ),
            Some("tag") if is_name => ("a tag in place of a name", "replace `:tag` with `:name`"),
            Some("tag") if has_name => ("a tag in place of a whole image", "remove `:tag`"),
            Some("name") if is_tag => ("a name in place of a tag", "replace `:name` with `:tag`"),
            Some("name") if has_tag => ("a name in place of a whole image", "remove `:name`"),
            _ => return None,
        })
    }

    /// Starts a finding at the marker.
    pub fn report<'s, 'l>(
        self,
        sink: &'s mut Sink<'l>,
        message: Message,
    ) -> FindingBuilder<'s, 'l> {
        let input = self.input;
        sink.report(input.components.iter().map(|id| id.index()), message)
            .key(FindingKey::new([&input.file, &input.name]))
            .evidence(Evidence::Heuristic)
            .at(input.span)
    }
}

pub(crate) fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let patterns = Patterns::default();
    for marker in Marker::all(linked) {
        if let Some((written, help)) = marker.mismatch() {
            let message = message!("marker `{}` writes {written}", marker.input.name);
            marker
                .report(sink, message)
                .key("part")
                .detail("the automation replaces the whole value, so it commits a wrong image")
                .help(help)
                .done();
            continue;
        }

        let mut writers = marker.value.writers.iter();
        if let Some(tag) = marker.tag()
            && let Some((writer, Obstacle { note, help })) =
                writers.find_map(|it| Some((it, obstacle(it, tag, &patterns)?)))
        {
            let policy = phrases::object(&writer.policy.identity);
            marker
                .report(
                    sink,
                    message!("{policy} cannot select tags such as `{tag}`"),
                )
                .key("order")
                .detail_at(note, writer.policy.node.span)
                .help(help)
                .done();
        }
    }
}

/// The reason why a policy cannot select a tag that passes its filter.
struct Obstacle {
    note: EcoString,
    help: &'static str,
}

fn obstacle(writer: &ImageWriter, tag: &str, patterns: &Patterns) -> Option<Obstacle> {
    let selection = Selection::of_writer(writer, patterns)?;
    let key = selection.sort_key(tag)?;

    // A policy that fails with every tag has its own finding.
    if selection.admits(tag)
        || selection.undefined_group().is_some()
        || selection.non_numeric_example().is_some()
    {
        return None;
    }

    if matches!(selection.order, Order::Numerical) && number(&key).is_none() {
        return Some(Obstacle {
            note: eco_format!(
                "the policy fails (\"failed to parse invalid numeric value '{key}'\")"
            ),
            help: "extract only digits with `filterTags`, or use `alphabetical`",
        });
    }

    // `semver` skips other tags, so without a filter this may be an initial value such as `latest`.
    if selection.pattern.is_empty() {
        return None;
    }
    let Some(parsed) = version(&key) else {
        return Some(Obstacle {
            note: eco_format!("`semver` skips `{key}`, which is not a version with three numbers"),
            help: "extract a version such as `1.2.3`, or use `numerical` or `alphabetical`",
        });
    };

    let range = writer
        .policy
        .node
        .str_at(&["spec", "policy", "semver", "range"])?;
    let release = tag.strip_suffix(&format!("-{}", parsed.pre))?;
    (!range.contains('-') && selection.sort_key(release).is_none()).then(|| Obstacle {
        note: "the filter requires a suffix, but the range excludes pre-releases".into(),
        help: "add `-0` to the range, as in `>=1.0.0-0`, or extract the version without the suffix",
    })
}
