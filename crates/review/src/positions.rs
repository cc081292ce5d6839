//! Points the records of a merge at the files that the author of the change has.

use std::cell::RefCell;
use std::collections::HashMap;
use std::rc::Rc;

use engine::Project;
use engine::internal::{OwnFile, git_prefix, merge_of, own_file};
use report::internal::review::{OwnLine, OwnPositions, Replacement};

use crate::evaluate::Draft;

/// Moves the lines and fixes of all records. Fingerprints and approvals stay those of the merge, so
/// they survive an update of the branch.
pub(crate) fn relocate(drafts: &mut [Draft], head: &Project) {
    if merge_of(head).is_none() {
        return;
    }

    let directory = git_prefix(head).filter(|directory| !directory.is_empty());
    let positions = Positions {
        head,
        prefix: directory.map(|it| it + "/").unwrap_or_default(),
        files: RefCell::default(),
    };
    for draft in drafts {
        draft.record.entry.relocate(&positions);
    }
}

struct Positions<'a> {
    head: &'a Project,
    prefix: String,
    /// The files that have been compared.
    files: RefCell<HashMap<String, Rc<OwnFile>>>,
}

impl Positions<'_> {
    fn file(&self, path: &str) -> Rc<OwnFile> {
        let mut files = self.files.borrow_mut();
        let compare = || Rc::new(own_file(self.head, path));
        files.entry(path.into()).or_insert_with(compare).clone()
    }
}

impl OwnPositions for Positions<'_> {
    fn prefix(&self) -> &str {
        &self.prefix
    }

    fn line(&self, file: &str, line: u32) -> OwnLine {
        let own = self.file(file);
        let OwnFile::Other { path, lines, .. } = &*own else {
            return OwnLine {
                file: file.into(),
                line,
                is_from_target: matches!(*own, OwnFile::Absent),
            };
        };

        let found = lines.line(line.saturating_sub(1) as usize);
        let (Ok(index) | Err(index)) = found;
        OwnLine {
            file: path.into(),
            line: u32::try_from(index + 1).unwrap_or(line),
            is_from_target: found.is_err(),
        }
    }

    fn replacement(&self, mut replacement: Replacement) -> Option<Replacement> {
        match &*self.file(&replacement.file) {
            OwnFile::Same => {}
            OwnFile::Absent => return None,
            OwnFile::Other {
                path,
                lines,
                is_converted,
            } => {
                replacement.file = path.into();
                replacement.range = lines.range(replacement.range)?;
                if *is_converted {
                    replacement.text = replacement.text.replace('\n', "\r\n");
                }
            }
        }
        Some(replacement)
    }
}
