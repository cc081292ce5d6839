//! Parses multi-document files as kustomize does.

use memchr::{memchr, memmem};

use crate::canonical::is_sorted;
use crate::decode::{DecodeMode, decode};
use crate::expand::expand;
use crate::limits::Totals;
use crate::read::raw::{RawDocument, RawKind, RawNode, RawReader};
use crate::read::{Dialect, Grammar, input::stop, line_numbers, simple, tree::TreeSink};
use crate::{Error, ErrorKind, FileId, Limits, Node, Span, Tag, Text};

/// A duplicate mapping key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Duplicate {
    /// The key.
    pub key: Text,
    /// The first occurrence.
    pub first: Span,
    /// The repeated occurrence.
    pub again: Span,
}

/// A file's documents and duplicate keys.
#[derive(Clone, Debug, Default)]
pub struct Parsed {
    /// The documents that are not null, in order.
    pub documents: Vec<Node>,
    /// Duplicate keys in document order. The trees keep both entries, and [`crate::canonical`]
    /// rejects them.
    pub duplicates: Vec<Duplicate>,
}

/// Parses a resource file like kyaml's `kio.FromBytes`, except that `List` objects are not
/// unwrapped.
///
/// Splits at `---` lines, parses the first document of each part, drops null documents, and
/// expands aliases and merge keys.
///
/// A node expanded from an alias has the span of its anchor.
///
/// # Errors
///
/// Fails if kyaml rejects the input or it exceeds `limits`.
pub fn parse(text: &str, file: FileId, limits: &Limits) -> Result<Vec<Node>, Error> {
    check_size(text, file, limits)?;
    if memchr(b'\r', text.as_bytes()).is_some() && crlf_matters(text) {
        return without_returns(text, file, limits);
    }
    parts(text, file, limits)
}

fn parts(text: &str, file: FileId, limits: &Limits) -> Result<Vec<Node>, Error> {
    let mut read = Vec::new();
    let mut totals = Totals::default();
    for part in split(text, file)? {
        read.extend(document(text, part, file, limits, &mut totals)?);
    }
    // Aliases are expanded only after every part has parsed.
    read.into_iter()
        .map(|document| match document {
            Document::Tree(node) => Ok(node),
            Document::Raw(raw) => expand(&raw, limits),
        })
        .collect()
}

/// A parsed part of the file, which may still need alias expansion.
enum Document {
    Tree(Node),
    Raw(RawDocument),
}

/// Whether kyaml's conversion of CR LF to LF can affect the result. Usually it cannot, because
/// the parser treats both alike.
fn crlf_matters(text: &str) -> bool {
    let is_odd = || text.contains('#') || stop(text).is_some();
    text.contains("\r\r\n") || (text.contains("\r\n") && is_odd())
}

fn without_returns(text: &str, file: FileId, limits: &Limits) -> Result<Vec<Node>, Error> {
    let replaced = text.replace("\r\n", "\n");
    // Offsets in the converted text at which a CR was removed.
    let mut removed = Vec::new();
    for (at, _) in text.match_indices("\r\n") {
        removed.push(at - removed.len());
    }

    let move_back = |span: &mut Span| {
        for offset in [&mut span.start, &mut span.end] {
            let before = removed.partition_point(|at| *at < *offset as usize);
            *offset = offset.saturating_add(u32::try_from(before).unwrap_or(u32::MAX));
        }
    };
    match parts(&replaced, file, limits) {
        Ok(mut documents) => {
            for document in &mut documents {
                document.each_span(&mut |span| move_back(span));
            }
            Ok(documents)
        }
        Err(mut error) => {
            move_back(&mut error.span);
            Err(error)
        }
    }
}

/// Like [`parse`], but also returns duplicate keys.
///
/// # Errors
///
/// As [`parse`].
pub fn parse_with_duplicates(text: &str, file: FileId, limits: &Limits) -> Result<Parsed, Error> {
    let documents = parse(text, file, limits)?;
    let mut duplicates = Vec::new();
    for document in &documents {
        find_duplicates(document, &mut duplicates);
    }
    Ok(Parsed {
        documents,
        duplicates,
    })
}

/// The first document of a stream, as parsed by go-yaml v3.
#[derive(Clone, Debug, PartialEq)]
pub enum First {
    /// The stream has no document.
    Nothing,
    /// A document without shared nodes.
    Node(Node),
    /// A document with anchors, aliases or merge keys. They are expanded here, whereas go-yaml
    /// shares the nodes.
    Shared(Node),
}

/// Parses the first document like go-yaml v3 without kyaml.
///
/// # Errors
///
/// Fails if go-yaml rejects the input or it exceeds `limits`.
pub fn first_node(text: &str, file: FileId, limits: &Limits) -> Result<First, Error> {
    check_size(text, file, limits)?;
    let mut reader = RawReader::new(text, Dialect::V3, file, 0, limits);
    let Some(document) = reader.next()? else {
        return Ok(First::Nothing);
    };

    let is_shared = |node: &RawNode| {
        let is_alias = matches!(node.kind, RawKind::Alias(..));
        is_alias || node.anchor.is_some() || node.tag == Tag::Merge
    };
    let node = expand(&document, limits)?;
    Ok(if document.nodes.iter().any(is_shared) {
        First::Shared(node)
    } else {
        First::Node(node)
    })
}

