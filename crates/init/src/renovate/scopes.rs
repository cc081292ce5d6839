//! Finds the options that may apply to an update of a manifest.
//!
//! The conditions of rules are not evaluated, so any two rules may apply to the same update.

use std::collections::BTreeSet;

use serde_json::Value;

use super::resolve::{Assignment, Section, strings};

/// Common managers whose files no cluster reads. Any other manager may edit a manifest.
const OTHER_MANAGERS: [&str; 16] = [
    "ansible-galaxy",
    "asdf",
    "cargo",
    "devcontainer",
    "docker-compose",
    "dockerfile",
    "github-actions",
    "gitlabci",
    "gomod",
    "mise",
    "nix",
    "npm",
    "pip_requirements",
    "pre-commit",
    "renovate-config",
    "renovate-config-presets",
];

/// The types of update that have an object of their own, besides `major`.
const SMALL_UPDATES: [&str; 5] = ["minor", "patch", "pin", "digest", "pinDigest"];

/// The options for some updates.
struct Scope {
    section: Section,
    /// The key of its object; empty for the top level and for a rule.
    key: String,
    includes_major: bool,
}

/// The scopes of a configuration. Later ones take precedence, and the first is the top level.
pub(super) struct Scopes(Vec<Scope>);

impl Scope {
    fn value(&self, option: &str) -> &Value {
        self.section
            .options
            .get(option)
            .map_or(&Value::Null, |it| &it.value)
    }

    fn merges(&self) -> Option<bool> {
        self.value("automerge").as_bool()
    }

    fn conditions(&self) -> impl Iterator<Item = &str> {
        // A preset in a rule usually selects packages.
        let options = self.section.options.keys().map(String::as_str);
        options
            .filter(|it| it.starts_with("match") || it.starts_with("exclude") || *it == "extends")
    }

    fn may_edit_manifests(&self) -> bool {
        let is_other = |name: &str| OTHER_MANAGERS.contains(&name) || name == "lockFileMaintenance";
        let has_only_others = |option| {
            let mut names = strings(self.value(option)).peekable();
            names.peek().is_some() && names.all(is_other)
        };

        !is_other(&self.key)
            && !has_only_others("matchManagers")
            && !has_only_others("matchUpdateTypes")
    }

    /// Whether it keeps all major versions from merging.
    fn stops_major(&self) -> bool {
        self.includes_major
            && (self.merges() == Some(false) || self.value("enabled") == false)
            && matches!(self.key.as_str(), "" | "major")
            && self.conditions().all(|it| it == "matchUpdateTypes")
    }
}

impl Scopes {
    pub fn new(mut top: Section) -> Self {
        let rules = std::mem::take(&mut top.rules);
        let mut scopes = Scopes(Vec::new());
        scopes.add(top, String::new(), true);

        let mut overrides = Vec::new();
        for rule in rules {
            let at = scopes.0.len();
            scopes.add(rule, String::new(), true);
            if scopes
                .0
                .get(at)
                .is_some_and(|it| it.conditions().next().is_none())
            {
                overrides.push(at);
            }
        }

        // A rule without conditions replaces the option for all updates.
        let mut replaced = BTreeSet::new();
        for (at, scope) in scopes.0.iter_mut().enumerate().rev() {
            scope
                .section
                .options
                .retain(|option, _| !replaced.contains(option));
            if overrides.binary_search(&at).is_ok() {
                replaced.extend(scope.section.options.keys().cloned());
            }
        }

        scopes
    }

    fn add(&mut self, mut section: Section, key: String, parent_includes_major: bool) {
        let children = std::mem::take(&mut section.children);
        let rules = std::mem::take(&mut section.rules);

        let types = section.options.get("matchUpdateTypes");
        let includes_major = parent_includes_major
            && !SMALL_UPDATES.contains(&key.as_str())
            && types.is_none_or(|types| strings(&types.value).any(|it| it == "major"));

        let scope = Scope {
            section,
            key,
            includes_major,
        };
        if !scope.may_edit_manifests() {
            return;
        }
        self.0.push(scope);

        for (key, child) in children {
            self.add(child, key, includes_major);
        }
        for rule in rules {
            self.add(rule, "packageRules".into(), includes_major);
        }
    }

    /// Whether Renovate may merge an update.
    pub fn merges(&self) -> bool {
        self.merging().next().is_some()
    }

    fn merging(&self) -> impl Iterator<Item = &Scope> {
        self.0.iter().filter(|scope| scope.merges() == Some(true))
    }

    /// Returns all values of an option.
    pub fn all(&self, option: &str) -> Vec<&Assignment> {
        self.0
            .iter()
            .filter_map(|scope| scope.section.options.get(option))
            .collect()
    }

    /// Returns the values that an option may have for an update that Renovate merges.
    pub fn when_merging(&self, option: &str) -> Vec<&Assignment> {
        let Some((top, others)) = self.0.split_first() else {
            return Vec::new();
        };

        // Without a scope that merges, the caller assumes one in a preset that was not read.
        let is_inherited = top.merges() == Some(true)
            || !self.merges()
            || self.merging().any(|scope| scope.value(option).is_null());
        let others = others.iter().filter(|scope| scope.merges() != Some(false));

        let scopes = is_inherited.then_some(top).into_iter().chain(others);
        scopes
            .filter_map(|scope| scope.section.options.get(option))
            .collect()
    }

    /// Returns each `automerge: true` that may apply to a major version.
    pub fn merging_major(&self) -> Vec<&Assignment> {
        let start = self
            .0
            .iter()
            .rposition(Scope::stops_major)
            .map_or(0, |at| at + 1);
        self.0[start..]
            .iter()
            .filter(|scope| scope.includes_major && scope.merges() == Some(true))
            .filter_map(|scope| scope.section.options.get("automerge"))
            .collect()
    }
}
