//! Shortens the notes of a merged finding without separating a member from its own notes.

use crate::resolved::Finding;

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
    let starts: Vec<usize> = finding.merged_notes().collect();
    let shown = starts.iter().rposition(|start| *start <= limit)?.max(1);
    Some(MemberCut {
        shown_notes: *starts.get(shown)?,
        hidden_members: starts.len() - shown,
    })
}
