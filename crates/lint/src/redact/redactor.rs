//! Replaces the secrets of a repository in any text.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use aho_corasick::{AhoCorasick, Match};
use config::{Config, SubstitutionKind};
use ecow::{EcoString, eco_format};
use model::{Repository, Spec};
use rayon::prelude::*;
use rustc_hash::FxHashSet;
use yaml::{SourceFile, SourceMap};

use super::mask::{REDACTED, SecretMask, is_manifest};
use super::origins::{Part, Secrets, is_token, is_word_char, words};
use super::{MIN_SECRET_LEN, redact_findings, url};
use crate::{Finding, RULES, explain};

/// The minimum length at which a truncated secret is recognised.
const FRAGMENT_LEN: usize = 6;

/// Keywords of the output formats, which a secret name must not replace.
const KEYWORDS: &str = "advice authoritative blocker body catalog class code critical details \
    digraph edge error failed failure false fill flowchart graph head heuristic html info label \
    major meta minor native node none note notice null path rect render script span style \
    subgraph summary table testcase testsuite text timing title true warning";

/// Removes the values of a repository's Secrets, and the credentials of URLs, from output.
///
/// A string is secret because of its origin: a Secret, a `secretGenerator`, a patch of a Secret
/// or a URL. It is then recognised in any text, also in parts, in another case and in base64.
/// Words and names that the manifests also use openly stay readable.
#[derive(Default)]
pub struct Redactor {
    matcher: Option<AhoCorasick>,
    /// The scope of each pattern of `matcher`.
    scopes: Vec<Scope>,
    /// All substrings of secrets that have the length [`FRAGMENT_LEN`].
    fragments: FxHashSet<[u8; FRAGMENT_LEN]>,
    /// Words that are used openly, and so are not truncated secrets.
    public_words: FxHashSet<String>,
    /// Whether the secrets exceed the matcher's capacity, so that all text is withheld.
    overflowed: bool,
}

/// The contexts in which a secret string is replaced. The more likely it is to occur by
/// coincidence, the narrower its scope.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Scope {
    Nowhere,
    /// Between these quotes in messages.
    Quoted(&'static [char]),
    /// As a whole word in messages.
    Messages,
    /// Everywhere, even inside a word.
    Token,
    /// Everywhere, by a numbered placeholder that keeps different objects distinct.
    Name {
        number: usize,
        is_token: bool,
    },
}

type Manifest = (Arc<SourceFile>, SecretMask);

impl Redactor {
    /// Collects the secrets of a rendered repository and its configuration.
    pub fn new(repository: &Repository, config: &Config) -> Self {
        let files: Vec<_> = (repository.texts.files().into_iter())
            .filter(|file| file.origin.is_none())
            .collect();
        let manifests: Vec<Manifest> = (files.par_iter())
            .filter(|file| is_manifest(&file.name, &file.text))
            .map(|file| (file.clone(), SecretMask::plaintext(&file.text)))
            .collect();
        let secrets = collect(repository, config, &manifests);
        let mut redactor = Redactor::default();
        if secrets.0.is_empty() {
            return redactor;
        }
        let Ok(matcher) = AhoCorasick::new(secrets.0.keys()) else {
            redactor.overflowed = true;
            return redactor;
        };
        let public = public_patterns(&matcher, &files, &manifests);
        let names = names(repository)
            .into_iter()
            .chain(files.iter().map(|file| file.name.as_str()));
        let in_names: BTreeSet<_> = names.flat_map(|name| patterns_in(&matcher, name)).collect();
        let secret_names: Vec<_> = in_names.iter().filter(|id| !public.contains(id)).collect();
        for (id, (text, part)) in secrets.0.iter().enumerate() {
            let is_token = is_token(text);
            let scope = match secret_names.binary_search(&&id) {
                Ok(index) if is_token || *part == Part::Value && is_name(text) => Scope::Name {
                    number: index + 1,
                    is_token,
                },
                _ if is_token && !in_names.contains(&id) => Scope::Token,
                _ if public.contains(&id) && *part != Part::Value => Scope::Nowhere,
                // Findings put public names in backticks.
                _ if public.contains(&id) => Scope::Quoted(&['"', '\'']),
                _ if *part == Part::TextWord || text.len() < MIN_SECRET_LEN => {
                    Scope::Quoted(&['"', '\'', '`'])
                }
                _ => Scope::Messages,
            };
            if !matches!(scope, Scope::Nowhere | Scope::Quoted(_)) {
                redactor.fragments.extend(fragments(text));
            } else if public.contains(&id) {
                redactor.public_words.insert(text.clone());
            }
            redactor.scopes.push(scope);
        }
        let paths = files.iter().filter(|file| !file.name.contains("://"));
        redactor.public_words.extend(
            paths
                .flat_map(|file| words(&file.name))
                .map(str::to_ascii_lowercase),
        );
        redactor.matcher = Some(matcher);
        redactor
    }

