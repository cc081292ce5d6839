//! Relates the files of a project, which are as Git would commit them, to those on disk.

use std::collections::{HashMap, VecDeque};

use vfs::internal::{has_crlf, object_id, to_lf};

use super::merge::own_tree;
use crate::Project;
use crate::fix::ChangedFile;

/// Whether a sparse checkout omits a file of the working tree.
pub(crate) fn is_skipped(project: &Project, path: &str) -> bool {
    let own_path = project.merged().and_then(|merged| merged.own_path(path));
    let path = own_path.unwrap_or(path);
    is_working_tree(project)
        && !project.resolve(path).exists()
        && object_id(own_tree(project), path).is_some()
}

/// Whether offsets in a file of the project differ from those in the file on disk.
pub(crate) fn is_converted(project: &Project, path: &str) -> bool {
    // Offsets in a merged file are converted together with its lines.
    if project.merged().is_some_and(|it| it.is_touched(path)) {
        return false;
    }

    let lengths = || {
        let on_disk = project.resolve(path).metadata().ok()?.len();
        Some((on_disk, project.tree().read(path).ok()?.len() as u64))
    };
    is_working_tree(project) && lengths().is_some_and(|(on_disk, read)| on_disk != read)
}

fn is_working_tree(project: &Project) -> bool {
    project.root().is_some() && project.revision().is_none()
}

/// Gives both versions of each fixed file the line endings that the file has on disk.
pub fn restore_line_endings(project: &Project, files: &mut [ChangedFile]) {
    for file in files {
        let Ok(on_disk) = std::fs::read(project.resolve(&file.path)) else {
            continue;
        };
        let is_converted = *on_disk != *file.old || !has_crlf(&file.new);
        // Any other difference is a concurrent edit, which the writer must still notice.
        if is_converted && has_crlf(&on_disk) && to_lf(&on_disk) == to_lf(&file.old) {
            file.new = with_endings_of(&on_disk, &file.new).into();
            file.old = on_disk.into();
        }
    }
}

/// Ends each line of `text` like the same line of `model`, and a new line like its predecessor.
fn with_endings_of(model: &[u8], text: &[u8]) -> Vec<u8> {
    let mut endings: HashMap<&[u8], VecDeque<&[u8]>> = HashMap::new();
    for (content, ending) in lines(model).filter(|(_, ending)| !ending.is_empty()) {
        endings.entry(content).or_default().push_back(ending);
    }

    let mut previous = lines(model).next().map_or(&b"\n"[..], |(_, ending)| ending);
    let mut result = Vec::with_capacity(model.len());
    for (content, ending) in lines(text) {
        result.extend(content);
        if !ending.is_empty() {
            let own = endings.get_mut(content).and_then(VecDeque::pop_front);
            previous = own.unwrap_or(previous);
            result.extend(previous);
        }
    }

    result
}

/// Splits text into lines, each with its ending.
fn lines(text: &[u8]) -> impl Iterator<Item = (&[u8], &[u8])> {
    text.split_inclusive(|byte| *byte == b'\n').map(|line| {
        let content = line.strip_suffix(b"\r\n").or(line.strip_suffix(b"\n"));
        line.split_at(content.unwrap_or(line).len())
    })
}
