//! Recognises the versions in an edited value.
//!
//! An edit is an update if the text around the versions stays. `1.2.3` and `v1.2` are versions
//! anywhere. `17`, `1.5` and a hash are versions only where a key or the preceding text says so.

use std::net::Ipv4Addr;
use std::ops::Range;

use catalog::internal::is_hash;
use ecow::{EcoString, eco_format};
use transition::internal::Sides;
use yaml::{Node, Tag};

use super::values::{Difference, pair_up};

/// The length of the longest tag with its digest. Longer values are not quoted.
const MAX_LENGTH: usize = 200;

/// The old and the new text of a version.
pub(crate) struct Replacement {
    /// The address that contains the version, or else the nearest key or variable.
    pub name: EcoString,
    pub versions: [EcoString; 2],
}

/// The parts of the edit to one value.
#[derive(Default)]
pub(crate) struct Reading {
    pub versions: Vec<Replacement>,
    /// Whether anything else differs.
    pub has_other_edits: bool,
}

/// Whether the name of a value marks it as a date or as text for people, which selects no version.
/// The address of a link does not show that: some projects serve manifests from their manual.
pub(crate) fn is_prose(difference: &Difference<'_>) -> bool {
    const ENDINGS: &[&str] = &["description", "docs", "documentation", "runbook", "summary"];

    let label = label(difference);
    let name = label.to_ascii_lowercase();
    let is_date = label.ends_with("Date") || name.rsplit(['_', '-', '/']).next() == Some("date");

    let subject = name
        .trim_end_matches("url")
        .trim_end_matches("link")
        .trim_end_matches(['_', '-']);
    is_date || ENDINGS.iter().any(|ending| subject.ends_with(ending))
}

/// Reads the edit to one value of a document.
pub(crate) fn read(difference: &Difference<'_>) -> Reading {
    let mut reading = Reading::default();
    let label = label(difference);

    if let Some(versions) = pinned_tags(difference).or_else(|| whole_versions(difference, label)) {
        let name = owner(difference).unwrap_or(label).into();
        reading.versions.push(Replacement { name, versions });
    } else if let Some(texts) = difference.values.map(scalar_text).both() {
        reading.add_text(texts, label);
    } else {
        reading.has_other_edits = true;
    }
    reading
}

/// Returns the old and the new text of each version that an edit to a text replaces, or `None` if
/// anything else differs.
pub fn replaced_versions(base: &str, head: &str) -> Option<Vec<[EcoString; 2]>> {
    let mut reading = Reading::default();
    reading.add_text(Sides { base, head }, "");

    let versions = reading.versions.into_iter().map(|it| it.versions);
    (!reading.has_other_edits).then(|| versions.collect())
}

pub(super) fn scalar_text(node: Option<&Node>) -> Option<&str> {
    let node = node.filter(|node| !node.is_null() && node.tag != Tag::Bool)?;
    Some(node.text()?.as_str())
}

/// Returns the key of a value, the name of its variable, or the field that a JSON patch sets.
fn label<'a>(difference: &Difference<'a>) -> &'a str {
    let key = difference.keys().next().unwrap_or_default();
    let parent = difference.parents.head;
    let name = parent.str_at(&["name"]).or(parent.str_at(&["path"]));

    match name {
        Some(name) if key == "value" => name.rsplit('/').next().unwrap_or(name),
        _ => key,
    }
}

/// Returns the name beside a version, such as that of a dependency in a list.
fn owner<'a>(difference: &Difference<'a>) -> Option<&'a str> {
    let mut keys = ["name", "chart", "repository"].into_iter();
    keys.find_map(|key| difference.parents.head.str_at(&[key]))
        .map(without_login)
}

