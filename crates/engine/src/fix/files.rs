//! Relates edits of the analysed text to the bytes of the project's files.

use std::collections::{BTreeMap, HashMap};
use std::ops::Range;
use std::sync::Arc;

use ecow::EcoString;
use lint::Finding;
use lint::internal::{Editors, proposals};
use yaml::{FileId, SourceMap};

use crate::{Analysis, Project, Snapshot};

/// A file of the project, before and after all fixes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ChangedFile {
    /// The path in the project.
    pub path: EcoString,
    /// The contents that were analysed.
    pub old: Arc<[u8]>,
    /// The fixed contents.
    pub new: Arc<[u8]>,
}

pub(super) type Buffers = BTreeMap<EcoString, ChangedFile>;

/// A replacement in a file of the project.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileEdit {
    /// The path in the project.
    pub path: EcoString,
    /// The analysed text, without a byte order mark.
    pub source: Arc<str>,
    /// The bytes of `source` to replace.
    pub range: Range<usize>,
    /// The replacement.
    pub text: String,
}

/// A fix for an editor. No analysis has confirmed it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuickFix {
    /// The change as an instruction.
    pub title: EcoString,
    /// Whether `--fix` would try it without `--unsafe-fixes`.
    pub is_safe: bool,
    /// The replacements, in order and without overlaps.
    pub edits: Vec<FileEdit>,
}

/// Returns the fixes of a finding that can be written, one for each member of a group.
pub fn fixes(project: &Project, snapshot: &Snapshot, finding: &Finding) -> Vec<QuickFix> {
    let source_map = snapshot.source_map();
    let proposals = finding.members.iter().flat_map(proposals);
    let mut fixes: Vec<_> = proposals
        .filter_map(|proposal| {
            let mut editors = Editors::default();
            editors.apply(proposal, source_map).ok()?;
            let edits = editors.fixes().into_iter().map(|fix| {
                let file = source_map.get(fix.span.file)?;
                on_disk(project, source_map, fix.span.file).ok()?;
                Some(FileEdit {
                    path: file.name.clone(),
                    source: file.text.clone(),
                    range: fix.span.start as usize..fix.span.end as usize,
                    text: fix.text.into(),
                })
            });
            Some(QuickFix {
                title: proposal.title.clone(),
                is_safe: proposal.is_safe,
                edits: edits.collect::<Option<_>>()?,
            })
        })
        .collect();
    fixes.dedup();
    fixes
}

/// Makes each [`Finding::fix`] refer to the bytes of the project's files, which may start with a
/// byte order mark, and removes those that concern other files.
pub fn align_fixes(project: &Project, analysis: &mut Analysis) {
    let (snapshot, mut marks) = (analysis.snapshot().clone(), HashMap::new());
    let mut mark = |file| {
        let read = || on_disk(project, snapshot.source_map(), file).ok();
        *marks.entry(file).or_insert_with(|| Some(read()?.1 as u32))
    };
    for finding in analysis.results.iter_mut().flat_map(|it| &mut it.findings) {
        if finding.fix.iter().any(|fix| mark(fix.span.file).is_none()) {
            finding.fix.clear();
        }
        for span in finding.fix.iter_mut().map(|fix| &mut fix.span) {
            let length = mark(span.file).unwrap_or_default();
            (span.start, span.end) = (span.start + length, span.end + length);
        }
    }
}

/// Returns the bytes of an analysed file and the length of their byte order mark, or the reason
/// why the file cannot be written.
pub(super) fn on_disk(
    project: &Project,
    source_map: &SourceMap,
    id: FileId,
) -> Result<(Arc<[u8]>, usize), String> {
    let foreign = || "the file is not in this repository".to_owned();
    let file = source_map.get(id).ok_or_else(foreign)?;
    let bytes = project.tree().read(&file.name).map_err(|_| foreign())?;
    if project.tree().real(&file.name) != file.name {
        return Err("the file is a symbolic link".into());
    }
    match bytes.strip_suffix(file.text.as_bytes()).map(<[u8]>::len) {
        Some(mark @ (0 | 3)) => Ok((bytes, mark)),
        _ if str::from_utf8(&bytes).is_err() => Err("the file is not UTF-8".into()),
        _ => Err("the file differs from the one that was checked".into()),
    }
}

/// Adds the results of `editors` to the files that earlier fixes have changed.
pub(super) fn edited(
    earlier: &Buffers,
    project: &Project,
    source_map: &SourceMap,
    editors: &Editors,
) -> Buffers {
    let mut buffers = earlier.clone();
    for (id, editor) in editors.files() {
        if let (Some(file), Ok((bytes, mark))) =
            (source_map.get(id), on_disk(project, source_map, id))
        {
            let path = file.name.clone();
            let new = [&bytes[..mark], editor.text().as_bytes()].concat().into();
            let old = earlier.get(&path).map_or(bytes, |file| file.old.clone());
            buffers.insert(path.clone(), ChangedFile { path, old, new });
        }
    }
    buffers.retain(|_, file| file.old != file.new);
    buffers
}
