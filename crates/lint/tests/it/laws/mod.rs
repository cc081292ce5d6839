//! Laws of a review, checked on every example that has a base. A new rule is covered without
//! further work.

mod history;
mod layout;

use std::collections::BTreeSet;

use config::FILE_NAME;
use engine::{RenderCache, RenderOptions};
use lint::Severity;
use report::TextOptions;
use report::internal::review::Review;
use review::Policy;
use serde_json::{Value, json};
use testkit::{Random, TempRepo};

use crate::fixture::{self, Files};
use crate::markdown::{documents, selected_rules};

/// Selects the variant in which each example is tried.
const SEED: u64 = 1;

const MAIN: &str = "clusters/main";
const OTHER: &str = "clusters/other";

/// The two revisions of an example.
#[derive(Clone)]
struct Change {
    /// The page and the title, for messages.
    name: String,
    rule: &'static str,
    base: Files,
    head: Files,
}

/// Runs a check on every example with a base, and reports all that fail it.
fn for_each_change(check: fn(Change, &mut Random) -> Result<(), String>) {
    let mut changes = Vec::new();
    for document in documents() {
        if document.rule == "FL-V007" && testkit::program("kyverno").is_none() {
            continue;
        }
        for example in document.examples {
            changes.extend(example.base.map(|base| Change {
                name: format!("{} \"{}\"", document.path.display(), example.title),
                rule: document.rule,
                base,
                head: example.files,
            }));
        }
    }
    assert!(
        changes.len() > 100 || selected_rules().is_some(),
        "only {} examples",
        changes.len()
    );

    let mut failures = Vec::new();
    for change in changes {
        // The variant of an example must not change when another is added.
        let title = change.name.rsplit('/').next().unwrap_or_default();
        let mix = |sum: u64, byte| sum.rotate_left(5) ^ u64::from(byte);
        let mut random = Random::new(title.bytes().fold(SEED, mix));

        let name = change.name.clone();
        if let Err(failure) = check(change, &mut random) {
            failures.push(format!("{name}: {failure}"));
        }
    }
    assert!(failures.is_empty(), "\n{}", failures.join("\n"));
}

/// One answer: shards, the cache, a repeated run and the format do not change the verdict.
#[test]
fn a_change_has_one_answer() {
    for_each_change(|mut change, random| {
        change.add_cluster(random);
        let mut policy = Policy::default();
        policy.automerge = random.once_in(3);

        let whole = change.review(&policy, &RenderOptions::default());
        formats_agree(&whole)?;

        // The shards fill a cache on the disk.
        let directory = TempRepo::new();
        let cached = || {
            let mut options = RenderOptions::default();
            options.cache = Some(RenderCache::persistent(directory.path(), 1 << 26));
            options.allow_secret_digests = true;
            options
        };
        let mut files = Vec::new();
        for index in 1..=2 {
            let mut options = cached();
            options.shard = format!("{index}/2").parse().ok();
            files.push((index.to_string(), change.review(&policy, &options).json()));
        }
        let merged = review::internal::merge(&files, Severity::Error, false);
        same(
            "merged",
            &whole,
            &merged.map_err(|error| error.to_string())?,
        )?;

        let options = cached();
        same("cached", &whole, &change.review(&policy, &options))?;

        // As under `--watch`, the builds are now in memory too. Whatever fails a review prints the
        // lines that pass it.
        let comment = whole.markdown();
        let words = comment.lines().flat_map(review::internal::bound_approvals);
        policy.accept = words.map(String::from).collect();
        let repeated = change.review(&policy, &options);
        if policy.accept.is_empty() {
            same("repeated", &whole, &repeated)?;
        }
        if repeated.fails {
            return Err(format!("the printed lines do not pass\n{comment}"));
        }
        Ok(())
    });
}

fn same(variant: &str, expected: &Review, actual: &Review) -> Result<(), String> {
    let (expected, actual) = (
        (expected.json(), expected.fails),
        (actual.json(), actual.fails),
    );
    if expected == actual {
        return Ok(());
    }
    Err(format!(
        "the {variant} review differs\n{}\n{}",
        expected.0, actual.0
    ))
}

fn formats_agree(review: &Review) -> Result<(), String> {
    let word = review.verdict.name();
    let key = format!("\"verdict\": \"{}\"", word.replace(' ', "-"));
    let text = review.text(TextOptions::default());
    let formats = [
        (
            "text",
            text.lines().next().is_some_and(|it| it.contains(word)),
        ),
        (
            "markdown",
            review.markdown().contains(&format!("### {word}:")),
        ),
        (
            "html",
            review.html().contains(&format!("<span>{word}</span>")),
        ),
        ("github", review.github().starts_with(word)),
        ("json", review.json().contains(&key)),
        ("sarif", review.sarif().contains(&key)),
        ("junit", review.junit().contains("<failure") == review.fails),
    ];

    match formats.iter().find(|(_, agrees)| !agrees) {
        Some((format, _)) => Err(format!("{format} has another answer than `{word}`")),
        None => Ok(()),
    }
}

/// The ways to suppress a finding.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Suppression {
    OwnLevel,
    OwnEntry,
    OwnBaseline,
    OwnComment,
    EarlierEntry,
    EarlierBaseline,
}

