//! The lines that a change removes from files and adds to them.

use std::collections::{BTreeMap, HashSet};

use engine::Project;
use engine::internal::{Generated, generated_from};
use lint::SecretMask;

use super::text::{digest, redact, words};
use crate::evaluate::Evaluation;
use crate::outline::Outline;

/// The start of a value that SOPS has encrypted.
const CIPHERTEXT: &str = "ENC[";

/// The edits to all changed files.
#[derive(Default)]
pub(super) struct EditedFiles {
    /// The digest of the edits to each file.
    digests: BTreeMap<String, String>,
    /// The words that the edited lines show in public.
    pub literals: HashSet<String>,
    /// The encrypted values on those lines, by file. Git shows them to everyone who can read the
    /// review, and they cannot confirm a guess.
    ciphertexts: BTreeMap<String, Vec<String>>,
}

impl EditedFiles {
    pub fn new(evaluation: &Evaluation) -> Self {
        let account = &evaluation.account;
        let mut read: HashSet<&str> = HashSet::new();
        for cluster in account.clusters.values() {
            read.extend(cluster.compared.iter().map(|path| path.as_str()));
            read.extend(
                cluster
                    .gaps
                    .iter()
                    .flat_map(|gap| &gap.files)
                    .map(String::as_str),
            );
        }

        // The report of an earlier run may be lying in the working tree, with words of its own.
        let untracked = engine::internal::untracked(&evaluation.revisions.head);
        let mut files = EditedFiles::default();
        for path in &account.changed {
            if read.contains(path.as_str()) || untracked.binary_search(path).is_err() {
                files.add(evaluation, path);
            }
        }
        files
    }

    /// Returns the digest of the encrypted values that the change edits in some files.
    pub fn ciphertexts_of(&self, paths: &[impl AsRef<str>]) -> String {
        let values = paths
            .iter()
            .filter_map(|it| self.ciphertexts.get(it.as_ref()));
        digest(values.flatten().map(String::as_str))
    }

    /// Returns the digest of the edits to some files.
    pub fn digest_of(&self, paths: &[impl AsRef<str>]) -> String {
        let digests = paths.iter().filter_map(|it| self.digests.get(it.as_ref()));
        digest(digests.map(String::as_str))
    }

    fn add(&mut self, evaluation: &Evaluation, path: &str) {
        let (base, head) = (&evaluation.revisions.base, &evaluation.revisions.head);
        let generated = generated_from(base.tree(), path).max(generated_from(head.tree(), path));
        let (old, new) = (content(base, path), content(head, path));
        let hunks = diff::internal::changed_lines(&old, &new);

        let mut parts = vec![path.to_owned()];
        for (side, (sign, content)) in [('-', &old), ('+', &new)].into_iter().enumerate() {
            let raw: Vec<&str> = content.lines().collect();
            let public = public_lines(path, content, generated);
            let outline = Outline::new(&public);

            for index in hunks.iter().flat_map(|hunk| hunk[side].clone()) {
                self.add_ciphertexts(path, raw.get(index).copied().unwrap_or_default());

                // The same edit in another object or container is another edit.
                if let Some(line) = public.get(index) {
                    parts.push(format!("{sign}{} {line}", outline.position(index)));
                }
            }
        }

        let edits = redact(evaluation, &parts.join("\n"));
        self.literals.extend(words(&edits).map(String::from));
        self.digests.insert(path.into(), digest([edits.as_str()]));
    }

    fn add_ciphertexts(&mut self, path: &str, line: &str) {
        for rest in line.split(CIPHERTEXT).skip(1) {
            if let Some((value, _)) = rest.split_once(']') {
                let own = self.ciphertexts.entry(path.into()).or_default();
                own.push(value.into());
            }
        }
    }
}

/// Returns the text of a file. An archive, such as a packed chart, becomes one line with its digest.
fn content(project: &Project, path: &str) -> String {
    let bytes = project.tree().read(path).unwrap_or_default();
    match config::decode_text(&bytes) {
        Ok(text) => text.into_owned(),
        Err(_) => digest([bytes.escape_ascii().to_string().as_str()]),
    }
}

/// Returns the lines of a file without their secret parts.
fn public_lines(path: &str, content: &str, generated: Generated) -> Vec<String> {
    match generated {
        // Nothing in such a file tells which part of it is secret.
        Generated::Secret => Vec::new(),
        // The mask would hide every value of a file that is not a manifest.
        Generated::ConfigMap => content.lines().map(String::from).collect(),
        Generated::Nothing => {
            let mask = SecretMask::new(path, content);
            let lines = content.lines().enumerate();
            lines
                .map(|(index, line)| mask.apply(index, line).0)
                .collect()
        }
    }
}