/// Returns `TAG@DIGEST` for a digest or commit that has a field of its own beside the tag.
fn pinned_tags(difference: &Difference<'_>) -> Option<[EcoString; 2]> {
    const TAGS: [&str; 3] = ["tag", "newTag", "version"];
    const PINS: [&str; 3] = ["digest", "sha", "commit"];

    let key = difference.keys().next()?;
    let edited = difference.values.map(scalar_text);
    let beside = |keys: [&str; 3]| {
        difference
            .parents
            .map(|parent| keys.iter().find_map(|key| scalar_text(parent.get(key))))
    };

    // If both change, the edit to the pin reports the pair.
    let pins = beside(PINS);
    let (tags, pins) = if PINS.contains(&key) {
        (beside(TAGS), edited)
    } else if TAGS.contains(&key) && pins.base == pins.head {
        whole_versions(difference, key)?;
        (edited, pins)
    } else {
        return None;
    };
    if !is_hash(pins.head?.trim_start_matches("sha256:")) {
        return None;
    }

    let pinned = |tag: Option<&str>, pin: Option<&str>| match (tag, pin) {
        (Some(tag), Some(pin)) => eco_format!("{tag}@{pin}"),
        _ => tag.or(pin).unwrap_or_default().into(),
    };
    Some([pinned(tags.base, pins.base), pinned(tags.head, pins.head)])
}

/// Returns both values of a field that holds nothing but a version, a range or a tag.
fn whole_versions(difference: &Difference<'_>, label: &str) -> Option<[EcoString; 2]> {
    let texts = difference.values.map(scalar_text).both()?.into_array();
    let is_short = |text: &&str| text.len() <= MAX_LENGTH && !text.contains(['\n', '`', '{']);
    if !is_version_key(label) || !texts.iter().all(is_short) || texts[0] == texts[1] {
        return None;
    }

    // Logs have tags that are words, and VLANs have tags that are numbers.
    let is_of_artifact = matches!(label, "version" | "newTag" | "imageTag")
        || matches!(difference.keys().nth(1), Some("ref" | "image"));
    let is_numbered_tag = label.ends_with("Tag") && texts.into_iter().all(is_integer);
    let is_version = is_of_artifact || texts.into_iter().any(has_digit) && !is_numbered_tag;
    is_version.then(|| texts.map(EcoString::from))
}

fn is_version_key(key: &str) -> bool {
    let key = key.to_ascii_lowercase();
    let ends_with = |endings: &[&str]| endings.iter().any(|ending| key.ends_with(ending));
    ends_with(&["version", "tag", "semver", "major"])
        && !ends_with(&["apiversion", "conversion", "schemaversion"])
        && !(key.contains("vlan") && key.ends_with("tag"))
}

fn is_integer(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_digit())
}

impl Reading {
    /// Adds the edits to a text of any number of lines, which is the value of `label`.
    fn add_text(&mut self, texts: Sides<&str>, label: &str) {
        let lines = texts.map(|text| Vec::from_iter(text.split_inclusive('\n')));
        let lines = lines.as_ref().map(Vec::as_slice);
        let paired = pair_up(
            lines,
            &[&|line| without_versions(line), &|line| {
                before_versions(line).into()
            }],
        );

        // If the texts are equal, the values differ in their type.
        self.has_other_edits |= paired.is_reordered || texts.base == texts.head;
        for pair in paired.pairs {
            match pair.both() {
                Some(both) if both.base == both.head => {}
                Some(both) => self.add_line(both.map(|line| *line), label),
                None => self.has_other_edits = true,
            }
        }
    }

    /// Adds the edits to a line, up to the first word without a digit that differs.
    fn add_line(&mut self, Sides { base, head }: Sides<&str>, label: &str) {
        self.has_other_edits |= without_versions(base) != without_versions(head);

        for (from, to) in words(base).zip(words(head)) {
            let versions = [&base[from], &head[to.clone()]];
            let [old, new] = versions;
            if old == new {
                continue;
            }
            if !has_digit(old) || !has_digit(new) {
                return;
            }

            // The limit keeps the time linear for a file that is one long line.
            let start = head.ceil_char_boundary(to.start.saturating_sub(MAX_LENGTH));
            let context = Context {
                before: &head[start..to.start],
                after: &head[to.end..],
                label,
            };

            // Grafana counts each save of a dashboard as `"version": 4`.
            let is_json_number = is_integer(new) && context.before.trim_end().ends_with("\":");
            let is_version =
                context.expects_version() && !is_json_number || is_evident(old) && is_evident(new);
            if is_version && versions.iter().all(|word| word.len() <= MAX_LENGTH) {
                self.versions.push(Replacement {
                    name: context.name().into(),
                    versions: versions.map(EcoString::from),
                });
            } else {
                self.has_other_edits = true;
            }
        }
    }
}

/// The surroundings of a word.
struct Context<'a> {
    before: &'a str,
    after: &'a str,
    label: &'a str,
}

