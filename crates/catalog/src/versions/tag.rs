//! The grammar of tags.
//!
//! The core is Renovate's `docker` versioning: an optional `v`, dotted numbers, a prerelease that
//! is attached to them, and a suffix that names a variant. A commit's hash is no version. Renovate
//! needs a custom pattern for prefixes, timestamps and numbered suffixes, which are read here too.

/// The stages before a release, in their order.
const STAGES: &[&str] = &[
    "nightly", "snapshot", "canary", "unstable", "develop", "dev", "next", "alpha", "beta", "pre",
    "preview", "rc",
];

/// The words that number further builds of one version, as in `1.2.3-r4`.
const REVISIONS: &[&str] = &[
    "build", "fix", "hotfix", "k0s", "k3s", "ls", "p", "patch", "post", "r", "rev", "rke2r",
    "security",
];

/// The prefixes after which even a small number counts builds.
const BUILD_PREFIXES: &[&str] = &["b", "build", "main", "master", "r"];

/// The prefixes whose number says nothing about the program, as in `postgres:alpine3.22`.
const UNRELATED_PREFIXES: &[&str] = &[
    "alpine",
    "debian",
    "git",
    "oraclelinux",
    "pr",
    "sha",
    "ubi",
    "ubuntu",
];

/// Some programs have passed major version 100, and some use the year.
const FIRST_BUILD_NUMBER: u64 = 1000;
const YEARS: std::ops::Range<u64> = 2000..2100;

/// A tag that has a version, a timestamp or a build number.
#[derive(Default)]
pub(super) struct Tag {
    /// The version, followed by those in the suffix, such as that of `-pg17`. It is empty for a
    /// timestamp or a build number.
    pub versions: Vec<Vec<u64>>,
    pub prerelease: Option<Prerelease>,
    /// The words that must stay, such as `alpine`.
    pub variant: Vec<String>,
    /// The numbers that count builds or time.
    pub counters: Vec<u64>,
    /// The hashes of commits, which have no order.
    pub hashes: Vec<String>,
}

/// A stage before a release. Its number is among the counters.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Prerelease {
    stage: Option<usize>,
    name: String,
}

/// A word or dotted numbers.
struct Piece<'a> {
    text: &'a str,
    /// Whether no separator precedes it.
    is_attached: bool,
    follows_dot: bool,
}

impl Piece<'_> {
    fn is_number(&self) -> bool {
        self.text.starts_with(|c: char| c.is_ascii_digit())
    }

    fn numbers(&self) -> Option<Vec<u64>> {
        self.text.split('.').map(|it| it.parse().ok()).collect()
    }
}

impl Tag {
    pub fn parse(text: &str) -> Option<Tag> {
        let text = text.to_ascii_lowercase();
        let mut tag = Tag::default();

        let mut pieces = Vec::new();
        for part in text.split(['-', '_', '+', ' ']) {
            let (start, last) = part.rsplit_once('.').unwrap_or(("", part));
            if is_hash(last) {
                tag.hashes.push(last.into());
                split_part(start, &mut pieces);
            } else {
                split_part(part, &mut pieces);
            }
        }

        let start = pieces.iter().position(Piece::is_number)?;
        let (prefix, rest) = pieces.split_at(start);
        let label = prefix.last().map_or("", |piece| piece.text);
        tag.variant.extend(prefix.iter().map(|it| it.text.into()));

        if is_counter(label, rest) {
            tag.read_counters(rest)?;
        } else {
            tag.read_versions(rest)?;
        }

        let is_unrelated = UNRELATED_PREFIXES.contains(&label) && tag.versions.len() < 2;
        (!is_unrelated).then_some(tag)
    }

