//! Formatting of names, lists and durations in messages.

use std::fmt::Display;

use ecow::{EcoString, eco_format};
use link::Linked;
use model::{ComponentKind, Identity};
use yaml::{Node, Step};

use crate::message::{Message, message};

/// The number of names shown of a truncated list.
const MAX_LISTED: usize = 4;

/// `1 object`, `2 objects`.
pub(crate) fn count(number: usize, noun: &str) -> EcoString {
    let plural = if number == 1 { "" } else { "s" };
    eco_format!("{number} {noun}{plural}")
}

/// `` `a`, `b` and `c` ``; a long list ends with `and 7 more`.
pub(crate) fn list<T: AsRef<str>>(names: &[T]) -> Message {
    let quoted: Vec<Message> = names
        .iter()
        .map(|name| message!("`{}`", name.as_ref()))
        .collect();
    join(&quoted)
}

/// `a, b and c`; a long list ends with `and 7 more`.
pub(crate) fn join<T: Clone + Into<Message>>(parts: &[T]) -> Message {
    let (leading, last) = match parts {
        [] => return Message::default(),
        [one] => return one.clone().into(),
        _ if parts.len() > MAX_LISTED + 1 => {
            let hidden = parts.len() - MAX_LISTED;
            (&parts[..MAX_LISTED], message!("{hidden} more"))
        }
        [leading @ .., last] => (leading, last.clone().into()),
    };

    let leading = leading.iter().cloned().map(Into::<Message>::into);
    let leading = leading.reduce(|list, next| message!("{list}, {next}"));
    message!("{} and {last}", leading.unwrap_or_default())
}

/// Lists components by name, or counts them by kind if there are many.
pub(crate) fn components(linked: &Linked<'_>, list: &[usize]) -> Message {
    if list.len() <= MAX_LISTED + 1 {
        let names: Vec<EcoString> = list.iter().map(|at| linked.name(*at)).collect();
        return self::list(&names);
    }
    let kinds = count_by_kind(linked, list);
    let parts: Vec<EcoString> = kinds.map(|(number, kind)| count(number, kind)).collect();
    join(&parts)
}

/// Returns a note on the components that wait for events which never fire, if there are any
/// besides those in `except`.
pub(crate) fn blocked(
    linked: &Linked<'_>,
    events: &[link::Event],
    except: &[usize],
) -> Option<EcoString> {
    let mut except = except.to_vec();
    except.sort_unstable();
    except.dedup();
    let blocked = counted_components(linked, linked.count_blocked(events, &except), || {
        let mut all = linked.blocked_from(events.iter().cloned());
        all.retain(|at| except.binary_search(at).is_err());
        all
    })?;
    Some(eco_format!("blocked by it: {blocked}"))
}

/// Like [`components`], but calls `list` only if `counts` are small enough to print names.
/// Returns `None` if there are no components.
pub(crate) fn counted_components(
    linked: &Linked<'_>,
    mut counts: Vec<(ComponentKind, usize)>,
    list: impl FnOnce() -> Vec<usize>,
) -> Option<Message> {
    counts.retain(|(_, number)| *number > 0);
    match counts.iter().map(|(_, number)| number).sum::<usize>() {
        0 => None,
        total if total <= MAX_LISTED + 1 => Some(components(linked, &list())),
        _ => Some(join(&Vec::from_iter(
            counts
                .iter()
                .map(|(kind, number)| count(*number, kind.name())),
        ))),
    }
}

/// Counts the components of each kind that occurs in `list`.
pub(crate) fn count_by_kind(
    linked: &Linked<'_>,
    list: &[usize],
) -> impl Iterator<Item = (usize, &'static str)> {
    let of = |kind| {
        let found = list.iter().filter_map(|at| linked.component(*at));
        found.filter(|component| component.key.kind == kind).count()
    };
    [
        (of(ComponentKind::Kustomization), "Kustomization"),
        (of(ComponentKind::HelmRelease), "HelmRelease"),
        (of(ComponentKind::ResourceSet), "ResourceSet"),
    ]
    .into_iter()
    .filter(|(number, _)| *number > 0)
}

/// Formats an object as ``Kind `namespace/name` ``.
pub(crate) fn object(identity: &Identity) -> Message {
    if identity.namespace.is_empty() {
        return message!("{} `{}`", identity.kind, identity.name);
    }
    message!(
        "{} `{}/{}`",
        identity.kind,
        identity.namespace,
        identity.name
    )
}

/// `apiVersion` of a group and version.
pub(crate) fn api_version(group: &str, version: &str) -> EcoString {
    match group {
        "" => version.into(),
        _ => eco_format!("{group}/{version}"),
    }
}

/// Formats nanoseconds as `45s`, `12m30s` or `1h05m`.
pub(crate) fn duration(nanos: u64) -> EcoString {
    let seconds = nanos / 1_000_000_000;
    let (hours, minutes, rest) = (seconds / 3600, seconds / 60 % 60, seconds % 60);
    match (hours, minutes, rest) {
        (0, 0, 0) if nanos > 0 => eco_format!("{}ms", nanos.div_ceil(1_000_000)),
        (0, 0, s) => eco_format!("{s}s"),
        (0, m, 0) => eco_format!("{m}m"),
        (0, m, s) => eco_format!("{m}m{s:02}s"),
        (h, 0, _) => eco_format!("{h}h"),
        (h, m, _) => eco_format!("{h}h{m:02}m"),
    }
}

/// Displays a path, with the names of list items where they have one, because indices shift.
pub(crate) fn field(mut node: &Node, path: &[Step<'_>]) -> String {
    let mut name = String::new();
    for step in path {
        match *step {
            Step::Key(key) => {
                node = node.get(key).unwrap_or(node);
                name.extend([if name.is_empty() { "" } else { "." }, key]);
            }
            Step::Index(index) => {
                node = node.items().get(index).unwrap_or(node);
                let own = ["name", "alert", "record"]
                    .into_iter()
                    .find_map(|key| node.str_at(&[key]));
                name.extend(["[", own.unwrap_or(&index.to_string()), "]"]);
            }
        }
    }

    name
}

/// Names a single object, or counts several.
pub(crate) fn summarise<T: Clone + Into<Message>>(names: &[T]) -> Message {
    match names {
        [one] => one.clone().into(),
        _ => count(names.len(), "object").into(),
    }
}

/// Returns the names that [`summarise`] omits.
pub(crate) fn omitted(names: &[impl Display]) -> impl Iterator<Item = EcoString> {
    let omitted = if names.len() > 1 { names } else { &[] };
    omitted.iter().map(|name| eco_format!("{name}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_stay_short() {
        assert_eq!(list(&["a"]).text(), "`a`");
        assert_eq!(list(&["a", "b", "c"]).text(), "`a`, `b` and `c`");
        let many: Vec<String> = (0..9).map(|n| n.to_string()).collect();
        assert_eq!(list(&many).text(), "`0`, `1`, `2`, `3` and 5 more");
    }

    #[test]
    fn formats_durations() {
        assert_eq!(duration(0), "0s");
        assert_eq!(duration(90_000_000_000), "1m30s");
        assert_eq!(duration(3_900_000_000_000), "1h05m");
    }
}
