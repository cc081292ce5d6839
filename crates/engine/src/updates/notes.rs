//! Reads upgrade notes from Markdown, and from the annotation `artifacthub.io/changes`.

use catalog::internal::version_numbers;
use ecow::EcoString;
use transition::internal::ChartNote;

use super::markdown::{Section, sections};

/// The number of notes of one file or annotation.
const MAX_NOTES: usize = 50;

/// The number of characters of a heading or excerpt.
const MAX_LENGTH: usize = 120;

/// The version before an update and the version after it, as their numbers.
#[derive(Clone, Copy)]
pub struct VersionRange<'a> {
    /// The old version.
    pub from: &'a [u64],
    /// The new version.
    pub to: &'a [u64],
}

impl VersionRange<'_> {
    /// Shortens both versions, so that a heading with `2.x` is compared with major versions only.
    fn truncated(self, length: usize) -> Self {
        VersionRange {
            from: &self.from[..length.min(self.from.len())],
            to: &self.to[..length.min(self.to.len())],
        }
    }

    /// Whether the update starts at or before a version, and ends after it.
    fn leaves(self, version: &[u64]) -> bool {
        let VersionRange { from, to } = self.truncated(version.len());
        from <= version && version < to
    }

    /// Whether the update starts before a version, and ends at or after it.
    fn reaches(self, version: &[u64]) -> bool {
        let VersionRange { from, to } = self.truncated(version.len());
        from < version && version <= to
    }
}

/// Returns the sections of a Markdown file that concern an update.
pub fn upgrade_notes(file: &str, text: &str, range: VersionRange<'_>) -> Vec<ChartNote> {
    let sections = sections(text);
    let mut found = Vec::new();
    let mut ancestors: Vec<&Section> = Vec::new();

    let mut rest = sections.as_slice();
    while let [section, following @ ..] = rest
        && found.len() < MAX_NOTES
    {
        ancestors.retain(|outer| outer.level < section.level);
        ancestors.push(section);
        let is_guide =
            is_about_upgrades(file) || ancestors.iter().any(|it| is_about_upgrades(&it.title));

        if !is_crossed(&section.title, range) {
            // Below the heading of another version, the numbers are those of dependencies.
            if ancestors.iter().all(|it| versions_in(&it.title).is_empty()) {
                found.extend(labelled_notes(file, section, is_guide, range));
            }
            rest = following;
            continue;
        }

        // The subsections belong to this note, and get none of their own.
        let subsections = following
            .iter()
            .take_while(|inner| inner.level > section.level);
        let (own, after) = rest.split_at(1 + subsections.count());
        rest = after;

        if let Some(line) = excerpt(file, own, is_guide) {
            let heading = plain(&format!("{file}: {}", section.title));
            found.push(ChartNote::Upgrade(heading, plain(line)));
        }
    }

    found.truncate(MAX_NOTES);
    found
}

/// Returns the items, rows and paragraphs of a section that name a crossed version themselves.
fn labelled_notes(
    file: &str,
    section: &Section,
    is_guide: bool,
    range: VersionRange<'_>,
) -> Vec<ChartNote> {
    let mut found = Vec::new();
    for block in &section.blocks {
        let Some(label) = block.labels.iter().find(|label| is_crossed(label, range)) else {
            continue;
        };

        let needs_attention = is_guide
            || is_breaking(&block.text)
            || is_about_upgrades(&block.table_head)
            || !block.is_row() && is_about_upgrades(label);
        if needs_attention {
            let heading = plain(&format!("{file}: {label}"));
            found.push(ChartNote::Upgrade(heading, plain(&block.text)));
        }
    }
    found
}

/// Returns the line to quote from a section and its subsections, if they need attention.
fn excerpt<'a>(file: &str, sections: &'a [Section], is_guide: bool) -> Option<&'a str> {
    // In a guide to upgrades, even a heading without text counts.
    if is_guide {
        let first = sections
            .iter()
            .find_map(|section| section.sentences().next());
        return Some(first.map_or("", |block| &block.text));
    }

    // A changelog lists all versions, and a README explains those that need attention.
    let is_explanation = file == "README.md" && sections.len() == 1;
    for section in sections {
        if section.blocks.is_empty() && is_breaking(&section.title) {
            return Some(&section.title);
        }
        for block in section.sentences() {
            let is_prose = is_explanation && block.is_paragraph;
            if is_prose || is_about_upgrades(&section.title) || is_breaking(&block.text) {
                return Some(&block.text);
            }
        }
    }

    None
}

fn contains_any(text: &str, words: &[&str]) -> bool {
    words.iter().any(|word| text.contains(word))
}

fn is_about_upgrades(title: &str) -> bool {
    contains_any(&title.to_lowercase(), &["upgrad", "breaking", "migrat"])
}

fn is_breaking(line: &str) -> bool {
    // Conventional Commits mark a breaking change as in `feat!: drop x`.
    if line.contains("!: ") {
        return true;
    }

    let line = line.to_lowercase();
    line.contains("breaking")
        && !contains_any(&line, &["non-breaking", "no breaking", "circuit breaking"])
}

