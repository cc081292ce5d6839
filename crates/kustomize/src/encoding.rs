//! Decodes files as kustomize does.

use std::sync::Arc;

use ecow::{EcoString, eco_format};
use yaml::{FileId, SourceMap};

use crate::error::{Cause, Error};

/// Whether a file starts with a UTF-16 byte order mark.
pub(crate) fn is_utf16(bytes: &[u8]) -> bool {
    matches!(bytes, [0xFF, 0xFE, ..] | [0xFE, 0xFF, ..])
}

/// Adds a file to the source map and returns the part that kustomize reads.
///
/// kyaml looks for document separators before decoding, so it finds none in UTF-16 and reads only
/// the first document.
pub(crate) fn load(
    bytes: &[u8],
    name: EcoString,
    sources: &SourceMap,
) -> Result<(FileId, Arc<str>), Error> {
    let malformed = |cause: &str| {
        Error::new(eco_format!("MalformedYAMLError: yaml: {cause}")).of(Cause::Malformed)
    };
    if is_utf16(bytes) {
        let text = yaml::decode(bytes, FileId::NONE).map_err(|error| malformed(&error.cause))?;
        return Ok((sources.add(name, &*text), first_document(&text).into()));
    }
    let text: Arc<str> = str::from_utf8(bytes)
        .map_err(|_| malformed("invalid UTF-8"))?
        .into();
    Ok((sources.add(name, text.clone()), text))
}

fn first_document(text: &str) -> &str {
    let mut has_started = false;
    let lines = text.split_inclusive('\n').take_while(|line| {
        let is_next = has_started && is_separator(line);
        has_started |= !is_blank(line);
        !is_next
    });
    text.split_at(lines.map(str::len).sum()).0
}

/// Whether a stream has more than separators and comments.
pub(crate) fn has_content(text: &str) -> bool {
    text.lines()
        .any(|line| !is_blank(line.trim_start_matches("---")))
}

fn is_separator(line: &str) -> bool {
    line.starts_with('-') && line.split_ascii_whitespace().next() == Some("---")
}

fn is_blank(line: &str) -> bool {
    matches!(line.trim_start().chars().next(), None | Some('#' | '%'))
}
