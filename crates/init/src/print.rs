//! Formats a draft as YAML.

use std::fmt::Write;

use ecow::EcoString;

use crate::document::Document;
use crate::draft::{Draft, Need, Source, Substitution};

/// An unused variable. A source that lists no variables is assumed to define all, which would
/// hide the ones that are needed.
const PROBE: &str = "fluxlint_probe";

/// The first line of a new configuration.
pub(crate) const HEAD: &str =
    "# Settings of fluxlint. `fluxlint config schema` describes every key.\n";

const ENTRYPOINTS: &str =
    "# Only these clusters are checked. Without this key, all are discovered.\n";

const EXTERNALS: &str = "# Assumed to be created outside Git. Remove what belongs in Git, so that it is reported again.\n";

const BASELINE: &str = "# Accepted findings. `fluxlint check --no-baseline` shows them.\n";

/// The rules for a repository in which a bot merges updates.
pub(crate) const UPDATE_RULES: &str = "\
# What `review --automerge` lets Renovate merge. The last matching rule decides; `names: [GLOB]` limits one.
updates:
  rules:
    - hold: [minor-zero, minor-skip] # minor updates below 1.0, and those that skip a minor version
      allow: [build] # a later timestamp or build number
";

/// Formats the final configuration.
pub(crate) fn text(settings: &Document, draft: &Draft) -> String {
    extend(settings, draft, None)
}

/// Formats a configuration under which the variables that are still missing are reported.
pub(crate) fn probe(settings: &Document, draft: &Draft) -> String {
    extend(settings, draft, Some(PROBE))
}

/// Formats the `baseline` key.
pub(crate) fn baseline(path: &str) -> String {
    format!("{BASELINE}baseline: {}\n", scalar(path))
}

/// Formats the `entrypoints` key.
pub(crate) fn entrypoints(paths: &[EcoString]) -> String {
    let mut out = format!("{ENTRYPOINTS}entrypoints:\n");
    for path in paths {
        let path = if path.is_empty() { "." } else { path };
        let _ = writeln!(out, "  - {}", scalar(path));
    }
    out
}

fn extend(settings: &Document, draft: &Draft, probe: Option<&str>) -> String {
    let mut document = settings.clone();
    if draft.needs().next().is_some() {
        let section = externals(draft, probe);
        if document.has_entries("externals") {
            document.extend_lists("externals", &section);
        } else {
            document.remove("externals");
            document.append_once(&section);
        }
    }
    for note in &draft.notes {
        document.append_once(&format!("# {}\n", clean(note)));
    }
    document.finish()
}

fn externals(draft: &Draft, probe: Option<&str>) -> String {
    let mut out = format!("{EXTERNALS}{}externals:\n", marker(draft.len() > 0));
    for (key, entries) in [
        ("namespaces", &draft.namespaces),
        ("crdGroups", &draft.crd_groups),
    ] {
        let entries = entries.iter().map(|(name, need)| (scalar(name), need));
        section(&mut out, key, entries);
    }

    let secrets = draft.secrets.iter().map(|((namespace, name), need)| {
        let (namespace, name) = (scalar(namespace), scalar(name));
        (format!("{{namespace: {namespace}, name: {name}}}"), need)
    });
    section(&mut out, "secrets", secrets);

    let objects = draft.objects.iter();
    let objects =
        objects.map(|(object, need)| (format!("{{{}}}", fields(object).join(", ")), need));
    section(&mut out, "objects", objects);

    let substitutions = draft.substitutions.iter().map(|(source, entry)| {
        let lines = [fields(source), variables(entry, probe)].concat();
        (lines.join("\n"), &entry.need)
    });
    section(&mut out, "substitutions", substitutions);
    out
}

/// Formats the fields that identify an object.
fn fields((kind, namespace, name): &Source) -> Vec<String> {
    let mut fields = vec![format!("kind: {}", scalar(kind))];
    if !namespace.is_empty() {
        fields.push(format!("namespace: {}", scalar(namespace)));
    }
    fields.push(format!("name: {}", scalar(name)));
    fields
}

/// Formats the lines of the `variables` key.
fn variables(substitution: &Substitution, probe: Option<&str>) -> Vec<String> {
    let names = substitution.variables.iter().map(EcoString::as_str);
    let names: Vec<String> = names.chain(probe).map(scalar).collect();
    if names.is_empty() {
        return Vec::new();
    }
    if let Some(rule) = substitution.objection {
        let names = names.join(", ");
        return vec![format!(
            "# variables: [{names}] # would add a finding ({rule})"
        )];
    }
    let mut lines = vec!["variables:".to_owned()];
    lines.extend(names.iter().map(|name| format!("  {name}:")));
    lines
}

/// Writes a list of entries. Doubtful ones are commented out, as is a key without any other.
fn section<'a>(out: &mut String, key: &str, entries: impl Iterator<Item = (String, &'a Need)>) {
    let entries: Vec<_> = entries.collect();
    if !entries.is_empty() {
        let is_active = entries.iter().any(|(_, need)| need.is_active());
        let _ = writeln!(out, "  {}{key}:", marker(is_active));
    }
    for (entry, need) in entries {
        let (marker, mut lines) = (marker(need.is_active()), entry.lines());
        let first = lines.next().unwrap_or_default();
        let _ = writeln!(out, "    {marker}- {first} # {}", clean(&reason(need)));
        for line in lines {
            let _ = writeln!(out, "    {marker}  {line}");
        }
    }
}

fn marker(is_active: bool) -> &'static str {
    if is_active { "" } else { "# " }
}

/// States why an entry is declared, or why it is not.
fn reason(need: &Need) -> String {
    if let Some(rule) = need.objection {
        return format!("would add a finding ({rule})");
    }
    if let Some(reason) = need.evidence.as_ref().or(need.doubt.as_ref()) {
        return reason.to_string();
    }
    match (&need.place, need.components.first()) {
        (Some(at), _) => format!("used in {}:{}", at.file, at.line),
        (None, Some(component)) => format!("used by {component}"),
        (None, None) => "not in Git".into(),
    }
}

/// Formats a name as a YAML string, quoted if necessary.
fn scalar(text: &str) -> String {
    let is_plain = text.starts_with(|c: char| c.is_ascii_alphabetic())
        && text
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.' | '/'))
        && !NON_STRINGS.contains(&text.to_ascii_lowercase().as_str());
    if is_plain || text == "." {
        return text.to_owned();
    }

    let mut quoted = String::from('"');
    for c in text.chars() {
        match c {
            '"' | '\\' => quoted.extend(['\\', c]),
            c if c.is_control() || matches!(c, '\u{2028}' | '\u{2029}' | '\u{feff}') => {
                let _ = write!(quoted, "\\u{:04x}", u32::from(c));
            }
            c => quoted.push(c),
        }
    }
    quoted.push('"');
    quoted
}

/// Plain scalars that YAML does not read as strings.
const NON_STRINGS: [&str; 9] = ["y", "n", "yes", "no", "on", "off", "true", "false", "null"];

/// Replaces the characters that could end a comment.
fn clean(text: &str) -> String {
    text.replace(
        |c: char| c.is_control() || matches!(c, '\u{2028}' | '\u{2029}'),
        "?",
    )
}
