//! The lines that sum up the notes which deserve a glance.

use std::collections::BTreeSet;

use lint::Severity;
use lint::internal::{Missed, UNREAD_VALUE, properties};

use crate::format::count;
use crate::resolved::{Finding, Report};

/// The maximum number of releases that a line names.
const MAX_NAMES: usize = 3;

/// Returns a line for what is assumed to come from outside Git, and one for values without effect.
/// A report that has the table of resources from outside Git needs only the second.
pub(crate) fn lines(report: &Report, has_table: bool) -> Vec<String> {
    let notes: Vec<&Finding> = report
        .findings()
        .filter(|it| it.severity == Severity::Info && !it.is_existing())
        .collect();
    let outside = if has_table { None } else { outside(&notes) };
    [outside, unread_values(&notes)]
        .into_iter()
        .flatten()
        .collect()
}

fn outside(notes: &[&Finding]) -> Option<String> {
    // Clusters often need the same objects.
    let (mut namespaces, mut groups, mut objects) =
        (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
    for note in notes
        .iter()
        .filter(|it| it.members.iter().any(|member| member.is_external))
    {
        let merged: Vec<_> = note
            .merged_notes()
            .filter_map(|at| note.details.get(at))
            .collect();
        let cause = note.cause.as_ref().unwrap_or(&note.message);
        match properties(note.rule).misses {
            Some(Missed::Namespace) => namespaces.extend([cause]),
            Some(Missed::ApiGroup) => groups.extend([cause]),
            _ if merged.len() > 1 => objects.extend(merged.iter().map(|it| &it.message)),
            _ => objects.extend([cause]),
        }
    }

    let kinds = [
        (namespaces.len(), "", "namespace"),
        (groups.len(), "the CRDs of ", "API group"),
        (objects.len(), "", "object"),
    ];
    let parts: Vec<String> = kinds
        .into_iter()
        .filter(|(number, ..)| *number > 0)
        .map(|(number, prefix, noun)| format!("{prefix}{}", count(number, noun)))
        .collect();

    (!parts.is_empty()).then(|| {
        format!(
            "assumed to exist: {} (-v lists them; `externals` declares them)",
            parts.join(", ")
        )
    })
}

fn unread_values(notes: &[&Finding]) -> Option<String> {
    let own = notes.iter().filter(|it| it.rule == UNREAD_VALUE);
    let rule = own.clone().next()?.name;
    let releases: BTreeSet<_> = own.filter_map(|it| it.components.first()).collect();
    let subject = match releases.len() {
        0 => return None,
        1 => "1 release has".into(),
        number => format!("{number} releases have"),
    };

    let mut names: Vec<String> = releases
        .iter()
        .take(MAX_NAMES)
        .map(|key| format!("`{}/{}`", key.namespace, key.name))
        .collect();
    if releases.len() > MAX_NAMES {
        names.push("…".into());
    }

    Some(format!(
        "{subject} values without effect: {} (`-v --only {rule}` lists them)",
        names.join(", ")
    ))
}