    /// Reads a timestamp or a build number with its suffix.
    fn read_counters(&mut self, pieces: &[Piece<'_>]) -> Option<()> {
        let mut has_suffix = false;
        for (index, piece) in pieces.iter().enumerate() {
            // A later build must not hide another version, as in `20260101-pg17`.
            has_suffix |= !piece.is_number() && !matches!(piece.text, "t" | "z" | "r" | "ls");
            let is_version = index > 0 && piece.text.contains('.');

            if piece.is_number() && !has_suffix && !is_version {
                self.counters.extend(piece.numbers()?);
            } else {
                self.variant.push(piece.text.into());
            }
        }
        Some(())
    }

    /// Reads a version with its suffix.
    fn read_versions(&mut self, pieces: &[Piece<'_>]) -> Option<()> {
        self.versions.push(pieces.first()?.numbers()?);

        // The numbers in `pg17` and `jdk-21` are versions. Those in `ls20`, `gke.1` and `-2` count builds.
        let mut follows_variant = false;
        let mut follows_stage = false;
        for (index, piece) in pieces.iter().enumerate().skip(1) {
            if piece.is_number() {
                let numbers = piece.numbers()?;
                let is_dotted = numbers.len() > 1 && !is_build_number(numbers[0]);
                if is_dotted && !follows_stage
                    || follows_variant && !piece.follows_dot && !is_build_number(numbers[0])
                {
                    self.versions.push(numbers);
                } else {
                    self.counters.extend(numbers);
                }
                (follows_variant, follows_stage) = (false, false);
                continue;
            }

            let is_revision = REVISIONS.contains(&piece.text);
            let stage = STAGES.iter().position(|name| *name == piece.text);
            let is_attached_word =
                index == 1 && piece.is_attached && piece.text.starts_with(char::is_alphabetic);
            follows_stage =
                !is_revision && self.prerelease.is_none() && (stage.is_some() || is_attached_word);
            follows_variant = !is_revision && !follows_stage;

            if follows_stage {
                let name = piece.text.into();
                self.prerelease = Some(Prerelease { stage, name });
            } else if follows_variant {
                self.variant.push(piece.text.into());
            }
        }
        Some(())
    }
}

/// Whether a word is the hash of a commit or a digest. `git describe` puts `g` before it.
pub fn is_hash(word: &str) -> bool {
    let word = word.strip_prefix('g').unwrap_or(word);
    word.len() >= 7
        && word.bytes().all(|byte| byte.is_ascii_hexdigit())
        && !word.bytes().all(|byte| byte.is_ascii_digit())
}

fn split_part<'a>(part: &'a str, pieces: &mut Vec<Piece<'a>>) {
    let is_digit = |c: char| c.is_ascii_digit();

    let mut rest = part.trim_start_matches('.');
    let (mut is_attached, mut follows_dot) = (false, false);
    while !rest.is_empty() {
        let mut with_digits = REVISIONS.iter().filter(|word| word.contains(is_digit));
        let end = if let Some(word) = with_digits.find(|word| rest.starts_with(*word)) {
            Some(word.len())
        } else if rest.starts_with(is_digit) {
            rest.find(|c| !is_digit(c) && c != '.')
        } else {
            rest.find(|c| is_digit(c) || c == '.')
        };

        let text = rest[..end.unwrap_or(rest.len())].trim_end_matches('.');
        if text != "v" {
            pieces.push(Piece {
                text,
                is_attached,
                follows_dot,
            });
        }

        let after = &rest[text.len()..];
        follows_dot = after.starts_with('.');
        is_attached = !follows_dot;
        rest = after.trim_start_matches('.');
    }
}

fn is_build_number(number: u64) -> bool {
    number >= FIRST_BUILD_NUMBER && !YEARS.contains(&number)
}

/// Whether pieces that follow the word `label` start with a timestamp or a build number.
fn is_counter(label: &str, pieces: &[Piece<'_>]) -> bool {
    let is_two_digits = |piece: &Piece<'_>| piece.is_number() && piece.text.len() == 2;

    match (pieces[0].numbers().as_deref(), pieces) {
        (Some([year]), [_, month, day, ..]) if YEARS.contains(year) => {
            is_two_digits(month) && is_two_digits(day)
        }
        (Some(&[number]), _) => is_build_number(number) || BUILD_PREFIXES.contains(&label),
        // Flatcar's 4152.2.0 is a version, and 20260101.2 is the second build of a day.
        (Some(&[first, ..]), _) => first >= 100_000,
        _ => false,
    }
}
