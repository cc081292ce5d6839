//! Summarises the changes of an application in one line.

use impact::internal::Row;
use impact::{FieldDiff, ObjectDiff, Replacement};
use lint::internal::{Size, VersionStep};

use super::document::{Action, Change, ObjectChange};
use crate::diff::outline::heading;
use crate::format::count;

/// The maximum number of images or fields that a summary names.
const MAX_NAMED: usize = 2;

/// The maximum length of a value in a summary.
const MAX_VALUE: usize = 40;

impl Change {
    /// Summarises the changes of an application in the cluster with the directory `entrypoint`.
    pub fn new(row: &Row, entrypoint: &str) -> Self {
        change(row, entrypoint)
    }
}

fn change(row: &Row, entrypoint: &str) -> Change {
    let action = match row.action {
        impact::Action::Added => Action::Added,
        impact::Action::Changed => Action::Changed,
        impact::Action::Removed => Action::Removed,
    };
    let mut parts = match action {
        Action::Changed => differences(row),
        _ => vec![count(row.objects.len(), "object")],
    };

    let moved = row
        .objects
        .iter()
        .filter_map(|object| object.moved_from.as_deref());
    if let [first, ..] = Vec::from_iter(moved.clone())[..] {
        parts.push(format!("takes over {} from {first}", moved.count()));
    }

    parts.extend((row.orphaned > 0).then(|| format!("orphans {}", count(row.orphaned, "object"))));
    parts.extend(
        row.is_uncompared
            .then(|| "its contents are not compared".into()),
    );

    let restarts = || format!("restarts {}", count(row.restarts, "workload"));
    parts.extend((row.restarts > 0).then(restarts));
    parts.extend(
        (row.possible_restarts > 0)
            .then(|| format!("may restart {}", count(row.possible_restarts, "workload"))),
    );
    parts.extend(row.awaits_upgrade.then(|| "with its next upgrade".into()));
    parts.extend(row.is_postponed.then(|| "once it is resumed".into()));

    let object = |object: &ObjectDiff| {
        let mut title = heading(object);
        let mut diff = Vec::new();
        if object.action == impact::Action::Changed {
            match object.crd_name() {
                Some(_) => title += &format!(" ({})", count(object.fields.len(), "field")),
                None => diff.extend(object.fields.iter().flat_map(|field| field.lines.clone())),
            }
        }

        ObjectChange {
            title,
            diff,
            entrypoints: vec![entrypoint.into()],
        }
    };

    Change {
        action,
        name: match &row.cluster {
            Some(cluster) => format!("{} (target {cluster})", row.name),
            None => row.name.clone(),
        },
        summary: parts.join(", "),
        restarts: if row.is_postponed { 0 } else { row.restarts },
        blocked_by: row.blocked_by.clone(),
        entrypoints: vec![entrypoint.into()],
        objects: row.objects.iter().map(object).collect(),
    }
}

