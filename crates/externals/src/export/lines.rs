//! Splits YAML documents into the items of their lists, by indentation.

use serde_json::Value;

use super::{Export, MAX_OBJECT_BYTES, Malformed, OVERSIZED_OBJECT};
use crate::item::array;

pub(super) fn read(text: &str, export: &mut Export) -> Result<(), Malformed> {
    let mut lines = (1..).zip(text.lines()).peekable();
    let mut document = Fragment::default();
    let mut has_api_version = false;

    while let Some((number, line)) = lines.next() {
        // Outputs that were appended to one file have no separator.
        let is_separator = matches!(content(line), "---" | "...");
        let is_first_key = line.starts_with("apiVersion:") || line.starts_with("clientVersion:");
        if is_separator || (is_first_key && has_api_version) {
            finish(&std::mem::take(&mut document), export)?;
            has_api_version = false;
        }
        if is_separator || line.starts_with("%YAML") {
            continue;
        }

        has_api_version |= is_first_key;
        document.push(number, line)?;
        if content(line) != "items:" {
            continue;
        }

        while lines
            .next_if(|(_, line)| content(line).is_empty())
            .is_some()
        {}
        while let Some((number, first)) = lines.next_if(|(_, line)| starts_item(line)) {
            let mut item = Fragment::default();
            item.push(number, first)?;

            let is_inside =
                |line: &str| indentation(line) > indentation(first) || content(line).is_empty();
            while let Some((number, line)) = lines.next_if(|(_, line)| is_inside(line)) {
                item.push(number, line)?;
            }
            for object in array(&item.parse()?) {
                export
                    .add_object(object)
                    .map_err(|cause| item.error(0, cause))?;
            }
        }
    }
    finish(&document, export)
}

fn finish(document: &Fragment, export: &mut Export) -> Result<(), Malformed> {
    match document.parse()? {
        Value::Null => Ok(()),
        value => export
            .finish(&value)
            .map_err(|cause| document.error(0, cause)),
    }
}

/// Returns a line up to where a comment could start.
fn content(line: &str) -> &str {
    line.split('#').next().unwrap_or_default().trim_end()
}

fn indentation(line: &str) -> usize {
    line.len() - line.trim_start_matches(' ').len()
}

fn starts_item(line: &str) -> bool {
    line.split_whitespace().next() == Some("-")
}

/// Lines that are valid YAML by themselves.
#[derive(Default)]
struct Fragment {
    text: String,
    /// The number of each line in the file.
    numbers: Vec<usize>,
}

impl Fragment {
    fn push(&mut self, number: usize, line: &str) -> Result<(), Malformed> {
        self.numbers.push(number);
        if self.text.len() + line.len() > MAX_OBJECT_BYTES {
            return Err(self.error(0, OVERSIZED_OBJECT));
        }
        self.text.push_str(line);
        self.text.push('\n');
        Ok(())
    }

    fn parse(&self) -> Result<Value, Malformed> {
        let node = yaml::manifest_to_json(&self.text, yaml::FileId(0), true).map_err(|error| {
            let before = self
                .text
                .get(..error.span.start as usize)
                .unwrap_or_default();
            self.error(before.matches('\n').count(), "invalid YAML")
        })?;
        serde_json::from_str(&yaml::to_json(&node))
            .map_err(|_| self.error(0, "the object is nested too deeply"))
    }

    fn error(&self, index: usize, cause: &str) -> Malformed {
        let line = self.numbers.get(index).or(self.numbers.last());
        Malformed {
            line: line.copied().unwrap_or(1),
            cause: cause.into(),
        }
    }
}
