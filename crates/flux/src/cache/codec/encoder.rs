//! Writes a record.

use ecow::EcoString;
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap};
use yaml::{FileId, Node, Span, Style, Tag, Tagging, Value};

use super::{Codec, HAS_SPAN, HAS_STYLE, IS_COLLECTION, IS_UNKNOWN, TAGS};

/// Builds the tables and the body of a record.
#[derive(Default)]
pub(in crate::cache) struct Encoder {
    out: Vec<u8>,
    /// The strings, each with whether it occurs outside [`Encoder::public`].
    strings: IndexMap<EcoString, bool, FxBuildHasher>,
    in_public: bool,
    /// The encoded files, which are numbered from 1.
    files: Vec<u8>,
    file_numbers: FxHashMap<FileId, usize>,
    has_undeclared_file: bool,
    collections: Vec<u8>,
    collection_numbers: FxHashMap<Box<[u8]>, usize>,
    /// The numbers of public collections by address, because CRDs share most of theirs. Holding
    /// the value keeps its address from being reused.
    shared: FxHashMap<usize, (usize, Value)>,
    first_span: Option<Span>,
}

impl Encoder {
    pub fn put<T: Codec>(&mut self, value: &T) {
        value.encode(self);
    }

    pub fn list<'a, T: Codec + 'a>(&mut self, items: impl ExactSizeIterator<Item = &'a T>) {
        self.number(items.len());
        items.for_each(|item| item.encode(self));
    }

    pub fn number(&mut self, mut number: usize) {
        while number >= 0x80 {
            self.out.push(number as u8 | 0x80);
            number >>= 7;
        }
        self.out.push(number as u8);
    }

    pub fn bytes(&mut self, bytes: &[u8]) {
        self.out.extend_from_slice(bytes);
    }

    pub fn string(&mut self, text: &EcoString) {
        let number = match self.strings.get_full_mut(text) {
            Some((number, _, is_private)) => {
                *is_private |= !self.in_public;
                number
            }
            None => self.strings.insert_full(text.clone(), !self.in_public).0,
        };
        self.number(number);
    }

    /// Encodes a value whose strings need not be searched for secrets.
    pub fn public<T: Codec>(&mut self, value: &T) {
        self.in_public = true;
        value.encode(self);
        self.in_public = false;
    }

    /// Adds a file to the table. `description` may refer to the files that were declared before.
    pub fn declare_file<T: Codec>(&mut self, id: FileId, description: &T) {
        let start = self.out.len();
        self.put(description);
        self.files.extend(self.out.drain(start..));
        self.file_numbers.insert(id, self.file_numbers.len() + 1);
    }

    pub fn is_declared(&self, id: FileId) -> bool {
        id == FileId::NONE || self.file_numbers.contains_key(&id)
    }

    pub(super) fn file(&mut self, id: FileId) {
        self.has_undeclared_file |= !self.is_declared(id);
        self.number(self.file_numbers.get(&id).copied().unwrap_or(0));
    }

    pub(super) fn node(&mut self, node: &Node) {
        let first_span = *self.first_span.get_or_insert(node.span);
        let has_style = (node.style, node.tagging) != (Style::Plain, Tagging::Implied);
        let tag = TAGS.iter().position(|tag| *tag == node.tag);
        let bit = |is_set: bool, bit: u8| if is_set { bit } else { 0 };
        self.out.push(
            tag.unwrap_or(TAGS.len()) as u8
                | bit(!node.is_scalar(), IS_COLLECTION)
                | bit(node.unknown, IS_UNKNOWN)
                | bit(node.span != first_span, HAS_SPAN)
                | bit(has_style, HAS_STYLE),
        );

        if let Tag::Other(name) = &node.tag {
            self.string(name);
        }
        if node.span != first_span {
            self.put(&node.span);
        }
        if has_style {
            self.put(&(node.style, node.tagging));
        }

        let address = address(&node.value).filter(|_| self.in_public);
        if let Some(&(number, _)) = address.and_then(|address| self.shared.get(&address)) {
            return self.number(number);
        }

        let start = self.out.len();
        match &node.value {
            Value::Scalar(text) => return self.string(text),
            Value::Sequence(items) => {
                self.number(items.len() * 2);
                items.iter().for_each(|item| self.node(item));
            }
            Value::Mapping(entries) => {
                self.number(entries.len() * 2 + 1);
                for entry in entries {
                    self.node(&entry.key);
                    self.node(&entry.value);
                }
            }
        }

        let number = self.move_to_collections(start);
        if let Some(address) = address {
            self.shared.insert(address, (number, node.value.clone()));
        }
    }

    /// Replaces the output from `start` with its number in the table of collections.
    fn move_to_collections(&mut self, start: usize) -> usize {
        let encoded = &self.out[start..];
        let known = self.collection_numbers.get(encoded).copied();
        let number = known.unwrap_or_else(|| {
            let number = self.collection_numbers.len();
            self.collections.extend_from_slice(encoded);
            self.collection_numbers.insert(encoded.into(), number);
            number
        });
        self.out.truncate(start);
        self.number(number);
        number
    }

    /// Returns the record and its strings that are not public, or `None` if a span refers to an
    /// undeclared file. The record starts with `header`, which must contain no spans.
    pub fn finish<T: Codec>(mut self, header: &T) -> Option<(Vec<u8>, Vec<EcoString>)> {
        let body = std::mem::take(&mut self.out);
        self.put(header);
        self.number(self.file_numbers.len());
        self.out.append(&mut self.files);
        self.put(&self.first_span.unwrap_or_default());
        self.number(self.collection_numbers.len());
        let middle = std::mem::take(&mut self.out);

        let strings = std::mem::take(&mut self.strings);
        let size = strings.keys().map(|text| text.len() + 3).sum::<usize>();
        self.out
            .reserve(size + middle.len() + self.collections.len() + body.len());
        self.number(strings.len());
        for text in strings.keys() {
            self.number(text.len());
            self.bytes(text.as_bytes());
        }
        for part in [middle, self.collections, body] {
            self.out.extend(part);
        }
        let private = strings
            .into_iter()
            .filter_map(|(text, is_private)| is_private.then_some(text));
        (!self.has_undeclared_file).then(|| (self.out, private.collect()))
    }
}

/// Returns the address of the children of a collection that has some.
fn address(value: &Value) -> Option<usize> {
    match value {
        Value::Sequence(items) if !items.is_empty() => Some(items.as_ptr().addr()),
        Value::Mapping(entries) if !entries.is_empty() => Some(entries.as_ptr().addr()),
        _ => None,
    }
}
