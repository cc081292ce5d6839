//! Adds fluxlint to the files of CI services and of pre-commit.
//!
//! The workflows are those of `docs/ci`, which `templates` links to so that they are packaged.

mod address;
mod fleet;
mod github;
mod gitlab;
mod hooks;

pub use address::Address;
use engine::Snapshot;
pub use fleet::Fleet;
use yaml::Node;

/// A program that runs fluxlint.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Integration {
    /// GitHub Actions.
    Github,
    /// GitLab CI.
    Gitlab,
    /// The Git hooks of pre-commit.
    Hooks,
}

/// The facts that the files depend on.
#[derive(Clone, Debug, Default)]
pub struct Setting {
    /// The Flux repository, relative to the root of its Git repository.
    pub directory: String,
    /// The default branch.
    pub branch: String,
    /// The repository and revision of fluxlint itself, if they are known.
    pub address: Option<Address>,
    /// The branches that a bot merges by itself.
    pub bot: Option<BotBranches>,
    /// Whether the job needs the `kyverno` program.
    pub needs_kyverno: bool,
    /// The repository that deploys this one, if it has no cluster itself.
    pub fleet: Option<Fleet>,
}

/// The branches that get `review --automerge`.
#[derive(Clone, Debug)]
pub struct BotBranches {
    /// The starts of their names, which consist of letters, digits and `-_./`.
    pub prefixes: Vec<String>,
    /// Whether the job must run for them without a merge request.
    pub reviews_pushes: bool,
}

impl Setting {
    /// Returns the prefixes of the branches whose pushes start a review.
    fn pushed_prefixes(&self) -> &[String] {
        match &self.bot {
            Some(bot) if bot.reviews_pushes => &bot.prefixes,
            _ => &[],
        }
    }

    /// Describes what a new job does besides reviewing and checking.
    fn extras(&self) -> String {
        let mut text = String::new();
        if let Some(fleet) = &self.fleet {
            text += &format!("; checks out the fleet {}", fleet.repository);
        }
        if let Some(bot) = &self.bot {
            let pushes = if bot.reviews_pushes {
                ", also on pushes"
            } else {
                ""
            };
            text += &format!(
                "; runs `review --automerge` for `{}*`{pushes}",
                bot.prefixes.join("*`, `")
            );
        }
        if self.needs_kyverno {
            text += "; installs `kyverno`";
        }
        text
    }
}

impl BotBranches {
    /// Whether a job's setting, which separates prefixes by whitespace, covers all branches.
    fn is_covered_by(&self, setting: &str) -> bool {
        let listed = || {
            setting
                .split_whitespace()
                .map(|it| it.trim_end_matches('*'))
        };
        self.prefixes
            .iter()
            .all(|prefix| listed().any(|it| prefix.starts_with(it)))
    }
}

/// Whether a cluster enforces a policy that the `kyverno` program can evaluate.
pub fn needs_kyverno(snapshot: &Snapshot) -> bool {
    let components = snapshot.entrypoints().iter().flat_map(|it| &it.components);
    components
        .flat_map(model::Component::objects)
        .filter_map(|object| admission::kyverno::Policy::new(&object.node))
        .any(|policy| policy.supported_rules().any(|rule| !rule.mutates))
}

/// The effect on the file of an [`Integration`].
#[derive(Debug, Default)]
pub struct Addition {
    /// The new content, unless the file needs no change.
    pub text: Option<String>,
    /// What the file does, or why it is unchanged.
    pub summary: String,
    /// The actions that remain for the user.
    pub steps: Vec<String>,
}

impl Integration {
    /// Returns the names that its file can have in a Git repository, with the preferred one first.
    pub fn paths(self) -> &'static [&'static str] {
        match self {
            Integration::Github => &github::PATHS,
            Integration::Gitlab => &[gitlab::PATH],
            Integration::Hooks => &[hooks::PATH],
        }
    }

    /// Adds fluxlint to the text of the file, which is empty for a new one.
    ///
    /// # Errors
    ///
    /// Returns the reason if that is impossible without changing what the file has.
    pub fn add(self, old: &str, setting: &Setting) -> Result<Addition, String> {
        // CI services expand `$` even in quotes, and the values end up in YAML and in scripts.
        let is_special = |c: char| c.is_control() || c == '$';
        if setting.directory.contains(is_special) || setting.branch.contains(is_special) {
            return Err("the directory or the default branch has a special character".into());
        }
        if setting.fleet.as_ref().is_some_and(|it| !it.is_plain()) {
            return Err("the fleet's path or --fleet-source has a character other than letters, digits and `-_./:=`".into());
        }

        let mut addition = match self {
            Integration::Github => github::add(old, setting),
            Integration::Gitlab => gitlab::add(old, setting)?,
            Integration::Hooks => hooks::add(old, setting)?,
        };

        // Another Flux repository in the same Git repository may have come first.
        let directory = &setting.directory;
        if addition.text.is_none() && !old.contains(directory.as_str()) {
            let path = self.paths()[0];
            let step = format!("make {path} run fluxlint in `{directory}`, as --stdout shows");
            addition.steps.push(step);
        }

        Ok(addition)
    }
}

impl Addition {
    fn unchanged(reason: &str) -> Self {
        Addition {
            summary: reason.into(),
            ..Addition::default()
        }
    }
}

/// Returns a template without the comment that says how to copy it.
fn without_instructions(template: &str) -> String {
    let lines = template.lines().skip_while(|line| line.starts_with('#'));
    lines.flat_map(|line| [line, "\n"]).collect()
}

/// Prints a string as a YAML scalar that is also valid in a flow collection.
fn scalar(text: &str) -> String {
    let is_safe = |c: char| c.is_ascii_alphanumeric() || "-_./=".contains(c);
    let is_string = parse(text).is_ok_and(|it| it.first().and_then(Node::as_str) == Some(text));
    if text.chars().all(is_safe) && is_string && !yaml::needs_quotes_in_1_1(text) {
        text.into()
    } else {
        format!("'{}'", text.replace('\'', "''"))
    }
}

/// Whether a string in a node contains `text`.
fn mentions(node: &Node, text: &str) -> bool {
    node.as_str().is_some_and(|it| it.contains(text))
        || node.items().iter().any(|it| mentions(it, text))
        || node.entries().iter().any(|it| mentions(&it.value, text))
}

/// Returns the first value of a key at any depth.
fn find<'a>(node: &'a Node, key: &str) -> Option<&'a Node> {
    let values = node.entries().iter().map(|it| &it.value);
    node.get(key)
        .or_else(|| values.chain(node.items()).find_map(|it| find(it, key)))
}

/// Whether a key at any depth is `true`, as a boolean or a string.
fn is_enabled(node: &Node, key: &str) -> bool {
    find(node, key).is_some_and(|it| it.as_bool() == Some(true) || it.as_str() == Some("true"))
}

/// Parses the documents of a file.
fn parse(text: &str) -> Result<Vec<Node>, String> {
    let file = yaml::SourceMap::new().add("", text);
    // The parser's message can quote the file, which may contain a token.
    yaml::parse(text, file, &yaml::Limits::MANIFEST).map_err(|_| "it is not valid YAML".into())
}

/// Adds lines to the end of a text, with the line endings of that text.
fn append(old: &str, lines: &str) -> String {
    let mut added = String::new();
    if !old.is_empty() && !old.ends_with('\n') {
        added.push('\n');
    }
    added.push_str(lines);
    if old.contains("\r\n") {
        added = added.replace('\n', "\r\n");
    }
    format!("{old}{added}")
}
