//! Merges a configuration with its presets, and records where each option is set.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::preset::{File, Preset};
use super::{Repository, syntax};

/// The number of presets that are read from files, including repeated ones.
const MAX_PRESETS: usize = 256;

/// The length of a chain of presets.
const MAX_CHAIN: usize = 10;

/// The length of a reference with its arguments, and of an origin.
const MAX_NAME: usize = 256;

/// The size of all presets, with their arguments filled in.
const MAX_TOTAL_BYTES: usize = 4 << 20;

/// The value of an option.
#[derive(Clone)]
pub(super) struct Assignment {
    pub value: Value,
    /// The file and the rule or preset, for messages.
    pub origin: String,
}

/// The options of a whole configuration, or of a part of it.
#[derive(Default)]
pub(super) struct Section {
    pub options: BTreeMap<String, Assignment>,
    /// The objects in it, such as those for a manager or a type of update.
    pub children: BTreeMap<String, Section>,
    /// `packageRules`, in order.
    pub rules: Vec<Section>,
}

impl Section {
    /// Applies a later configuration: its options replace earlier ones, and its rules are appended.
    pub fn merge(&mut self, later: Section) {
        self.options.extend(later.options);
        self.rules.extend(later.rules);
        for (key, child) in later.children {
            self.children.entry(key).or_default().merge(child);
        }
    }
}

/// Reads the presets of one repository.
pub(super) struct Resolver<'a> {
    repository: &'a Repository,
    /// The presets that are being resolved.
    chain: Vec<String>,
    /// The entries of `ignorePresets` that apply.
    ignored: BTreeSet<String>,
    presets_read: usize,
    bytes_read: usize,
    /// The presets that could not be read, each with the reason.
    pub unread: BTreeMap<String, String>,
}

impl<'a> Resolver<'a> {
    pub fn new(repository: &'a Repository) -> Self {
        Resolver {
            repository,
            chain: Vec::new(),
            ignored: BTreeSet::new(),
            presets_read: 0,
            bytes_read: 0,
            unread: BTreeMap::new(),
        }
    }

    /// Resolves an object in `file`, which messages call `origin`.
    pub fn resolve(&mut self, object: &Value, file: &str, origin: &str) -> Section {
        // Only the outermost list counts.
        let is_outermost = self.ignored.is_empty();
        if is_outermost {
            self.ignored
                .extend(strings(&object["ignorePresets"]).map(Into::into));
        }

        let mut section = Section::default();
        for reference in strings(&object["extends"]) {
            match self.preset(reference, file, origin) {
                Ok(preset) => section.merge(preset),
                Err(reason) => {
                    self.unread.insert(without_secrets(reference), reason);
                }
            }
        }
        section.merge(self.own_options(object, file, origin));

        if is_outermost {
            self.ignored.clear();
        }
        section
    }

    fn own_options(&mut self, object: &Value, file: &str, origin: &str) -> Section {
        let mut section = Section::default();

        for (key, value) in object.as_object().into_iter().flatten() {
            // The current name of an option takes precedence.
            if let Some(current) = migrate(key, value) {
                let mut migrated =
                    self.own_options(&current, file, &inside(origin, &format!("as `{key}`")));
                migrated.merge(section);
                section = migrated;
            } else if key == "packageRules" {
                for (index, rule) in items(value).iter().enumerate() {
                    let origin = inside(origin, &format!("`packageRules[{index}]`"));
                    section.rules.push(self.resolve(rule, file, &origin));
                }
            } else if !value.is_object() {
                let assignment = Assignment {
                    value: value.clone(),
                    origin: origin.into(),
                };
                section.options.insert(key.clone(), assignment);
            } else {
                let child = self.resolve(value, file, &inside(origin, &format!("`{key}`")));
                section
                    .children
                    .entry(key.clone())
                    .or_default()
                    .merge(child);
            }
        }

        section
    }

    fn preset(&mut self, reference: &str, parent: &str, origin: &str) -> Result<Section, String> {
        // Renovate skips a preset that extends itself.
        if self.ignored.contains(reference) || self.chain.iter().any(|it| it == reference) {
            return Ok(Section::default());
        }

        let (name, arguments) = reference.split_once('(').unwrap_or((reference, ""));
        let file = match Preset::parse(name, parent) {
            Preset::BuiltIn(options) => {
                return Ok(self.resolve(
                    &options,
                    parent,
                    &inside(origin, &format!("preset `{name}`")),
                ));
            }
            Preset::Elsewhere => return Err("it is outside this repository".into()),
            Preset::File(file) => file,
        };
        if reference.contains("{{") || reference.len() > MAX_NAME {
            return Err("its name is a template, or too long".into());
        }

        let path = self.locate(&file)?;
        let document = self.read(&path, arguments.trim_end_matches(')'))?;
        let preset = file.keys.iter().fold(&document, |value, key| &value[*key]);
        if !preset.is_object() {
            return Err(format!("{path} does not define it"));
        }

        self.chain.push(reference.into());
        let section = self.resolve(preset, &path, &path);
        self.chain.pop();

        Ok(section)
    }

