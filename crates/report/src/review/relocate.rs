//! Moves the positions in a record from the files of a merge to those of the change.

use std::ops::Range;

use super::{Entry, Item, SettingsEdit, Silencer};

const FROM_TARGET: &str = "this line comes from a newer commit of the target branch";

/// The files of a change, as seen from its merge. Paths are relative to the project.
pub trait OwnPositions {
    /// Returns the directory of the project in the Git repository, with a slash unless it is empty.
    fn prefix(&self) -> &str;
    /// Finds a line, from 1.
    fn line(&self, file: &str, line: u32) -> OwnLine;
    /// Converts a replacement, unless it touches lines that the change lacks.
    fn replacement(&self, replacement: Replacement) -> Option<Replacement>;
}

/// The position of a line of a merge in the change.
pub struct OwnLine {
    /// The path.
    pub file: String,
    /// The line, from 1.
    pub line: u32,
    /// Whether only the target has the line, so that this is where it will be.
    pub is_from_target: bool,
}

/// An edit of a file.
pub struct Replacement {
    /// The path.
    pub file: String,
    /// The bytes to replace.
    pub range: Range<usize>,
    /// The new text.
    pub text: String,
}

impl Entry {
    /// Returns the fields that can cite a file by its path in the project. Quoted lines, fixes and
    /// changed values are the user's text, and are not among them.
    pub fn citing_fields(&mut self) -> Vec<&mut String> {
        match self {
            Entry::Silenced(item, Silencer::Suppression { name, .. }) => {
                messages(item).chain([name]).collect()
            }
            Entry::Finding(item) | Entry::Silenced(item, _) => messages(item).collect(),
            Entry::Gap(gap) => {
                let details = gap.files.iter_mut().chain(&mut gap.help);
                details.chain([&mut gap.subject, &mut gap.reason]).collect()
            }
            Entry::Update(update) => update
                .evidence
                .iter_mut()
                .chain(&mut update.not_checked)
                .collect(),
            Entry::Note(note) => vec![&mut note.message],
            Entry::SettingsEdit(
                SettingsEdit::File(text) | SettingsEdit::Comment { file: text, .. },
            )
            | Entry::Compared(text)
            | Entry::Notice(text) => vec![text],
            Entry::Existing(_)
            | Entry::SilencedExisting(_)
            | Entry::Change(_)
            | Entry::Connection(_)
            | Entry::AcceptedLoss(_)
            | Entry::Upgrade(_)
            | Entry::ChangedFiles(_)
            | Entry::NotValidated(_) => Vec::new(),
        }
    }

    /// Makes all positions refer to the files of the change.
    pub fn relocate(&mut self, own: &dyn OwnPositions) {
        match self {
            Entry::Finding(item) => relocate_item(item, own),
            Entry::Silenced(item, silencer) => {
                relocate_item(item, own);
                if let Silencer::Suppression { name, .. } = silencer {
                    relocate_citations(name, own);
                }
            }
            Entry::SettingsEdit(SettingsEdit::Comment { file, line }) => {
                let found = own.line(file, *line as u32);
                (*file, *line) = (found.file, found.line as usize);
            }
            Entry::Change(change) => {
                // The object of a package cites its line, which for a removed one is in the base.
                let titles = change.objects.iter_mut().map(|object| &mut object.title);
                for title in titles.filter(|it| !it.starts_with(impact::Action::Removed.name())) {
                    relocate_citations(title, own);
                }
            }
            _ => {}
        }
    }
}

fn messages(item: &mut Item) -> impl Iterator<Item = &mut String> {
    let details = item.notes.iter_mut().chain(&mut item.help);
    details.chain([&mut item.message])
}

fn relocate_item(item: &mut Item, own: &dyn OwnPositions) {
    let prefix = own.prefix();
    for text in item.notes.iter_mut().chain(&mut item.help) {
        relocate_citations(text, own);
    }

    if let Some(at) = &mut item.location
        && let Some(file) = at.file.strip_prefix(prefix)
    {
        let found = own.line(file, at.line);
        (at.file, at.line) = (format!("{prefix}{}", found.file), found.line);
        if found.is_from_target && !at.removed {
            item.notes.push(FROM_TARGET.into());
        }
    }

    // The edits of a fix only work together.
    let moved = item.fix.iter_mut().try_for_each(|fix| {
        let Replacement { file, range, text } = own.replacement(Replacement {
            file: fix.file.strip_prefix(prefix)?.into(),
            range: fix.start as usize..fix.end as usize,
            text: fix.text.clone(),
        })?;
        (fix.file, fix.text) = (format!("{prefix}{file}"), text);
        (fix.start, fix.end) = (range.start as u32, range.end as u32);
        Some(())
    });
    if moved.is_none() {
        item.fix.clear();
    }
}

/// Moves each `file:line` that follows a bracket or a backtick, as the lines of the head are cited.
fn relocate_citations(text: &mut String, own: &dyn OwnPositions) {
    let relocate = |piece: &str| {
        let (file, rest) = piece.split_once(':')?;
        let tail = rest.trim_start_matches(|c: char| c.is_ascii_digit());
        let line = rest.strip_suffix(tail)?.parse().ok()?;
        let found = own.line(file, line);

        // An image, such as `app:007`, has the same shape.
        let is_moved = found.file != file || found.line != line;
        is_moved.then(|| format!("{}:{}{tail}", found.file, found.line))
    };

    let pieces = text.split_inclusive(['[', '`']);
    *text = pieces
        .map(|piece| relocate(piece).unwrap_or_else(|| piece.into()))
        .collect();
}
