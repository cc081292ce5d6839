//! Applies Flux's ignore rules to a checkout to produce a source's artifact.

mod pattern;

use vfs::{Error, Filtered, Kind, Tree};

use pattern::Pattern;

/// The name of an ignore file. Its rules apply to its directory, recursively.
const IGNORE_FILE: &str = ".sourceignore";

/// Always excluded, unless a rule re-includes them.
const VERSION_CONTROL: &[&str] = &[".git/", ".gitignore", ".gitmodules", ".gitattributes"];

/// Excluded only if there are no user-defined rules.
const DEFAULTS: &[&str] = &[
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
    let mut patterns = match tree.probe(IGNORE_FILE) {
        Some(Kind::File) => read(&String::from_utf8_lossy(&tree.read(IGNORE_FILE)?), ""),
        _ => Vec::new(),
    };
    patterns.extend(spec_ignore.into_iter().flat_map(|text| read(text, "")));
    let rules = Rules { patterns };
    let filtered = Filtered::new(tree.clone(), |path, kind| {
        kind == Kind::File && path != IGNORE_FILE && !rules.exclude(path, false)
    })?;
    Ok(Tree::new(filtered))
}

struct Rules {
    patterns: Vec<Pattern>,
}

impl Rules {
    fn load(tree: &Tree, spec_ignore: Option<&str>) -> Result<Self, Error> {
        let built_in = |list: &[&str]| -> Vec<Pattern> {
            list.iter().map(|text| Pattern::new(text, "")).collect()
        };
        let mut patterns = built_in(VERSION_CONTROL);
        let mut user_rules = Vec::new();
        load(tree, "", &mut user_rules)?;
        user_rules.extend(spec_ignore.into_iter().flat_map(|text| read(text, "")));
        if user_rules.is_empty() {
            user_rules = built_in(DEFAULTS);
        }
        patterns.append(&mut user_rules);
        Ok(Rules { patterns })
    }

    fn exclude(&self, path: &str, directory: bool) -> bool {
        self.patterns
            .iter()
            .rev()
            .find(|pattern| pattern.matches(path, directory))
            .is_some_and(|pattern| !pattern.includes())
    }
}

/// Adds the rules of a directory's ignore file, then those of its subdirectories.
fn load(tree: &Tree, dir: &str, rules: &mut Vec<Pattern>) -> Result<(), Error> {
    let mut add = |dir: &str| {
        let file = vfs::join(dir, IGNORE_FILE)?;
        if tree.probe(&file) == Some(Kind::File) {
            let bytes = tree.read(&file)?;
            rules.extend(read(&String::from_utf8_lossy(&bytes), dir));
        }
        Ok(())
    };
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
fn read(text: &str, domain: &str) -> Vec<Pattern> {
    text.lines()
        .take_while(|line| line.len() < MAX_LINE)
        .filter(|line| !line.starts_with('#') && !line.trim().is_empty())
        .map(|line| Pattern::new(line, domain))
        .collect()
}

#[cfg(test)]
mod tests;