    /// Redacts free text, such as an error or a value. Call it before escaping or shortening.
    pub fn message<'a>(&self, text: &'a str) -> Cow<'a, str> {
        self.redact(text, true)
    }

    /// Redacts names and tokens in serialized output, and preserves its syntax. Free text in the
    /// document must have passed [`Redactor::message`], which also recognises weak passwords.
    pub fn document<'a>(&self, text: &'a str) -> Cow<'a, str> {
        self.redact(text, false)
    }

    /// Whether a text contains a secret. Use it for data that is useless once redacted.
    pub fn contains_secret(&self, text: &str) -> bool {
        self.message(text) != text
    }

    /// Redacts the free text of findings, without affecting their fingerprints.
    pub fn findings(&self, findings: Vec<Finding>, source_map: &SourceMap) -> Vec<Finding> {
        let mut findings = redact_findings(findings, source_map);
        for finding in &mut findings {
            let notes = finding.details.iter_mut().map(|note| &mut note.message);
            for text in notes.chain(&mut finding.help).chain([&mut finding.message]) {
                if let Cow::Owned(redacted) = self.message(text) {
                    *text = redacted.into();
                }
            }
            finding.fix.retain(|fix| !self.contains_secret(&fix.text));
        }
        findings
    }

    fn redact<'a>(&self, text: &'a str, is_message: bool) -> Cow<'a, str> {
        if self.overflowed {
            return Cow::Owned(REDACTED.into());
        }
        let mut edits: Vec<_> = (self.matcher.iter())
            .flat_map(|matcher| find_all(matcher, text))
            .filter_map(|found| Some((found.range(), self.replacement(text, found, is_message)?)))
            .collect();
        let mut ranges = self.truncated_secrets(text, is_message);
        if is_message {
            ranges.extend(url::credentials(text));
        }
        edits.extend(ranges.into_iter().map(|range| (range, REDACTED.into())));
        replace(text, edits)
    }

    fn replacement(&self, text: &str, found: Match, is_message: bool) -> Option<EcoString> {
        let (before, after) = (&text[..found.start()], &text[found.end()..]);
        let is_secret = match *self.scopes.get(found.pattern().as_usize())? {
            Scope::Nowhere => false,
            Scope::Quoted(quotes) => {
                is_message
                    && before.ends_with(quotes)
                    && after.trim_start_matches('\\').starts_with(quotes)
            }
            Scope::Messages => is_message && is_delimited(text, found),
            Scope::Token => true,
            Scope::Name { number, is_token } => {
                let is_key = !is_message && (after.starts_with("\":") || after.starts_with('='));
                return (is_token || is_delimited(text, found) && !is_key)
                    .then(|| eco_format!("redacted-{number}"));
            }
        };
        is_secret.then(|| REDACTED.into())
    }

    /// Finds the words that are a part of a secret, and either precede an ellipsis or are tokens.
    fn truncated_secrets(&self, text: &str, is_message: bool) -> Vec<Range<usize>> {
        let mut found = Vec::new();
        if self.fragments.is_empty() {
            return found;
        }
        let is_separator = |c| !is_word_char(c) && c != '-';
        let mut start = 0;
        for piece in text.split_inclusive(is_separator) {
            let word = piece.trim_end_matches(is_separator);
            let after = &text[start + word.len()..];
            if word.len() >= FRAGMENT_LEN
                && (after.starts_with('…')
                    || after.starts_with("...")
                    || is_message && is_token(word))
                && !self.public_words.contains(&word.to_ascii_lowercase())
                && fragments(word).all(|fragment| self.fragments.contains(&fragment))
            {
                found.push(start..start + word.len());
            }
            start += piece.len();
        }
        found
    }
}

fn collect(repository: &Repository, config: &Config, manifests: &[Manifest]) -> Secrets {
    let mut secrets = Secrets::default();
    for (file, mask) in manifests {
        secrets.add_file(file, mask);
    }
    for entrypoint in &repository.worlds {
        secrets.add_entrypoint(entrypoint);
    }
    (config.externals.substitutions.iter())
        .filter(|source| matches!(source.kind, SubstitutionKind::Secret))
        .flat_map(|source| &source.variables.0)
        .filter_map(|(_, value)| value.as_deref())
        .for_each(|value| secrets.add_encoded(value));
    secrets
}

