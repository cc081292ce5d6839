//! The unedited text of a file, whose documents are parsed once.

use std::ops::Range;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use rustc_hash::FxHashMap;

use super::Refusal;
use super::document::Document;

const SEPARATOR: &str = "\n---";

type Parsed = Result<Arc<Document>, Refusal>;

/// A file before all edits.
pub(super) struct Original {
    pub text: Arc<str>,
    /// The offsets of the line breaks before the separator lines.
    separators: Vec<usize>,
    /// Whether the first line ends with CRLF.
    is_crlf: bool,
    documents: Mutex<FxHashMap<Range<usize>, Parsed>>,
    parsed_bytes: AtomicUsize,
}

impl Original {
    pub fn new(text: Arc<str>) -> Self {
        Original {
            separators: text.match_indices(SEPARATOR).map(|(at, _)| at).collect(),
            is_crlf: is_crlf(&text) == Some(true),
            text,
            documents: Mutex::default(),
            parsed_bytes: AtomicUsize::new(0),
        }
    }

    /// Returns the text between the separator lines around an offset, without a byte order mark.
    pub fn document_around(&self, offset: usize) -> Option<Range<usize>> {
        let (text, separators) = (&*self.text, &self.separators);
        let before = separators.partition_point(|at| at + SEPARATOR.len() <= offset);
        let start = match separators[..before].last() {
            Some(separator) => separator + 1,
            None => text.len() - text.strip_prefix('\u{feff}').unwrap_or(text).len(),
        };
        let next = separators[before..].iter().find(|at| **at >= offset);
        let end = next.map_or(text.len(), |at| at + 1);
        (start <= offset && text.is_char_boundary(offset)).then_some(start..end)
    }

    /// Returns the unedited document in a range.
    pub fn document(&self, range: &Range<usize>) -> Parsed {
        let mut documents = self
            .documents
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let document = documents.entry(range.clone());
        document.or_insert_with(|| self.parse(range)).clone()
    }

    fn parse(&self, range: &Range<usize>) -> Parsed {
        let text = self.text.get(range.clone()).ok_or(Refusal::Missing)?;
        // In the file this character is content, but the parser would skip it here.
        if text.starts_with('\u{feff}') {
            return Err(Refusal::Layout);
        }
        self.count_parsed(text.len());
        let is_crlf = is_crlf(text).unwrap_or(self.is_crlf);
        Document::new(text, if is_crlf { "\r\n" } else { "\n" }).map(Arc::new)
    }

    pub fn count_parsed(&self, bytes: usize) {
        self.parsed_bytes.fetch_add(bytes, Ordering::Relaxed);
    }

    pub fn parsed_bytes(&self) -> usize {
        self.parsed_bytes.load(Ordering::Relaxed)
    }
}

/// Whether the first line ends with CRLF, if it ends.
fn is_crlf(text: &str) -> Option<bool> {
    Some(text.get(..text.find('\n')?)?.ends_with('\r'))
}
