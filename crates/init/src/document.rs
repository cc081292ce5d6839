//! Edits a configuration file, and keeps what the user has written.

use yaml::internal::{Edit, Editor, Hop, Operation};
use yaml::{Node, Style};

/// The text of a configuration, in a form to which top-level keys can be appended.
#[derive(Clone, Debug, Default)]
pub(crate) struct Document {
    text: String,
    /// The text before any edit, whose comments [`Document::finish`] restores.
    original: String,
    has_crlf: bool,
}

impl Document {
    /// Starts editing a valid configuration. A flow mapping, such as JSON, becomes a block mapping.
    pub fn new(text: &str) -> Self {
        let mut document = Document {
            text: text.replace("\r\n", "\n"),
            original: text.replace("\r\n", "\n"),
            has_crlf: text.contains("\r\n"),
        };
        document.make_appendable();
        document
    }

    /// Returns any text, as a block mapping if it is a mapping.
    pub fn normalized(text: &str) -> String {
        if parse(text).is_map() {
            Document::new(text).finish().replace("\r\n", "\n")
        } else {
            text.replace("\r\n", "\n")
        }
    }

    /// Whether the document has a top-level key.
    pub fn has_key(&self, key: &str) -> bool {
        parse(&self.text).get(key).is_some()
    }

    /// Whether the document has a nested key.
    pub fn has_path(&self, path: &[&str]) -> bool {
        parse(&self.text).path(path).is_some()
    }

    /// Whether the document contains these whole lines.
    pub fn has_lines(&self, lines: &str) -> bool {
        format!("\n{}", self.text).contains(&format!("\n{lines}"))
    }

    /// Like [`Document::append`], without a blank line.
    pub fn push(&mut self, lines: &str) {
        self.text.push_str(lines);
    }

    /// Whether the document has neither keys nor comments.
    pub fn is_empty(&self) -> bool {
        self.text.trim().is_empty()
    }

    /// Whether a top-level key has a value with content.
    pub fn has_entries(&self, key: &str) -> bool {
        let root = parse(&self.text);
        root.get(key).is_some_and(|node| !node.entries().is_empty())
    }

    /// Adds the text of top-level keys that the document does not have, or of comments.
    pub fn append(&mut self, section: &str) {
        if !self.is_empty() && !self.text.ends_with("\n\n") {
            self.text.push('\n');
        }
        self.text.push_str(section);
    }

    /// Like [`Document::append`], unless an earlier run has left the same comments.
    pub fn append_once(&mut self, section: &str) {
        if !self.text.contains(section) {
            self.append(section);
        }
    }

    /// Removes a top-level key.
    pub fn remove(&mut self, key: &str) {
        let mut root = parse(&self.text);
        let Some(anchor) = root.entry(key).map(|entry| entry.key.span) else {
            return;
        };
        root.remove(key);
        self.edit(&[Edit::new(anchor, Operation::Remove)], root);
    }

    /// Removes an item from the list at a top-level key, and the key with its last item.
    pub fn remove_item(&mut self, key: &str, index: usize) {
        let mut root = parse(&self.text);
        let Some(entry) = root.entry(key).filter(|it| index < it.value.items().len()) else {
            return;
        };
        let (anchor, mut items) = (entry.key.span, entry.value.items().to_vec());
        items.remove(index);
        if items.is_empty() {
            return self.remove(key);
        }
        root.insert(key, Node::seq(items));
        let edit = Edit::new(anchor, Operation::Remove).to(Hop::Root).to(key);
        self.edit(&[edit.to(Hop::Index(index))], root);
    }

    /// Adds an item to the list at a top-level key, if the document has the key.
    pub fn append_item(&mut self, key: &str, item: Node) {
        let mut root = parse(&self.text);
        let Some(entry) = root.entry(key) else {
            return;
        };
        let (anchor, mut items) = (entry.key.span, entry.value.items().to_vec());
        items.push(item.clone());
        root.insert(key, Node::seq(items));
        let edit = Edit::new(anchor, Operation::Append(item));
        self.edit(&[edit.to(Hop::Root).to(key)], root);
    }

    /// Appends the items of the lists below `key` in `section` to those in the document.
    pub fn extend_lists(&mut self, key: &str, section: &str) {
        let (mut root, added) = (parse(&self.text), parse(section));
        let Some(anchor) = root.entry(key).map(|entry| entry.key.span) else {
            return;
        };
        let Some(lists) = root.get_mut(key) else {
            return;
        };

        let mut edits = Vec::new();
        for list in added.get(key).map_or(&[][..], Node::entries) {
            let name = list.key.as_str().unwrap_or_default();
            let old = lists.get(name).map_or(&[][..], Node::items);
            let all = Node::seq([old, list.value.items()].concat());
            lists.insert(name, all);
            for item in list.value.items() {
                let edit = Edit::new(anchor, Operation::Append(item.clone()));
                edits.push(edit.to(Hop::Root).to(key).to(name));
            }
        }
        self.edit(&edits, root);
    }

    /// Returns the text, with the line endings of the original. Comments that lost their place
    /// move to the top.
    pub fn finish(self) -> String {
        let text = self.lost_comments() + &self.text;
        if self.has_crlf {
            text.replace('\n', "\r\n")
        } else {
            text
        }
    }

    fn lost_comments(&self) -> String {
        let (original, mut lost, mut end) = (self.original.as_str(), String::new(), 0);
        for line in original.split_inclusive('\n') {
            let start = end;
            end += line.len();
            for (at, _) in line.match_indices('#') {
                let comment = line[at..].trim_end();
                if self.text.lines().any(|it| it.trim_end().ends_with(comment)) {
                    break;
                }
                // A `#` inside a scalar cannot be cut off without changing the value.
                let cut = format!("{}\n{}", &original[..start + at], &original[end..]);
                if parse(&cut) == parse(original) {
                    lost.extend([comment, "\n"]);
                    break;
                }
            }
        }

        lost
    }

    /// Applies edits to the text. If one is impossible, as inside an alias, prints `result` instead.
    fn edit(&mut self, edits: &[Edit], result: Node) {
        let mut editor = Editor::new(self.text.as_str().into());
        if edits.iter().all(|edit| editor.apply(edit).is_ok()) {
            self.text = editor.text();
        } else {
            self.print(result);
        }
        self.make_appendable();
    }

    fn make_appendable(&mut self) {
        if !self.text.is_empty() && !self.text.ends_with('\n') {
            self.text.push('\n');
        }
        let root = parse(&self.text);
        // Trying covers every form that rules it out: braces, indentation and document markers.
        let extended = parse(&format!("{}fluxlintProbe: 1\n", self.text));
        if extended.entries().len() != root.entries().len() + 1 {
            self.print(root);
        }
    }

    /// Replaces the text with a block mapping.
    fn print(&mut self, root: Node) {
        let entries = root.entries().iter();
        let entries = entries.map(|it| (it.key.as_str().unwrap_or_default(), it.value.clone()));
        let mut block = Node::map(entries);
        // New entries would otherwise extend a single line.
        if let Some(externals) = block.get_mut("externals").filter(|it| it.is_map()) {
            externals.style = Style::Plain;
        }
        self.text.clear();
        if !block.entries().is_empty() {
            self.text = yaml::emit_v3_indented(&block);
        }
    }
}

/// Returns the only document of a text, or null.
fn parse(text: &str) -> Node {
    let file = yaml::SourceMap::new().add("", text);
    match yaml::parse(text, file, &yaml::Limits::MANIFEST).as_deref() {
        Ok([root]) => root.clone(),
        _ => Node::null(),
    }
}