/// Returns the patterns that also occur in paths, outside Secrets, or in fluxlint's own vocabulary.
fn public_patterns(
    matcher: &AhoCorasick,
    files: &[Arc<SourceFile>],
    manifests: &[Manifest],
) -> FxHashSet<usize> {
    let mut public: FxHashSet<usize> = (manifests.par_iter())
        // Other YAML files may be the input of a `secretGenerator`.
        .filter(|(file, _)| file.text.contains("apiVersion") || file.name.contains("kustomization"))
        .flat_map_iter(|(file, mask)| {
            (file.text.lines().enumerate())
                .filter(|(_, line)| !line.trim_start().starts_with('#'))
                .flat_map(|(number, line)| patterns_in(matcher, mask.visible(number, line)))
        })
        .collect();
    let unmasked = SecretMask::default();
    let paths = files.iter().map(|file| unmasked.visible(0, &file.name));
    let pages = RULES
        .iter()
        .filter_map(|rule| explain(rule.id)?.split("```").next());
    for text in paths.chain([KEYWORDS]) {
        public.extend(patterns_in(matcher, text));
    }
    public.extend(pages.flat_map(|page| patterns_in(matcher, page)));
    public
}

/// Returns the names that reports print outside messages.
fn names(repository: &Repository) -> Vec<&str> {
    let mut names = Vec::new();
    for component in repository
        .worlds
        .iter()
        .flat_map(|entrypoint| &entrypoint.components)
    {
        for object in component.objects() {
            names.extend([&object.identity.namespace, &object.identity.name]);
        }
        for dependency in component.spec.depends_on() {
            names.extend([&dependency.namespace, &dependency.name]);
        }
        let inputs = component
            .variable_sources()
            .iter()
            .chain(component.value_sources());
        for reference in inputs
            .map(|input| &input.reference)
            .chain(component.spec.source())
            .chain(component.spec.kube_config())
        {
            names.extend([&reference.namespace, &reference.name]);
        }
        match &component.spec {
            Spec::Kustomization(spec) => {
                names.extend(spec.target_namespace.iter().chain([&spec.path]))
            }
            Spec::HelmRelease(spec) => {
                names.extend(spec.target_namespace.iter().chain(&spec.chart))
            }
            Spec::ResourceSet(_) => {}
        }
    }
    names.into_iter().map(EcoString::as_str).collect()
}

/// Whether a string is distinct from the numbers and punctuation of a document.
fn is_name(text: &str) -> bool {
    text.len() >= MIN_SECRET_LEN
        && text.contains(char::is_alphabetic)
        && !text.contains(['"', '\\', '<', '>'])
}

/// Matches in any case. A case-insensitive matcher would be much slower to build.
fn find_all(matcher: &AhoCorasick, text: &str) -> Vec<Match> {
    matcher
        .find_overlapping_iter(&text.to_ascii_lowercase())
        .collect()
}

fn patterns_in<'a>(matcher: &'a AhoCorasick, text: &'a str) -> impl Iterator<Item = usize> {
    find_all(matcher, text)
        .into_iter()
        .filter(move |found| is_delimited(text, *found) || is_token(&text[found.range()]))
        .map(|found| found.pattern().as_usize())
}

/// Whether a match neither starts nor ends inside a word.
fn is_delimited(text: &str, found: Match) -> bool {
    let is_boundary = |at| {
        let (before, after) = text.split_at(at);
        !before.ends_with(is_word_char)
            || !after.starts_with(is_word_char)
            || ends_with_escape(before)
    };
    is_boundary(found.start()) && is_boundary(found.end())
}

/// Whether a text ends with an escaped line break or a terminal colour.
fn ends_with_escape(text: &str) -> bool {
    text.ends_with("\\n")
        || text.ends_with("%0A")
        || text
            .strip_suffix('m')
            .is_some_and(|rest| rest.trim_end_matches(char::is_numeric).ends_with("\x1b["))
}

fn fragments(text: &str) -> impl Iterator<Item = [u8; FRAGMENT_LEN]> {
    text.as_bytes()
        .windows(FRAGMENT_LEN)
        .map(|window| std::array::from_fn(|at| window[at].to_ascii_lowercase()))
}

/// Applies replacements. Overlapping ranges are merged into the first.
fn replace(text: &str, mut edits: Vec<(Range<usize>, EcoString)>) -> Cow<'_, str> {
    if edits.is_empty() {
        return Cow::Borrowed(text);
    }
    edits.sort_by_key(|(range, _)| (range.start, std::cmp::Reverse(range.end)));
    let (mut result, mut end) = (String::new(), 0);
    for (range, replacement) in edits {
        if let Some(kept) = text.get(end..range.start) {
            result.push_str(kept);
            result.push_str(&replacement);
        }
        end = end.max(range.end);
    }
    Cow::Owned(result + &text[end..])
}