    /// Returns the path of a preset, if the working tree has the version that Renovate reads.
    fn locate(&self, file: &File<'_>) -> Result<String, String> {
        let repository = self.repository;
        let path = vfs::normalize(&file.path).map_err(|_| "it is outside this repository")?;

        let is_own = match file.repository {
            None => true,
            Some(_) if repository.remotes.is_empty() => repository.has(&path),
            Some(name) => repository.is_named(name),
        };
        if !is_own {
            return Err("it is outside this repository".into());
        }
        if file
            .revision
            .is_some_and(|it| it != repository.default_branch)
        {
            return Err("it is pinned to another revision".into());
        }

        if path == "default.json" && !repository.has(&path) {
            return Ok("renovate.json".into());
        }
        Ok(path.into())
    }

    fn read(&mut self, path: &str, arguments: &str) -> Result<Value, String> {
        const TOO_MANY: &str = "the configuration has too many presets";

        self.presets_read += 1;
        if self.presets_read > MAX_PRESETS
            || self.chain.len() == MAX_CHAIN
            || self.bytes_read > MAX_TOTAL_BYTES
        {
            return Err(TOO_MANY.into());
        }

        let mut text = self.repository.text(path)?;
        for (index, argument) in arguments.split_terminator(',').enumerate() {
            if text.len() > MAX_TOTAL_BYTES {
                break;
            }
            let escaped = argument.trim().escape_debug().to_string();
            text = text.replace(&format!("{{{{arg{index}}}}}"), &escaped);
        }

        self.bytes_read += text.len();
        if self.bytes_read > MAX_TOTAL_BYTES {
            return Err(TOO_MANY.into());
        }
        syntax::parse(&text)
    }
}

/// Names a part of `origin`. Each option stores its origin, so long keys must not multiply.
fn inside(origin: &str, part: &str) -> String {
    if origin.len() + part.len() > MAX_NAME {
        return origin.into();
    }
    format!("{origin}, {part}")
}

/// Returns the current form of an option that Renovate still accepts in an older one.
fn migrate(key: &str, value: &Value) -> Option<Value> {
    Some(match (key, value.as_str()) {
        ("requiredStatusChecks", _) if value.is_null() => json!({"ignoreTests": true}),
        ("automerge", Some("any")) => json!({"automerge": true}),
        ("automerge", Some("none")) => json!({"automerge": false}),
        ("automerge", Some(size @ ("minor" | "patch"))) => json!({size: {"automerge": true}}),
        ("automergeMajor", _) => json!({"major": {"automerge": value}}),
        ("automergeMinor", _) => json!({"minor": {"automerge": value}}),
        ("automergePatch", _) => json!({"patch": {"automerge": value}}),
        ("baseBranches", _) => json!({"baseBranchPatterns": value}),
        ("updateTypes", _) => json!({"matchUpdateTypes": value}),
        ("managers", _) => json!({"matchManagers": value}),
        (
            "baseBranchList" | "datasources" | "depTypeList" | "languages" | "packageName"
            | "packageNames" | "packagePattern" | "packagePatterns" | "paths" | "sourceUrlPrefixes",
            _,
        ) => {
            // For this analysis, it only matters that the rule has a condition.
            json!({"matchPackageNames": value})
        }
        (_, Some(text @ ("true" | "false"))) => {
            json!({key: text == "true"})
        }
        _ => return None,
    })
}

/// Returns the items of a list. Renovate accepts a single item in its place.
fn items(value: &Value) -> &[Value] {
    value
        .as_array()
        .map_or(std::slice::from_ref(value), Vec::as_slice)
}

/// Returns a string, or the strings in a list.
pub(super) fn strings(value: &Value) -> impl Iterator<Item = &str> {
    items(value).iter().filter_map(Value::as_str)
}

/// Removes the parts of a reference that can have a token: a login, a query and arguments.
fn without_secrets(reference: &str) -> String {
    let reference = match reference.split_once("://") {
        Some((scheme, rest)) => {
            let (authority, path) = rest.split_once('/').unwrap_or((rest, ""));
            let host = authority.rsplit('@').next().unwrap_or_default();
            format!("{scheme}://{host}/{path}")
        }
        None => reference.into(),
    };

    let name = reference.chars().take_while(|c| !matches!(c, '?' | '('));
    name.take(MAX_NAME).collect()
}
