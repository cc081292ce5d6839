//! Relates the files of a merge to those that the author of the change has.

use ecow::EcoString;
use vfs::internal::{LineMap, Versions, has_crlf, merge_lines, to_lf};

use super::merge::own_tree;
use crate::Project;
use crate::fix::ChangedFile;

/// The counterpart of a file of a merge in the change.
pub enum OwnFile {
    /// The file is the same.
    Same,
    /// Only the target has it.
    Absent,
    /// The target has edited or renamed it.
    Other {
        /// Its path in the change.
        path: EcoString,
        /// The positions in the file as it is saved.
        lines: LineMap,
        /// Whether that has CRLF, which Git converts.
        is_converted: bool,
    },
}

/// Finds a file of `head` in the change.
pub fn own_file(head: &Project, path: &str) -> OwnFile {
    let Some(merged) = head.merged().filter(|merged| merged.is_touched(path)) else {
        return OwnFile::Same;
    };
    let Some(own_path) = merged.own_path(path) else {
        return OwnFile::Absent;
    };
    let (Ok(text), Ok(own)) = (head.tree().read(path), own_tree(head).read(own_path)) else {
        return OwnFile::Absent;
    };

    let saved = match head.revision() {
        Some(_) => None,
        None => std::fs::read(head.resolve(own_path)).ok(),
    };
    let converted = saved.filter(|saved| has_crlf(saved) && *to_lf(saved) == *own);
    OwnFile::Other {
        path: own_path.into(),
        lines: LineMap::new(&text, converted.as_deref().unwrap_or(&own)),
        is_converted: converted.is_some(),
    }
}

/// Makes the edit of a merged file to the file of the change instead. Returns `None` if it touches
/// lines of the target.
pub(crate) fn own_edit(head: &Project, edit: ChangedFile) -> Option<ChangedFile> {
    let Some(merged) = head.merged().filter(|it| it.is_touched(&edit.path)) else {
        return Some(edit);
    };
    let path = merged.own_path(&edit.path)?;
    let old = own_tree(head).read(path).ok()?;

    // Seen from the merge, the author's file is an edit that undoes those of the target.
    let new = merge_lines(Versions {
        ancestor: &edit.old,
        change: &edit.new,
        target: &old,
    })?;
    Some(ChangedFile {
        path: path.into(),
        old,
        new: new.into(),
    })
}