/// Reads every document of a stream, anchors and aliases kept, as go-yaml v3
/// does without kyaml.
///
/// # Errors
///
/// Fails if go-yaml rejects the input or it exceeds `limits`.
pub fn parse_raw(text: &str, file: FileId, limits: &Limits) -> Result<Vec<RawDocument>, Error> {
    check_size(text, file, limits)?;
    let mut reader = RawReader::new(text, Dialect::V3, file, 0, limits);
    let mut documents = Vec::new();
    while let Some(document) = reader.next()? {
        documents.push(document);
    }
    Ok(documents)
}

/// Decodes every document into a canonical node, like go-yaml v3 into `interface{}` followed by
/// encoding/json.
///
/// # Errors
///
/// Fails if go-yaml or encoding/json rejects the input, or it exceeds `limits`.
pub fn values(text: &str, file: FileId, limits: &Limits) -> Result<Vec<Node>, Error> {
    let documents = parse_raw(text, file, limits)?;
    let mut totals = Totals::default();
    documents
        .iter()
        .map(|document| {
            document.check_limits(limits)?;
            totals.add(document.totals(), document.span(), limits)?;
            decode(document, text, Dialect::V3, DecodeMode::Lenient)
        })
        .collect()
}

pub(crate) fn check_size(text: &str, file: FileId, limits: &Limits) -> Result<(), Error> {
    if text.len() > limits.bytes.min(u32::MAX as usize) {
        let cause = format!("text is larger than {} bytes", limits.bytes);
        return Err(Error::new(ErrorKind::Limit, cause, Span::new(file, 0, 0)));
    }
    Ok(())
}

/// Returns the byte ranges between separator lines.
fn split(text: &str, file: FileId) -> Result<Vec<(usize, usize)>, Error> {
    let mut parts = Vec::new();
    let mut start = 0;
    let mut from = 0;
    let bytes = text.as_bytes();
    let rest = |at: usize| bytes.get(at..).unwrap_or_default();
    while let Some(found) = memmem::find(rest(from), b"\n---") {
        let line = from + found + 1;
        let Some(length) = memchr(b'\n', rest(line)) else {
            break;
        };

        let separator = text.get(line + 3..line + length).unwrap_or_default();
        let trailing = separator.trim();
        if !trailing.is_empty() && !trailing.starts_with('#') {
            let shown = text.get(line..line + length).unwrap_or_default().trim();
            let span = Span::new(file, line, line + length);
            let cause = format!("invalid document separator: {shown}");
            return Err(Error::new(ErrorKind::Syntax, cause, span).prefixed(""));
        }

        parts.push((start, line));
        start = line + length + 1;
        // The separator consumed its trailing line break.
        from = start;
    }

    parts.push((start, text.len()));
    Ok(parts)
}

fn document(
    text: &str,
    (start, end): (usize, usize),
    file: FileId,
    limits: &Limits,
    totals: &mut Totals,
) -> Result<Option<Document>, Error> {
    let part = text.get(start..end).unwrap_or_default();
    if stop(part).is_some() {
        return through_raw(part, start, file, limits, totals);
    }

    if let Some((node, nodes)) = simple::document(part, Dialect::V3, (file, start), limits) {
        let own = Totals {
            nodes,
            aliased_bytes: 0,
        };
        totals.add(own, Span::new(file, start, start), limits)?;
        return Ok(Some(Document::Tree(node)));
    }

    let mut sink = TreeSink::new(file, start, limits);
    match Grammar::new(part, Dialect::V3).document(&mut sink) {
        Ok(false) => Ok(None),
        Ok(true) => {
            totals.add(sink.totals(), Span::new(file, start, start), limits)?;
            Ok(sink
                .finish()
                .filter(|node| !node.is_null())
                .map(Document::Tree))
        }
        Err(_) if sink.indirect => through_raw(part, start, file, limits, totals),
        Err(error_at) => Err(malformed(line_numbers::error(
            error_at,
            part,
            Dialect::V3,
            file,
            start,
        ))),
    }
}

fn through_raw(
    part: &str,
    start: usize,
    file: FileId,
    limits: &Limits,
    totals: &mut Totals,
) -> Result<Option<Document>, Error> {
    let mut reader = RawReader::new(part, Dialect::V3, file, start, limits);
    let raw = reader.next().map_err(malformed)?;
    if let Some(raw) = &raw {
        totals.add(raw.totals(), raw.span(), limits)?;
    }
    let kept = raw.filter(|raw| raw.node(raw.root).is_none_or(|root| root.tag != Tag::Null));
    Ok(kept.map(Document::Raw))
}

fn malformed(error: Error) -> Error {
    error.prefixed(crate::error::MALFORMED)
}

fn find_duplicates(node: &Node, into: &mut Vec<Duplicate>) {
    let mut pending = vec![node];
    while let Some(node) = pending.pop() {
        let entries = node.entries();
        let mut first = rustc_hash::FxHashMap::default();
        // Generated files have sorted keys, which cannot repeat.
        let unsorted = if is_sorted(entries) { &[] } else { entries };
        for entry in unsorted {
            if let Some(text) = entry.key.text() {
                match first.entry(text.as_str()) {
                    std::collections::hash_map::Entry::Vacant(vacant) => {
                        vacant.insert(entry.key.span);
                    }
                    std::collections::hash_map::Entry::Occupied(occupied) => {
                        into.push(Duplicate {
                            key: text.clone(),
                            first: *occupied.get(),
                            again: entry.key.span,
                        });
                    }
                }
            }
        }

        pending.extend(entries.iter().rev().map(|entry| &entry.value));
        pending.extend(node.items().iter().rev());
    }
}
