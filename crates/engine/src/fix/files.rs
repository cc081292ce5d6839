//! Relates edits of the analysed text to the bytes of the project's files.

use std::collections::{BTreeMap, HashMap};
use std::ops::Range;
use std::sync::Arc;

use ecow::EcoString;
use lint::internal::{Editors, Fixability, Proposal, proposals};
use lint::{Finding, Fix};
use yaml::{FileId, SourceMap};

use super::FixOptions;
use crate::project::line_endings;
use crate::project::own_files::own_edit;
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

/// Makes each [`Finding::fix`] refer to the bytes of the project's files, and removes those that
/// concern other files.
pub fn align_fixes(project: &Project, analysis: &mut Analysis) {
    let (snapshot, mut layouts) = (analysis.snapshot().clone(), HashMap::new());
    for finding in analysis.results.iter_mut().flat_map(|it| &mut it.findings) {
        let aligned = finding.fix.iter_mut().try_for_each(|fix| {
            let read = || Layout::of(project, snapshot.source_map(), fix.span.file);
            let layout = layouts.entry(fix.span.file).or_insert_with(read).as_ref()?;
            layout.align(fix);
            Some(())
        });
        if aligned.is_none() {
            finding.fix.clear();
            for member in &mut finding.members {
                member.fixability = Fixability::None;
            }
        }
    }
}

/// The bytes that a file has on disk in addition to the analysed text.
struct Layout {
    /// The length of the byte order mark.
    mark: usize,
    /// The offsets of the line feeds, from the start of the mark, from which Git strips a CR.
    converted: Vec<usize>,
}

impl Layout {
    fn of(project: &Project, source_map: &SourceMap, id: FileId) -> Option<Self> {
        let (bytes, mark) = on_disk(project, source_map, id).ok()?;
        let path = &source_map.get(id)?.name;
        let mut converted = Vec::new();
        if line_endings::is_converted(project, path)
            && let Ok(saved) = std::fs::read(project.resolve(path))
            && *vfs::internal::to_lf(&saved) == *bytes
        {
            let breaks = saved
                .windows(2)
                .enumerate()
                .filter(|(_, pair)| pair == b"\r\n");
            converted.extend(breaks.enumerate().map(|(earlier, (at, _))| at - earlier));
        }
        Some(Layout { mark, converted })
    }

    fn align(&self, fix: &mut Fix) {
        for offset in [&mut fix.span.start, &mut fix.span.end] {
            let marked = *offset as usize + self.mark;
            *offset = (marked + self.converted.partition_point(|at| *at < marked)) as u32;
        }
        if !self.converted.is_empty() {
            fix.text = fix.text.replace("\n", "\r\n");
        }
    }
}

/// Returns the reason if `--fix` must not replace a file.
pub(super) fn require_writable(
    project: &Project,
    source_map: &SourceMap,
    id: FileId,
    options: &FixOptions<'_>,
) -> Result<(), String> {
    on_disk(project, source_map, id)?;
    let file = source_map
        .get(id)
        .map(|it| it.name.clone())
        .unwrap_or_default();
    let own_path = project.merged().and_then(|merged| merged.own_path(&file));
    let file = own_path.map_or_else(|| file.clone(), EcoString::from);

    if options.busy.contains(&file) {
        return Err(format!("{file} changed while it was checked"));
    }
    let metadata = project.resolve(&file).metadata();
    if options.writes_files && metadata.is_ok_and(|it| it.permissions().readonly()) {
        return Err(format!("{file} is read-only"));
    }
    Ok(())
}

/// Returns the bytes of an analysed file and the length of their byte order mark, or the reason
/// why the file cannot be written.
fn on_disk(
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
    if crate::project::records::is_record(&file.name) {
        return Err("the object is only in the cluster, so edit it there".into());
    }
    if line_endings::is_skipped(project, &file.name) {
        return Err(format!("{} is not checked out", file.name));
    }
    match bytes.strip_suffix(file.text.as_bytes()).map(<[u8]>::len) {
        Some(mark @ (0 | 3)) => Ok((bytes, mark)),
        _ if str::from_utf8(&bytes).is_err() => Err("the file is not UTF-8".into()),
        _ => Err("the file differs from the one that was checked".into()),
    }
}

/// Returns the reason if a fix for a merge cannot be made to the files of the change.
pub(super) fn require_own_lines(
    project: &Project,
    source_map: &SourceMap,
    proposal: &Proposal,
) -> Result<(), String> {
    let Some(merged) = project.merged() else {
        return Ok(());
    };
    let edits = proposal.edits.iter();
    let mut files = edits.filter_map(|edit| source_map.get(edit.anchor.file));
    if !files.any(|file| merged.is_touched(&file.name)) {
        return Ok(());
    }

    let mut editors = Editors::default();
    editors.apply(proposal, source_map)?;
    for edit in results(project, source_map, &editors) {
        let path = edit.path.clone();
        if own_edit(project, edit).is_none() {
            return Err(format!(
                "the target branch has changed this part of {path}; merge it first"
            ));
        }
    }
    Ok(())
}

/// Returns the files of a project before and after the edits of `editors`.
fn results(project: &Project, source_map: &SourceMap, editors: &Editors) -> Vec<ChangedFile> {
    let mut files = Vec::new();
    for (id, editor) in editors.files() {
        if let (Some(file), Ok((old, mark))) =
            (source_map.get(id), on_disk(project, source_map, id))
        {
            let path = file.name.clone();
            let new = [&old[..mark], editor.text().as_bytes()].concat().into();
            files.push(ChangedFile { path, old, new });
        }
    }
    files
}

/// Adds the results of `editors` to the files that earlier fixes have changed.
pub(super) fn edited(
    earlier: &Buffers,
    project: &Project,
    source_map: &SourceMap,
    editors: &Editors,
) -> Buffers {
    let mut buffers = earlier.clone();
    for edit in results(project, source_map, editors) {
        if let Some(mut file) = own_edit(project, edit) {
            if let Some(first) = earlier.get(&file.path) {
                file.old = first.old.clone();
            }
            buffers.insert(file.path.clone(), file);
        }
    }
    buffers.retain(|_, file| file.old != file.new);
    buffers
}
