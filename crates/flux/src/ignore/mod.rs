//! Applies Flux's ignore rules to a checkout to produce a source's artifact.

mod pattern;

use ecow::EcoString;
use model::Exclusion;
use vfs::{Error, Filtered, Kind, Tree};

use pattern::Pattern;

/// The name of an ignore file. Its rules apply to its directory, recursively.
const IGNORE_FILE: &str = ".sourceignore";

/// Always excluded, unless a rule re-includes them.
const VERSION_CONTROL: &[&str] = &[".git/", ".gitignore", ".gitmodules", ".gitattributes"];

/// Excluded only if there are no user-defined rules.
pub(crate) const DEFAULTS: &[&str] = &[
    "*.jpg",
    "*.jpeg",
    "*.gif",
    "*.png",
    "*.wmv",
    "*.flv",
    "*.tar.gz",
    "*.zip",
    ".github/",
    ".circleci/",
    ".travis.yml",
    ".gitlab-ci.yml",
    "appveyor.yml",
    ".drone.yml",
    "cloudbuild.yaml",
    "codeship-services.yml",
    "codeship-steps.yml",
    "**/.goreleaser.yml",
    "**/.sops.yaml",
    "**/.flux.yaml",
];

/// Returns the artifact of the checkout `tree`. `spec_ignore` is the source's `spec.ignore`.
/// Fails if a directory or ignore file cannot be read.
///
/// As in source-controller 1.9, the version control rules come first, then every
/// `.sourceignore`, then `spec.ignore`. The last matching rule wins for each file, so a file in
/// an ignored directory can be re-included. Any user-defined rule disables the other default
/// exclusions.
pub fn artifact(tree: &Tree, spec_ignore: Option<&str>) -> Result<Tree, Error> {
    let rules = Rules::load(tree, spec_ignore)?;
    let filtered = Filtered::new(tree.clone(), |path, kind| {
        !rules.exclude(path, kind == Kind::Directory)
    })?;
    Ok(Tree::new(filtered))
}

/// Returns the artifact of a bucket. Only the root `.sourceignore` and `spec.ignore` apply,
/// without default exclusions. That ignore file is itself excluded.
pub fn bucket(tree: &Tree, spec_ignore: Option<&str>) -> Result<Tree, Error> {
    let rules = Rules::load_root(tree, spec_ignore)?;
    let filtered = Filtered::new(tree.clone(), |path, kind| {
        kind == Kind::File && path != IGNORE_FILE && !rules.exclude(path, false)
    })?;
    Ok(Tree::new(filtered))
}

/// The rules of a source, each with its origin. The last match wins.
pub(crate) struct Rules {
    patterns: Vec<(Pattern, Exclusion)>,
}

impl Rules {
    /// Reads the rules of [`artifact`].
    pub(crate) fn load(tree: &Tree, spec_ignore: Option<&str>) -> Result<Self, Error> {
        let mut patterns = read(&VERSION_CONTROL.join("\n"), "", Exclusion::VersionControl);
        let mut user_rules = Vec::new();
        load(tree, "", &mut user_rules)?;
        user_rules.extend(read(
            spec_ignore.unwrap_or_default(),
            "",
            Exclusion::SpecIgnore,
        ));
        if user_rules.is_empty() {
            user_rules = read(&DEFAULTS.join("\n"), "", Exclusion::Default);
        }
        patterns.append(&mut user_rules);
        Ok(Rules { patterns })
    }

    /// Reads the rules of [`bucket`].
    pub(crate) fn load_root(tree: &Tree, spec_ignore: Option<&str>) -> Result<Self, Error> {
        let mut patterns = read_file(tree, "")?;
        patterns.extend(read(
            spec_ignore.unwrap_or_default(),
            "",
            Exclusion::SpecIgnore,
        ));
        Ok(Rules { patterns })
    }

    /// Returns the rule that excludes a path.
    pub(crate) fn exclusion(&self, path: &str, directory: bool) -> Option<&Exclusion> {
        let mut rules = self.patterns.iter();
        let (pattern, origin) = rules.rfind(|(pattern, _)| pattern.matches(path, directory))?;
        (!pattern.includes()).then_some(origin)
    }

    fn exclude(&self, path: &str, directory: bool) -> bool {
        self.exclusion(path, directory).is_some()
    }
}

/// Reads the ignore file of a directory, if it has one.
fn read_file(tree: &Tree, dir: &str) -> Result<Vec<(Pattern, Exclusion)>, Error> {
    let file = vfs::join(dir, IGNORE_FILE)?;
    if tree.probe(&file) != Some(Kind::File) {
        return Ok(Vec::new());
    }
    let origin = |pattern| Exclusion::IgnoreFile {
        pattern,
        file: file.clone(),
    };
    Ok(read(
        &String::from_utf8_lossy(&tree.read(&file)?),
        dir,
        origin,
    ))
}

/// Adds the rules of a directory's ignore file, then those of its subdirectories.
fn load(tree: &Tree, dir: &str, rules: &mut Vec<(Pattern, Exclusion)>) -> Result<(), Error> {
    let mut add = |dir: &str| read_file(tree, dir).map(|found| rules.extend(found));
    add(dir)?;
    let mut failed = None;
    tree.walk(dir, &mut |path, kind| {
        let enter = kind == Kind::Directory && !path.ends_with("/.git") && path != ".git";
        if enter && failed.is_none() {
            failed = add(path).err();
        }
        enter
    })?;
    failed.map_or(Ok(()), Err)
}

/// The line length in bytes at which upstream's scanner stops.
const MAX_LINE: usize = 64 << 10;

/// Parses ignore rules that apply under the directory `domain`.
fn read(
    text: &str,
    domain: &str,
    origin: impl Fn(EcoString) -> Exclusion,
) -> Vec<(Pattern, Exclusion)> {
    text.lines()
        .take_while(|line| line.len() < MAX_LINE)
        .filter(|line| !line.starts_with('#') && !line.trim().is_empty())
        .map(|line| (Pattern::new(line, domain), origin(line.trim_end().into())))
        .collect()
}

#[cfg(test)]
mod tests;
