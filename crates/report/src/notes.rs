//! Shortens the notes of a merged finding without separating a member from its own notes.

use lint::{Detail, Finding};

/// The place at which to cut the notes of a merged finding.
#[derive(Clone, Copy)]
pub(crate) struct MemberCut {
    /// The number of notes to print.
    pub shown_notes: usize,
    /// The number of members after the cut.
    pub hidden_members: usize,
}

/// Finds the last member boundary within `limit` notes. The first member is always shown in full.
///
/// Returns `None` if all notes fit, or if the finding was not merged from several.
pub(crate) fn cut_between_members(finding: &Finding, limit: usize) -> Option<MemberCut> {
    if finding.details.len() <= limit {
        return None;
    }
    let starts = member_starts(finding)?;
    let shown = starts.iter().rposition(|start| *start <= limit)?.max(1);
    Some(MemberCut {
        shown_notes: *starts.get(shown)?,
        hidden_members: starts.len() - shown,
    })
}

/// Returns the index of each member's first note.
///
/// [`Finding`] does not record its members. Merging turns each member's message into a note with
/// a component, and those notes open alike because they come from one rule. The merged message
/// states the number of members, which confirms the match.
fn member_starts(finding: &Finding) -> Option<Vec<usize>> {
    let first = finding.details.first()?;
    if first.span != finding.span || first.component.as_ref() != finding.components.first() {
        return None;
    }
    let starts: Vec<usize> = (finding.details.iter().enumerate())
        .filter(|(_, note)| note.component.is_some() && first_word(note) == first_word(first))
        .map(|(index, _)| index)
        .collect();
    let count = starts.len().to_string();
    unquoted_words(&finding.message)
        .any(|word| word == count)
        .then_some(starts)
}

fn first_word(note: &Detail) -> Option<&str> {
    unquoted_words(&note.message).next()
}

/// Returns the words of a message that are outside backticks.
fn unquoted_words(message: &str) -> impl Iterator<Item = &str> {
    message
        .split('`')
        .step_by(2)
        .flat_map(|text| text.split(|c: char| !c.is_alphanumeric()))
        .filter(|word| !word.is_empty())
}