impl Context<'_> {
    /// Returns the text that is attached to the start of the word, such as the rest of a URL.
    fn prefix(&self) -> &str {
        let mut chunks = self.before.rsplit([' ', '\t', '"', '\'', '`', ',', '(']);
        chunks.next().unwrap_or_default()
    }

    /// Returns the preceding word, as in `?ref=`, `VERSION="` or `tag: `.
    fn key(&self) -> &str {
        let last = words(self.before).last();
        last.map_or(self.label, |word| &self.before[word])
    }

    fn expects_version(&self) -> bool {
        // It is a registry's port, or a part of a name.
        if self.after.starts_with([':', '/']) {
            return false;
        }

        let prefix = self.prefix();
        let has_path = prefix
            .rsplit("://")
            .next()
            .is_some_and(|it| it.contains('/'));
        let mentions_image = |text: &str| text.to_ascii_lowercase().contains("image");
        let is_image = has_path
            || !prefix.contains("://")
                && (mentions_image(self.label) || mentions_image(self.before));

        is_image && prefix.ends_with(':') || is_version_key(self.key()) || self.key() == "ref"
    }

    fn name(&self) -> &str {
        let prefix = self.prefix();
        if !prefix.contains('/') {
            return self.key();
        }

        // A query can have a token.
        let address = prefix.split('?').next().unwrap_or_default();
        let address = address.rsplit('=').next().unwrap_or_default();
        without_login(address.trim_end_matches(['/', ':', '@']))
    }
}

/// Returns an address without its scheme and its credentials.
fn without_login(address: &str) -> &str {
    let address = address.rsplit("://").next().unwrap_or_default();
    address.rsplit('@').next().unwrap_or_default()
}

/// Whether a word has a version wherever it is, unlike an address, a quantity or a ratio.
fn is_evident(word: &str) -> bool {
    let runs = word.split(|c: char| !c.is_ascii_digit() && !matches!(c, '.' | 'v'));
    let is_version = |run: &str| {
        // That `v` ends a word, as in `dev.192.0.2.1`.
        let run = run.trim_start_matches("v.").trim_matches('.');
        let numbers = run.split('.').filter(|part| has_digit(part)).count();
        let required = if run.starts_with('v') { 2 } else { 3 };
        let is_address = run.parse::<Ipv4Addr>().is_ok() || run.starts_with("192.168.");
        (required..=4).contains(&numbers) && !is_address && !is_date(run)
    };
    word.contains(DIGEST) || runs.into_iter().any(is_version)
}

/// Whether dotted numbers are a day, a month and a year. A calendar version starts with the year.
fn is_date(numbers: &str) -> bool {
    let parts = Vec::from_iter(
        numbers
            .split('.')
            .map(|part| (part.len(), part.parse::<u16>())),
    );
    matches!(
        parts[..],
        [(2, Ok(1..=31)), (2, Ok(1..=12)), (4, Ok(2000..2100))]
    )
}

const DIGEST: &str = "@sha256:";

/// Iterates over the runs of those characters that a tag may have, each with its digest.
fn words(text: &str) -> impl Iterator<Item = Range<usize>> {
    let is_part = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '+' | '-');
    let end_from = move |start: usize| {
        let length = text[start..].find(|c| !is_part(c));
        length.map_or(text.len(), |length| start + length)
    };

    let mut end = 0;
    std::iter::from_fn(move || {
        let start = end + text[end..].find(|c: char| c.is_ascii_alphanumeric())?;
        end = end_from(start);
        if text[end..].starts_with(DIGEST) {
            end = end_from(end + DIGEST.len());
        }
        Some(start..end)
    })
}

fn has_digit(text: &str) -> bool {
    text.contains(|c: char| c.is_ascii_digit())
}

fn before_versions(text: &str) -> &str {
    let first = words(text).find(|word| has_digit(&text[word.clone()]));
    first.map_or(text, |word| &text[..word.start])
}

/// Returns a text with `0` in the place of each word that has a digit.
pub(super) fn without_versions(text: &str) -> String {
    let mut result = String::with_capacity(text.len());
    let mut copied = 0;
    for word in words(text).filter(|word| has_digit(&text[word.clone()])) {
        result.push_str(&text[copied..word.start]);
        result.push('0');
        copied = word.end;
    }
    result + &text[copied..]
}
