//! The parser of records.

use std::sync::Arc;

use serde::Deserialize;
use yaml::{FileId, Limits, Node, SourceMap, Span};

use super::{CRD_SEPARATOR, Crd, Record, VERSION};
use crate::Error;
use crate::decode::Decoder;
use crate::file::single_document;

const REWRITE: &str = "run `fluxlint externals` to write the record again";

impl Record {
    /// Parses a record, and adds its text to `sources` under the file name `name`.
    ///
    /// # Errors
    ///
    /// Fails if the record is malformed, cut off, or has a later version of the format.
    pub fn parse(name: &str, text: &str, sources: &SourceMap) -> Result<Self, Error> {
        Record::parse_file(text, sources.add(name, text))
    }

    /// Like [`Record::parse`], but revisions that share a pool of files parse a record once.
    ///
    /// # Errors
    ///
    /// As [`Record::parse`].
    pub fn parse_shared(name: &str, text: &str, sources: &SourceMap) -> Result<Arc<Self>, Error> {
        let file = sources.add(name, text);
        let parse = || Record::parse_file(text, file).map(Arc::new);
        match sources.get(file) {
            Some(source) => Arc::unwrap_or_clone(yaml::internal::derived(&source, parse)),
            None => parse(),
        }
    }

    fn parse_file(text: &str, file: FileId) -> Result<Self, Error> {
        let damaged = |error: Error| error.at(Span::new(file, 0, 0)).with_help(REWRITE);

        let (head, tail) = text.split_at(text.find(CRD_SEPARATOR).unwrap_or(text.len()));
        let node = single_document(head, file).map_err(damaged)?;
        let mut node = node.unwrap_or_else(Node::null);

        let version = node.remove("version").unwrap_or_else(Node::null);
        match version.as_i64() {
            Some(VERSION) => {}
            Some(later) if later > VERSION => {
                let message = format!(
                    "the record has version {later}, but this fluxlint reads version {VERSION}"
                );
                return Err(Error::new(message)
                    .at(version.span)
                    .with_help("upgrade fluxlint"));
            }
            _ => return Err(damaged(Error::new("the record has no valid `version`"))),
        }

        // The count is the last key. Without it, a truncated file would call objects absent.
        let count = node.remove("crds").and_then(|count| count.as_i64());
        let mut record = decode(node).map_err(damaged)?;
        record.split_crds(tail, file, head.len()).map_err(damaged)?;
        if count != i64::try_from(record.crds.len()).ok() {
            return Err(damaged(Error::new("the record is incomplete")));
        }

        Ok(record)
    }

    /// Adds the CRDs in `text`, which starts at `offset` in the file, without parsing them.
    fn split_crds(&mut self, text: &str, file: FileId, mut offset: usize) -> Result<(), Error> {
        let mut heading = None;
        for whole in text.split_inclusive('\n') {
            let line = whole.trim_end();
            let span = Span::new(file, offset, offset + line.len());
            offset += whole.len();

            if let Some(kind) = line.strip_prefix(CRD_SEPARATOR.trim_start()) {
                heading = Some((kind, span));
            } else if line.starts_with('{')
                && line.ends_with('}')
                && let Some((kind, span)) = heading.take()
            {
                let crd = Crd {
                    span,
                    ..Crd::new(line.into())
                };
                self.crds.insert(kind.into(), crd);
            } else if !line.is_empty() && !line.starts_with('#') {
                return Err(Error::new("expected a CRD as one line of JSON").at(span));
            }
        }
        Ok(())
    }
}

fn decode(mut node: Node) -> Result<Record, Error> {
    let Some(span) = node.get("entrypoint").map(|path| path.span) else {
        return Err(Error::new("missing required key `entrypoint`"));
    };

    // serde cannot pass a node through, and findings need the spans of a manifest.
    let mut manifests = Vec::new();
    if let Some(roots) = node.get_mut("roots").and_then(Node::items_mut) {
        for root in roots.make_mut() {
            let manifest = root.remove("manifest").filter(Node::is_map);
            let manifest = manifest.and_then(|manifest| yaml::into_canonical(manifest).ok());
            let invalid = || Error::new("the root has no valid `manifest`").at(root.span);
            manifests.push(manifest.ok_or_else(invalid)?);
        }
    }

    let mut record = Record::deserialize(Decoder(&node))?;
    record.span = span;
    for (root, manifest) in record.roots.iter_mut().zip(manifests) {
        root.manifest = manifest;
    }
    Ok(record)
}

/// Parses the manifest of a CRD.
pub(super) fn crd(crd: &Crd) -> Result<Node, Error> {
    let parsed = yaml::internal::from_json_within(&crd.json, FileId::NONE, Limits::MANIFEST.nodes);
    let mut node = parsed.map_err(|error| {
        let message = format!("the recorded CRD is not valid JSON: {error}");
        Error::new(message).at(crd.span).with_help(REWRITE)
    })?;

    node.each_span(&mut |span| *span = crd.span);
    Ok(node)
}