/// Describes a component that both revisions have: by its chart and images, or else by its fields.
fn differences(row: &Row) -> Vec<String> {
    let mut parts = Vec::from_iter(row.chart.iter().filter_map(|it| versions("chart", it, '-')));
    let image = |replacement: &Replacement| {
        let text = versions("image", replacement, ':')?;
        let path = replacement.new.as_deref()?.split('@').next()?;
        let name = path.rsplit('/').next()?.split(':').next()?;
        let is_named = row.name.contains(name) || text.contains(name);
        Some(if is_named {
            text
        } else {
            format!("{name} {text}")
        })
    };
    let mut images = Vec::from_iter(row.images.iter().filter_map(image));
    images.sort();
    images.dedup();

    if images.len() > MAX_NAMED {
        let sizes = row
            .images
            .iter()
            .filter_map(|it| Some(Size::between_images(it.old.as_ref()?, it.new.as_ref()?)));
        let largest = sizes.filter(|it| *it != Size::Unknown).max();
        parts.push(
            count(images.len(), "image")
                + &largest
                    .map(|it| format!(" (up to {})", it.name()))
                    .unwrap_or_default(),
        );
    } else {
        parts.append(&mut images);
    }

    let of = |action, is_crd: bool| {
        let objects = row.objects.iter();
        Vec::from_iter(
            objects.filter(|it| it.action == action && it.crd_name().is_some() == is_crd),
        )
    };
    let changed = of(impact::Action::Changed, false);

    // The first object is the edited one. With a release, a second one usually repeats the edit.
    if let (true, Some(first)) = (parts.is_empty(), changed.first()) {
        let is_renamed =
            |field: &&FieldDiff| first.renamed_from.is_some() && field.path == "metadata.name";
        let fields = Vec::from_iter(first.fields.iter().filter(|it| !is_renamed(it)));
        if (1..=MAX_NAMED).contains(&fields.len()) && changed.len() <= MAX_NAMED {
            parts.extend(fields.into_iter().map(field));
        } else {
            parts.push(count(changed.len(), "object"));
        }
    } else {
        // Values that are edited beside a version must not hide behind it.
        let is_setting = |it: &&FieldDiff| {
            it.path.starts_with("spec.values")
                && !it.path.to_lowercase().contains("image")
                && !it.path.ends_with(".tag")
        };
        match Vec::from_iter(changed.iter().flat_map(|it| &it.fields).filter(is_setting)) {
            fields if fields.len() > MAX_NAMED => parts.push(count(fields.len(), "value")),
            fields => parts.extend(fields.into_iter().map(field)),
        }
    }

    let crds = of(impact::Action::Changed, true).len();
    parts.extend((crds > 0).then(|| count(crds, "CRD")));

    for (action, verb) in [
        (impact::Action::Added, "adds"),
        (impact::Action::Removed, "removes"),
    ] {
        for (is_crd, noun) in [(false, "object"), (true, "CRD")] {
            match of(action, is_crd)[..] {
                [] => {}
                [one] => parts.push(format!("{verb} {}", one.object)),
                ref all => parts.push(format!("{verb} {}", count(all.len(), noun))),
            }
        }
    }

    parts
}

/// Formats a replaced chart or image, without the name if only the version after it changes.
fn versions(noun: &str, replacement: &Replacement, separator: char) -> Option<String> {
    let mut both = [replacement.old.as_deref()?, replacement.new.as_deref()?];
    let [old, new] = both.map(|text| text.split_once("@sha256:").unwrap_or((text, "")));
    if old.0 == new.0 {
        let [old, new] = [old.1, new.1].map(|it| if it.is_empty() { "none" } else { it });
        return Some(format!("{noun} digest {old:.7} → {new:.7}"));
    }
    both = [old.0, new.0];

    let starts_version = |text: &str| {
        !text.contains('/')
            && (separator == ':'
                || text
                    .trim_start_matches('v')
                    .starts_with(|c: char| c.is_ascii_digit()))
    };

    let mut ends = both[0].match_indices(separator).map(|(at, _)| at + 1);
    let start = ends.find(|end| starts_version(&both[0][*end..]));
    let start = start.filter(|start| both[1].get(..*start) == both[0].get(..*start));
    let [old, new] = both.map(|text| &text[start.unwrap_or(0)..]);
    let size = match start {
        Some(_) if noun == "chart" => VersionStep::of_charts(old, new).size,
        Some(_) => Size::between(old, new),
        None => Size::between_images(old, new),
    };
    Some(match size {
        Size::Digest | Size::Unknown => format!("{noun} {old} → {new}"),
        size => format!("{noun} {old} → {new} ({})", size.name()),
    })
}

/// Names a field by the end of its path, with its values if they are short.
fn field(field: &FieldDiff) -> String {
    let mut depth = 0;
    let dots = field.path.char_indices().filter_map(|(at, character)| {
        depth += i32::from(character == '[') - i32::from(character == ']');
        (character == '.' && depth == 0).then_some(at + 1)
    });
    let start = Vec::from_iter(dots).into_iter().nth_back(1);
    let name = &field.path[start.unwrap_or(0)..];

    let value = |line: &str, sign| {
        let value = line.strip_prefix(sign)?;
        (value.chars().count() <= MAX_VALUE).then(|| value.to_owned())
    };
    match (&field.lines[..], &field.old, &field.new) {
        ([_, old, new], ..) if let Some((old, new)) = value(old, "- ").zip(value(new, "+ ")) => {
            format!("{name} {old} → {new}")
        }
        (_, None, Some(_)) => format!("sets {name}"),
        (_, Some(_), None) => format!("unsets {name}"),
        _ => name.into(),
    }
}
