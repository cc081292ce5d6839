//! Edits a configuration file, and keeps what the user has written.

use yaml::internal::{Edit, Editor, Hop, Operation};
use yaml::{Node, Style};

/// The text of a configuration, in a form to which top-level keys can be appended.
#[derive(Clone, Debug, Default)]
pub(crate) struct Document {
    text: String,
    has_crlf: bool,
}

impl Document {
    /// Starts editing a valid configuration. A flow mapping, such as JSON, becomes a block mapping.
    pub fn new(text: &str) -> Self {
        let mut document = Document {
            text: text.replace("\r\n", "\n"),
            has_crlf: text.contains("\r\n"),
        };
        document.make_appendable();
        document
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

    /// Returns the text, with the line endings of the original.
    pub fn finish(self) -> String {
        if self.has_crlf {
            self.text.replace('\n', "\r\n")
        } else {
            self.text
        }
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

    /// Replaces the text with a block mapping. Comments that the node lacks move to the top.
    fn print(&mut self, root: Node) {
        let entries = root.entries().iter();
        let entries = entries.map(|it| (it.key.as_str().unwrap_or_default(), it.value.clone()));
        let mut block = Node::map(entries);
        // New entries would otherwise extend a single line.
        if let Some(externals) = block.get_mut("externals").filter(|it| it.is_map()) {
            externals.style = Style::Plain;
        }
        let mut body = String::new();
        if !block.entries().is_empty() {
            body = yaml::emit_v3_indented(&block);
        }
        let mut text = String::new();
        for line in self.text.lines().map(str::trim) {
            if line.starts_with('#') && !body.contains(line) {
                text.extend([line, "\n"]);
            }
        }
        self.text = text + &body;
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