/// Whether a heading such as `To 2.0.0`, `From 1.x to 2.x` or `Upgrading from 1.4` applies to an update.
fn is_crossed(title: &str, range: VersionRange<'_>) -> bool {
    let title = plain(title).to_lowercase();
    let versions = versions_in(&title);

    // Of a step, only the target counts. It comes first in `To v2 from v1`.
    if contains_any(&title, &[" to ", "->", "=>", "→"]) {
        let positions = title.find(" to ").zip(title.find("from "));
        let is_reversed = positions.is_some_and(|(to, from)| to < from);
        let target = if is_reversed {
            versions.first()
        } else {
            versions.last()
        };
        return target.is_some_and(|target| range.reaches(target));
    }

    // `From < 2.0` is about reaching 2.0, like a heading without `from`.
    if !title.contains("from ") || title.contains('<') {
        return versions.iter().any(|version| range.reaches(version));
    }

    // `From >= 3.0.0` stands for that major version.
    if title.contains('>') {
        return versions.iter().any(|version| range.leaves(&version[..1]));
    }

    versions.iter().any(|version| range.leaves(version))
}

fn versions_in(title: &str) -> Vec<Vec<u64>> {
    let words = title.split(|c: char| !c.is_ascii_alphanumeric() && c != '.');
    words
        .filter(|word| is_version(word))
        .filter_map(version_numbers)
        .collect()
}

/// Whether a word is like `v2` or `1.4`, and unlike the `2.` of a numbered heading.
fn is_version(word: &str) -> bool {
    let is_number = word
        .trim_start_matches('v')
        .starts_with(|c: char| c.is_ascii_digit());
    is_number && (word.starts_with('v') || word.trim_end_matches('.').contains('.'))
}

/// Returns the entries of `artifacthub.io/changes`.
pub(super) fn changes(annotation: &str) -> Vec<ChartNote> {
    // An unquoted colon in a description makes it other YAML, or none.
    let mut notes = parse_changes(annotation).unwrap_or_else(|| scan_changes(annotation));
    notes.retain(|note| *note != ChartNote::Change(EcoString::new()));

    // The limit must not cut off the notes that need attention.
    notes.sort_by_key(|note| matches!(note, ChartNote::Change(_)));
    notes.truncate(MAX_NOTES);
    notes
}

/// Reads a list of strings, or of mappings with `kind` and `description`.
fn parse_changes(annotation: &str) -> Option<Vec<ChartNote>> {
    let list = yaml::manifest_to_json(annotation, yaml::FileId::NONE, false).ok()?;
    if !list.is_seq() {
        return None;
    }

    let mut notes = Vec::new();
    for entry in list.items() {
        let text = entry.as_str().or(entry.str_at(&["description"]))?;
        notes.push(change_note(entry.str_at(&["kind"]), text));
    }
    Some(notes)
}

/// Reads the same list line by line.
fn scan_changes(annotation: &str) -> Vec<ChartNote> {
    let mut notes = Vec::new();
    let mut kind = None;

    for line in annotation.lines() {
        match line.trim_start_matches(['-', ' ']).split_once(": ") {
            Some(("kind", own)) => kind = Some(own.trim()),
            Some(("description", text)) => notes.push(change_note(kind, text)),
            _ if line.starts_with('-') => notes.push(change_note(None, line)),
            _ => {}
        }
    }

    notes
}

fn change_note(kind: Option<&str>, text: &str) -> ChartNote {
    match kind {
        Some(kind @ ("removed" | "deprecated")) => ChartNote::Upgrade(kind.into(), plain(text)),
        _ if is_breaking(text) => ChartNote::Upgrade("breaking".into(), plain(text)),
        _ => ChartNote::Change(plain(text)),
    }
}

/// Returns the start of a text in one line, without emphasis and the targets of links.
fn plain(text: &str) -> EcoString {
    let text = without_link_targets(text.trim_start_matches(['-', '*', '>', ' ']));
    let line = Vec::from_iter(text.split_whitespace()).join(" ");

    let mut characters = line
        .chars()
        .filter(|c| !c.is_control() && !"`*[]".contains(*c));
    let mut short: EcoString = characters.by_ref().take(MAX_LENGTH).collect();
    if characters.next().is_some() {
        short.push('…');
    }
    short
}

fn without_link_targets(text: &str) -> String {
    let mut parts = text.split("](");
    let mut result = String::from(parts.next().unwrap_or_default());

    for part in parts {
        if let Some((_target, rest)) = part.split_once(')') {
            result.push_str(rest);
        }
    }

    result
}

#[cfg(test)]
mod tests {
    use super::*;

    const UPDATE: VersionRange<'_> = VersionRange {
        from: &[1, 4, 2],
        to: &[3, 0, 1],
    };

    #[test]
    fn headings_apply_to_the_versions_that_are_crossed() {
        for title in [
            "To 2.0.0",
            "From 2.x to 3.x",
            "Upgrading from 1.4",
            "[3.0.1] - 2026-01-02",
            "Migrating to v2 from v1",
        ] {
            assert!(is_crossed(title, UPDATE), "{title}");
        }

        for title in [
            "To 1.4.0",
            "From 3.x to 4.x",
            "Upgrading from 3.0",
            "2. Install",
            "1.4.2",
        ] {
            assert!(!is_crossed(title, UPDATE), "{title}");
        }
    }

    #[test]
    fn a_colon_hides_no_breaking_change() {
        for text in [
            "- BREAKING: drop x",
            "- kind: removed\n  description: feat: drop x",
        ] {
            assert!(
                matches!(changes(text)[..], [ChartNote::Upgrade(..)]),
                "{text}"
            );
        }
    }

    #[test]
    fn a_changelog_counts_only_where_it_breaks_something() {
        let text = "## 3.0.1\r\n* Fix a typo\r\n```\n# 2.5.0\nbreaking code\n```\n## 3.0.0\n### Breaking\n* Drop [`old`](https://example.org) now\n";
        let expected = ChartNote::Upgrade("CHANGELOG.md: 3.0.0".into(), "Drop old now".into());
        assert_eq!(upgrade_notes("CHANGELOG.md", text, UPDATE), [expected]);
    }
}