/// Nothing is silenced in secret: whatever suppresses a new finding, the review lists it.
#[test]
fn a_suppressed_finding_is_listed() {
    use Suppression::*;

    for_each_change(|mut change, random| {
        change.configure(&|config| config["entrypoints"] = json!([MAIN]));
        let options = cache_in_memory();
        let before = to_json(&change.review(&Policy::default(), &options));
        let findings = before["findings"].as_array().cloned().unwrap_or_default();
        let own = findings.iter().find(|it| it["rule"] == change.rule);
        let Some(finding) = own.or(findings.first()) else {
            return Ok(());
        };

        let own = random.pick(&[OwnLevel, OwnEntry, OwnBaseline, OwnComment]);
        let earlier = random.pick(&[EarlierEntry, EarlierBaseline]);
        for suppression in [own, earlier] {
            let mut change = change.clone();
            change.suppress(finding, suppression);

            let mut policy = Policy::default();
            policy.automerge = suppression == own;
            let review = change.review(&policy, &options);
            let after = to_json(&review);
            let lists = |key: &str| rules(&after[key]).contains(&finding["rule"].as_str());

            // A comment or a baseline cannot suppress every finding.
            let must_suppress = matches!(suppression, OwnLevel | OwnEntry | EarlierEntry);
            if !lists("silenced") && (must_suppress || !lists("findings")) {
                return Err(format!(
                    "{suppression:?} hides {}\n{after:#}",
                    finding["rule"]
                ));
            }
            if policy.automerge && !review.fails {
                return Err(format!("{suppression:?} passes --automerge"));
            }
        }
        Ok(())
    });
}

fn cache_in_memory() -> RenderOptions<'static> {
    let mut options = RenderOptions::default();
    options.cache = Some(RenderCache::default());
    options
}

fn to_json(review: &Review) -> Value {
    serde_json::from_str(&review.json()).expect("valid JSON")
}

fn rules(items: &Value) -> BTreeSet<Option<&str>> {
    let items = items.as_array().into_iter().flatten();
    items.map(|item| item["rule"].as_str()).collect()
}

impl Change {
    fn review(&self, policy: &Policy, options: &RenderOptions<'static>) -> Review {
        let (mut request, own) = fixture::request(&self.base, &self.head);
        request.policy = policy.clone();

        let mut options = options.clone();
        options.entrypoints = own.entrypoints;
        let reviewed = review::internal::run(&request, &options);
        reviewed
            .unwrap_or_else(|error| panic!("{}: {error}", self.name))
            .review
    }

    /// Adds a second cluster, which is a copy of the first or has nothing in common with it.
    fn add_cluster(&mut self, random: &mut Random) {
        let is_copy = random.once_in(2);
        for files in [&mut self.base, &mut self.head] {
            let unrelated = "{apiVersion: v1, kind: Namespace, metadata: {name: unrelated}}\n";
            let mut added = Files::from([(format!("{OTHER}/unrelated.yaml"), unrelated.into())]);
            for (path, text) in files.iter() {
                if is_copy && path.starts_with(MAIN) {
                    added.insert(path.replace(MAIN, OTHER), text.replace(MAIN, OTHER));
                }
            }
            files.append(&mut added);
        }
        self.configure(&|config| config["entrypoints"] = json!([MAIN, OTHER]));
    }

    fn configure(&mut self, edit: &dyn Fn(&mut Value)) {
        configure(&mut self.base, edit);
        configure(&mut self.head, edit);
    }

    fn suppress(&mut self, finding: &Value, suppression: Suppression) {
        let rule = finding["rule"].as_str().expect("a rule");
        let ignore = |config: &mut Value| {
            let mut entries = config["ignore"].as_array().cloned().unwrap_or_default();
            entries.push(json!({"rule": rule, "reason": "a test"}));
            config["ignore"] = entries.into();
        };

        match suppression {
            Suppression::OwnLevel => configure(&mut self.head, &|config| {
                config["rules"] = json!({ rule: "off" });
            }),
            Suppression::OwnEntry => configure(&mut self.head, &ignore),
            Suppression::EarlierEntry => self.configure(&ignore),
            Suppression::OwnBaseline | Suppression::EarlierBaseline => {
                let analysis = fixture::analyse(&self.head, Some(&self.base));
                let baseline = analysis.record_baseline(None).text();
                let mut sides = vec![&mut self.head];
                if suppression == Suppression::EarlierBaseline {
                    sides.push(&mut self.base);
                }
                for files in sides {
                    files.insert("known.json".into(), baseline.clone());
                    configure(files, &|config| config["baseline"] = "known.json".into());
                }
            }
            Suppression::OwnComment => self.comment_at(finding, rule),
        }
    }

    /// Adds a comment to the line of a finding, unless it would become part of a string.
    fn comment_at(&mut self, finding: &Value, rule: &str) {
        let Some((file, line)) = finding["file"].as_str().zip(finding["line"].as_u64()) else {
            return;
        };
        let Some(text) = self.head.get_mut(file) else {
            return;
        };

        let mut lines: Vec<String> = text.lines().map(String::from).collect();
        if let Some(line) = lines.get_mut(line as usize - 1) {
            // An image policy marker must be the whole comment of its line.
            let comment = format!("# fluxlint: ignore {rule} a test");
            *line = if line.contains("$imagepolicy") {
                format!("{comment}\n{line}")
            } else {
                format!("{line} {comment}")
            };
        }
        let commented = lines.join("\n") + "\n";
        if parse(&commented).is_some() && parse(&commented) == parse(text) {
            *text = commented;
        }
    }
}

fn configure(files: &mut Files, edit: &dyn Fn(&mut Value)) {
    let documents = files.get(FILE_NAME).and_then(|text| parse(text));
    let mut config = documents.and_then(|mut all| all.pop()).unwrap_or(json!({}));
    edit(&mut config);
    files.insert(FILE_NAME.into(), config.to_string());
}

fn parse(text: &str) -> Option<Vec<Value>> {
    let nodes = yaml::parse(text, yaml::FileId::NONE, &yaml::Limits::MANIFEST).ok()?;
    let documents = nodes
        .iter()
        .map(|node| serde_json::from_str(&yaml::to_json(node)).ok());
    documents.collect()
}
