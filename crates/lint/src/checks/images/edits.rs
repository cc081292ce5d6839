//! Edits to marked values that the next run of an ImageUpdateAutomation undoes.

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use link::Linked;
use model::internal::ImageWriter;

use super::markers::Marker;
use super::selection::{Patterns, Selection};
use crate::message::message;
use crate::{ChangeSet, Sink, phrases};

/// The reason why an automation replaces a value.
struct Reason {
    /// Completes "ImagePolicy X …".
    predicate: EcoString,
    help: &'static str,
}

pub(crate) fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let patterns = Patterns::default();
    let base = by_file_and_reference(change.base);
    for (key, markers) in by_file_and_reference(change.head) {
        let earlier = base.get(&key).map_or(&[][..], Vec::as_slice);
        for marker in markers {
            // The automation gives these markers one value, so their positions do not matter.
            let is_unchanged = earlier
                .iter()
                .any(|old| old.value.text == marker.value.text);
            if !is_unchanged && marker.mismatch().is_none() {
                check_edit(marker, earlier.first().copied(), &patterns, sink);
            }
        }
    }
}

fn by_file_and_reference<'a>(linked: &'a Linked<'a>) -> BTreeMap<[&'a str; 2], Vec<Marker<'a>>> {
    let mut markers: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for marker in Marker::all(linked) {
        let key = [marker.input.file.as_str(), marker.input.name.as_str()];
        markers.entry(key).or_default().push(marker);
    }
    markers
}

fn check_edit(new: Marker<'_>, old: Option<Marker<'_>>, patterns: &Patterns, sink: &mut Sink<'_>) {
    let mut undone = None;
    for writer in &new.value.writers {
        // If any policy may have chosen the value, this may be the commit of its automation.
        let Some(reason) =
            other_image(writer, new, old).or_else(|| other_tag(writer, new, old?, patterns))
        else {
            return;
        };
        if writer.commits_directly {
            undone.get_or_insert((writer, reason));
        }
    }
    let Some((writer, Reason { predicate, help })) = undone else {
        return;
    };

    let automation = phrases::object(&writer.automation.identity);
    let policy = phrases::object(&writer.policy.identity);
    new.report(
        sink,
        message!("{automation} will overwrite `{}`", new.value.text),
    )
    .detail_at(eco_format!("{policy} {predicate}"), writer.policy.node.span)
    .help(help)
    .done();
}

fn scanned_image(writer: &ImageWriter) -> Option<&str> {
    let image = writer
        .repository
        .as_ref()?
        .node
        .str_at(&["spec", "image"])?;
    link::is_literal(image).then_some(image)
}

fn other_image(writer: &ImageWriter, new: Marker<'_>, old: Option<Marker<'_>>) -> Option<Reason> {
    let (scanned, written) = (scanned_image(writer)?, new.image()?);
    let is_other = match old {
        Some(old) => old.image() == Some(scanned) && written != scanned,
        // An initial value may spell the registry differently. Another name shows a copied marker.
        None => written.contains('/') && written.rsplit('/').next() != scanned.rsplit('/').next(),
    };

    is_other.then(|| Reason {
        predicate: eco_format!("selects from the image `{scanned}`"),
        help: "change `image` of its ImageRepository too, or name another policy in the marker",
    })
}

fn other_tag(
    writer: &ImageWriter,
    new: Marker<'_>,
    old: Marker<'_>,
    patterns: &Patterns,
) -> Option<Reason> {
    // The tag of the base is known to exist, but only for the image that was scanned then.
    let mut old_writers = old.value.writers.iter();
    if old.image() != new.image()
        || !old_writers.any(|it| scanned_image(it) == scanned_image(writer))
    {
        return None;
    }

    let (old_tag, new_tag) = (old.tag()?, new.tag()?);
    let selection = Selection::of_writer(writer, patterns)?;
    if !selection.admits(old_tag) {
        return None;
    }

    let predicate = if !selection.admits(new_tag) {
        eco_format!("can select `{old_tag}`, but not `{new_tag}`")
    } else if selection.compare(old_tag, new_tag)?.is_gt() {
        eco_format!("prefers `{old_tag}`, as long as the registry has that tag")
    } else {
        return None;
    };
    Some(Reason {
        predicate,
        help: "change the policy's range or filter too, remove the marker, or suspend the automation",
    })
}
