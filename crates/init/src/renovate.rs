//! Reads from Renovate's configuration whether and how it merges updates.

mod bypasses;
mod preset;
mod resolve;
mod scopes;
mod syntax;

use std::collections::BTreeMap;

use ecow::EcoString;
use serde_json::{Value, json};
use vfs::Tree;

use crate::integration::BotBranches;
pub use bypasses::Bypass;
use resolve::Resolver;
use scopes::Scopes;

const DEFAULT_PREFIX: &str = "renovate/";
const EXTENSIONS: [&str; 3] = [".json", ".jsonc", ".json5"];
const PACKAGE_FILE: &str = "package.json";

/// The size of one file.
const MAX_BYTES: usize = 256 << 10;

/// The Git repository that Renovate updates.
pub struct Repository {
    /// The files below its root.
    pub files: Tree,
    /// The URLs of its remotes on Git hosts.
    pub remotes: Vec<EcoString>,
    /// The name of its default branch.
    pub default_branch: String,
    /// Whether it is known to be on GitLab, where Renovate ignores `.github`.
    pub is_on_gitlab: bool,
}

/// The way in which Renovate merges updates of manifests.
#[derive(Clone, Debug)]
pub struct Automerge {
    /// The file with its configuration.
    pub file: String,
    /// Whether automerge is switched on in what was read. Otherwise `unread` may switch it on.
    pub is_certain: bool,
    /// Its branches.
    pub branches: BotBranches,
    /// The options that go around the review.
    pub bypasses: Vec<Bypass>,
    /// The file or the presets that could not be read, each with the reason.
    pub unread: BTreeMap<String, String>,
}

impl Automerge {
    /// Reads the configuration. Returns `None` if there is none, or if it merges no manifests.
    pub fn read(repository: &Repository) -> Option<Self> {
        let (file, content) = repository.configuration()?;

        let defaults = json!({"branchPrefix": DEFAULT_PREFIX, "branchPrefixOld": DEFAULT_PREFIX, "platformAutomerge": true});
        let mut resolver = Resolver::new(repository);
        let mut top = resolver.resolve(&defaults, &file, "Renovate's defaults");
        match content {
            Ok(content) => top.merge(resolver.resolve(&content, &file, &file)),
            Err(reason) => {
                resolver.unread.insert(file.clone(), reason);
            }
        }

        let scopes = Scopes::new(top);
        let unread = resolver.unread;
        if !scopes.merges() && unread.is_empty() {
            return None;
        }

        Some(Automerge {
            file,
            is_certain: scopes.merges(),
            branches: BotBranches {
                prefixes: prefixes(&scopes),
                reviews_pushes: !unread.is_empty() || waits_for_pushes(&scopes),
            },
            bypasses: bypasses::find(&scopes, &repository.default_branch),
            unread,
        })
    }
}

fn prefixes(scopes: &Scopes) -> Vec<String> {
    // Renovate goes on using the existing branches that have the old prefix.
    let all = [scopes.all("branchPrefix"), scopes.all("branchPrefixOld")].concat();
    let mut prefixes = Vec::from_iter(all.iter().filter_map(|it| plain_prefix(&it.value)));
    if prefixes.is_empty() {
        prefixes.push(DEFAULT_PREFIX.into());
    }

    prefixes.sort();
    prefixes.dedup_by(|longer, shorter| longer.starts_with(shorter.as_str()));
    prefixes
}

/// Returns the part of a prefix before any template, if it is safe in YAML, patterns and scripts.
fn plain_prefix(value: &Value) -> Option<String> {
    let prefix = value.as_str()?.split("{{").next()?;
    let is_plain = prefix
        .chars()
        .all(|c| c.is_ascii_alphanumeric() || "-_./".contains(c));
    (is_plain && !prefix.is_empty()).then(|| prefix.into())
}

/// Whether Renovate acts on the checks of a branch that has no pull request.
fn waits_for_pushes(scopes: &Scopes) -> bool {
    let types = scopes.when_merging("automergeType");
    let creation = scopes.all("prCreation");

    types
        .iter()
        .any(|it| bypasses::is_branch_automerge(&it.value))
        || creation
            .iter()
            .any(|it| it.value == "not-pending" || it.value == "status-success")
}

impl Repository {
    /// Returns the first configuration file, and its content or the reason why it is unreadable.
    fn configuration(&self) -> Option<(String, Result<Value, String>)> {
        for name in self.file_names().into_iter().filter(|it| self.has(it)) {
            let content = self.text(&name).and_then(|text| syntax::parse(&text));
            if name == PACKAGE_FILE {
                match content.unwrap_or_default().get("renovate") {
                    Some(section) => return Some((name, Ok(section.clone()))),
                    None => continue,
                }
            }

            if content.as_ref().is_ok_and(|it| !it.is_object()) {
                return Some((name, Err("it is not a JSON object".into())));
            }
            return Some((name, content));
        }

        None
    }

    /// Returns the possible files in Renovate's order. It reads only the directory of its own Git
    /// host, so those of less likely hosts come last.
    fn file_names(&self) -> Vec<String> {
        let forms = |stem: &str| EXTENSIONS.map(|extension| format!("{stem}{extension}"));
        let (host, other) = if self.is_on_gitlab {
            (".gitlab", ".github")
        } else {
            (".github", ".gitlab")
        };

        let mut names = Vec::from(forms("renovate"));
        names.extend(forms(&format!("{host}/renovate")));
        names.push(".renovaterc".into());
        names.extend(forms(".renovaterc"));
        names.push(PACKAGE_FILE.into());
        for directory in [".gitea", ".forgejo", other] {
            names.extend(forms(&format!("{directory}/renovate")));
        }

        names
    }

    fn has(&self, path: &str) -> bool {
        self.files.probe(path).is_some()
    }

    fn text(&self, path: &str) -> Result<String, String> {
        let bytes = self.files.read(path).map_err(|error| error.to_string())?;
        if bytes.len() > MAX_BYTES {
            return Err(format!("it is larger than {} KiB", MAX_BYTES >> 10));
        }

        let text = config::decode_text(&bytes).map_err(|error| error.to_string())?;
        // Renovate takes an empty file for an empty configuration.
        Ok(if text.trim().is_empty() {
            "{}".into()
        } else {
            text.into_owned()
        })
    }

    /// Whether a remote has the path `owner/name`.
    fn is_named(&self, name: &str) -> bool {
        self.remotes.iter().any(|url| {
            let url = url
                .trim_end_matches('/')
                .trim_end_matches(".git")
                .to_lowercase();
            url.strip_suffix(&name.to_lowercase())
                .is_some_and(|host| host.ends_with(['/', ':']))
        })
    }
}
