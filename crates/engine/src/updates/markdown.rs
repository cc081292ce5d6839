//! Divides a Markdown file into sections of plain text.

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

/// The level of a paragraph that is all bold, which people use as a heading.
const BOLD_LEVEL: usize = 7;

/// The length of the longest bold heading, and of the part of a table's head that is kept.
const MAX_TITLE: usize = 60;

/// A heading with the text up to the next one, without code blocks.
pub(super) struct Section {
    pub level: usize,
    pub title: String,
    pub blocks: Vec<Block>,
}

impl Section {
    /// Iterates over the blocks that are worth quoting, unlike a single word.
    pub fn sentences(&self) -> impl Iterator<Item = &Block> {
        self.blocks.iter().filter(|block| block.text.contains(' '))
    }
}

/// A paragraph, an item of a list, or a row of a table.
#[derive(Default)]
pub(super) struct Block {
    pub text: String,
    /// The parts that can act as its heading: bold text, the start of an item, or a cell.
    pub labels: Vec<String>,
    /// The head of its table, or nothing.
    pub table_head: String,
    /// Whether it is outside of lists and tables.
    pub is_paragraph: bool,
}

impl Block {
    pub fn is_row(&self) -> bool {
        !self.table_head.is_empty()
    }

    /// Whether it is a short paragraph that is all bold and has a number. A bold warning is text.
    fn is_heading(&self) -> bool {
        let text = self.text.trim_end_matches(':');
        let is_bold = self
            .labels
            .iter()
            .any(|it| it.trim_end_matches(':') == text);
        self.is_paragraph
            && is_bold
            && text.len() <= MAX_TITLE
            && text.contains(|c: char| c.is_ascii_digit())
    }
}

/// Returns the sections of a file. The first has no title.
pub(super) fn sections(text: &str) -> Vec<Section> {
    let mut reader = Reader::default();
    reader.start_section(0);

    let text = text.trim_start_matches('\u{feff}');
    for event in Parser::new_ext(text, Options::ENABLE_TABLES | Options::ENABLE_GFM) {
        reader.read(event);
    }
    reader.sections
}

#[derive(Default)]
struct Reader {
    sections: Vec<Section>,
    block: Block,
    /// The offsets in the block at which the open cell and bold text start.
    starts: Vec<usize>,
    table_head: String,
    list_depth: usize,
    /// The number of open code blocks and images.
    hidden_depth: usize,
}

impl Reader {
    fn read(&mut self, event: Event<'_>) {
        match event {
            Event::Start(Tag::CodeBlock(_) | Tag::Image { .. }) => self.hidden_depth += 1,
            Event::End(TagEnd::CodeBlock | TagEnd::Image) => self.hidden_depth -= 1,
            _ if self.hidden_depth > 0 => {}

            Event::Text(text) | Event::Code(text) => self.block.text.push_str(&text),
            Event::SoftBreak | Event::HardBreak => self.block.text.push(' '),
            Event::Html(line) => self.read_html(&line),

            Event::Start(Tag::Strong | Tag::TableCell) => self.starts.push(self.block.text.len()),
            Event::End(TagEnd::Strong) => self.end_label(),
            Event::End(TagEnd::TableCell) => {
                self.end_label();
                self.block.text.push(' ');
            }
            Event::End(TagEnd::TableHead) => {
                let head = std::mem::take(&mut self.block).text;
                self.table_head = head.chars().take(MAX_TITLE).collect();
            }
            Event::End(TagEnd::Table) => self.table_head.clear(),

            Event::Start(Tag::List(_)) => {
                self.end_block();
                self.list_depth += 1;
            }
            Event::End(TagEnd::List(_)) => self.list_depth -= 1,

            Event::End(TagEnd::Heading(level)) => self.start_section(level as usize),
            Event::Start(Tag::Heading { .. } | Tag::Table(_) | Tag::HtmlBlock)
            | Event::End(TagEnd::Paragraph | TagEnd::Item | TagEnd::TableRow) => self.end_block(),
            _ => {}
        }
    }

    /// Reads a line of HTML. The title of a folded section counts as a heading.
    fn read_html(&mut self, line: &str) {
        let parts = line.split('<').filter_map(|part| part.rsplit('>').next());
        self.block.text.extend(parts);

        if let Some(level) = (1..BOLD_LEVEL).find(|level| line.contains(&format!("</h{level}>"))) {
            self.start_section(level);
        } else if line.contains("</summary>") {
            self.start_section(BOLD_LEVEL);
        } else {
            self.end_block();
        }
    }

    fn end_label(&mut self) {
        // Nested emphasis would repeat the same text once for each level.
        if let Some(start) = self.starts.pop()
            && self.starts.is_empty()
        {
            self.block.labels.push(self.block.text[start..].into());
        }
    }

    fn start_section(&mut self, level: usize) {
        self.sections.push(Section {
            level,
            title: std::mem::take(&mut self.block).text.trim().into(),
            blocks: Vec::new(),
        });
    }

    fn end_block(&mut self) {
        let mut block = std::mem::take(&mut self.block);
        block.text = block.text.trim().into();
        block.table_head.clone_from(&self.table_head);
        block.is_paragraph = self.list_depth == 0 && !block.is_row();

        if block.is_row() {
            // The later columns of a table of values have defaults, such as the tag of an image.
            let has_steps = self.table_head.to_lowercase().starts_with("from");
            let version = block.labels.drain(..).nth(usize::from(has_steps));
            block.labels.extend(version);
        } else if !block.is_paragraph {
            block.labels.push(first_clause(&block.text).into());
        }

        if block.is_heading() {
            self.block = block;
            self.start_section(BOLD_LEVEL);
        } else if let Some(section) = self.sections.last_mut() {
            section.blocks.push(block);
        }
    }
}

/// Returns the start of an item such as `2.0.0: rename a to b`, up to the end of its versions.
fn first_clause(text: &str) -> &str {
    let ends = [": ", ", ", ". ", " - ", " – ", " — "].into_iter();
    let end = ends.filter_map(|end| text.find(end)).min();
    &text[..end.unwrap_or(text.len())]
}
