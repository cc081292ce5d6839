//! Adds the notes on the revert to each new finding about the sync path, whichever rule made it.
//!
//! This follows the comparison with the base: a problem that the base has too evidently stops
//! nothing, and must not stand in for the finding about an edit.

use link::Linked;
use transition::internal::Sides;
use yaml::{Node, SourceMap, Span};

use super::members::{Member, Role, SyncPath};
use super::recovery::{self, Note};
use crate::compat::record;
use crate::rules::ids::{
    BUILD_FAILED, DENIED_CONNECTION, IMMUTABLE_CHANGE, NEEDS_APPROVAL, PRUNE, SYNC_PATH,
};
use crate::{Detail, Finding, Severity};

/// Completes the classified findings of one entrypoint, before they are grouped. Where another rule
/// names the fault in an object, the general finding about its edit becomes a note of that.
pub fn explain_reverts(
    findings: &mut Vec<Finding>,
    base: &Linked<'_>,
    head: &Linked<'_>,
    source_map: &SourceMap,
) {
    if !findings.iter().any(is_new_fault) {
        return;
    }
    let paths = Sides {
        base: &SyncPath::new(base),
        head: &SyncPath::new(head),
    };

    let deletes_flux = findings
        .iter()
        .filter(|it| it.rule == PRUNE && is_new_fault(it))
        .filter_map(|it| paths.base.find(it.object.as_ref()?))
        .any(recovery::is_essential);

    let mut general: Vec<Finding> = findings.extract_if(.., |it| it.rule == SYNC_PATH).collect();
    for finding in findings.iter_mut().filter(|it| is_new_fault(it)) {
        let Some(member) = subject(finding, paths, source_map) else {
            continue;
        };

        let same_cause = general.iter().position(|edit| {
            edit.severity <= finding.severity && has_same_cause(edit, finding, member, paths.head)
        });
        let notes = match same_cause.map(|index| general.remove(index)) {
            // Restoring this object alone would not be enough.
            _ if deletes_flux && finding.rule == PRUNE => recovery::after_deletion(),
            Some(edit) => into_notes(edit),
            None if finding.rule == IMMUTABLE_CHANGE && finding.severity == Severity::Error => {
                recovery::after_rejection()
            }
            None if finding.rule == BUILD_FAILED => recovery::after_exclusion(member, paths)
                .unwrap_or_else(|| recovery::notes(member, paths, false)),
            None => recovery::notes(member, paths, false),
        };

        for note in notes {
            add_note(finding, note);
        }
    }

    // The findings are in the order of their rules.
    let position = findings.partition_point(|it| it.rule < SYNC_PATH);
    findings.splice(position..position, general);
}

/// Converts the general finding about an edit to notes for another finding.
fn into_notes(edit: Finding) -> Vec<Note> {
    let recovery = record::recovery_notes(&edit);
    let mut notes = vec![Note {
        text: edit.message,
        is_recovery: false,
    }];
    for (index, detail) in edit.details.into_iter().enumerate() {
        notes.push(Note {
            text: detail.message,
            is_recovery: recovery.contains(&index),
        });
    }
    notes
}

fn add_note(finding: &mut Finding, note: Note) {
    if finding.details.iter().any(|it| it.message == note.text) {
        return;
    }

    if note.is_recovery {
        record::mark_next_note_as_recovery(finding);
    }
    finding.details.push(Detail {
        message: note.text,
        span: None,
        component: None,
    });
}

fn is_new_fault(finding: &Finding) -> bool {
    finding.rule != SYNC_PATH
        && finding.severity >= Severity::Warning
        && !finding.is_existing()
        && !finding.rebuild_only
        && !finding.is_advisory()
        && finding.rule != NEEDS_APPROVAL
}

/// Returns the member that a finding is about, or at whose `spec` it points.
fn subject<'a>(
    finding: &Finding,
    paths: Sides<&SyncPath<'a>>,
    source_map: &SourceMap,
) -> Option<Member<'a>> {
    if let Some(identity) = &finding.object {
        if let Some(member) = paths
            .head
            .find(identity)
            .or_else(|| paths.base.find(identity))
        {
            return Some(member);
        }
        // A patch or a variable of the root can be the location of a fault in any object.
        if paths.head.rendered(identity).is_some() {
            return None;
        }
    }

    // An inline patch is parsed as a file of its own.
    let span = finding.span?;
    let written = source_map.resolve(span).unwrap_or(span);
    paths
        .head
        .members
        .iter()
        .copied()
        .find(|member| is_in_spec(span, *member) || is_in_spec(written, *member))
}

fn is_in_spec(span: Span, member: Member<'_>) -> bool {
    // All objects of a chart have the location of their release, which fails without stopping Flux.
    if member.object.template.is_some() || member.role == Role::Release {
        return false;
    }
    let Some(spec) = member.object.node.get("spec") else {
        return false;
    };

    span != member.object.node.span && contains(spec, span)
}

/// Whether a location is in a node or in one of its parts, which patches may take from other files.
fn contains(node: &Node, span: Span) -> bool {
    let own = node.span;
    let entries = node.entries().iter().flat_map(|it| [&it.key, &it.value]);

    (own.file == span.file && (own.start..own.end).contains(&span.start))
        || entries.chain(node.items()).any(|part| contains(part, span))
}

/// Whether the general finding about an edit explains another finding about `member`.
fn has_same_cause(
    edit: &Finding,
    other: &Finding,
    member: Member<'_>,
    path: &SyncPath<'_>,
) -> bool {
    let Some(edited) = &edit.object else {
        return false;
    };
    if *edited == member.object.identity {
        return true;
    }

    match path.find(edited) {
        Some(secret) => secret.role == Role::Credentials && member.role == Role::Source,
        None => edited.kind.ends_with("Policy") && other.rule == DENIED_CONNECTION,
    }
}
