//! Formats a draft as YAML.

use std::fmt::Write;

use ecow::EcoString;

use crate::draft::{Draft, Need, Source, Substitution};

/// A verb in singular and plural, and its object.
type Verb = (&'static str, &'static str, &'static str);

/// An unused variable. A source that lists no variables is assumed to define all, which would
/// hide the ones that are needed.
const PROBE: &str = "fluxlint_probe";

const HEAD: &str = "\
# Configuration of fluxlint.
# Every key is optional; an unknown one is an error. `fluxlint config schema`
# prints a JSON Schema for editors.

";

const ENTRYPOINTS: &str = "\
# The root directory of each cluster, as passed to `flux bootstrap --path`.
";

const GUESSED: &str = "\
# No manifest confirms these. Uncomment them if they are right, so that the
# warnings that depend on them become errors.
";

const EXTERNALS: &str = "\
# Resources that are created outside Git. fluxlint assumes that they exist.
# Keep those that a person, a script or a cloud provider creates. Remove those
# that should be in Git, so that they are reported again.
";

const NO_EXTERNALS: &str = "\
# No external resources were detected. Declare those that are created outside Git
# here: namespaces, crdGroups, secrets, objects, substitutions, runtimeCRDs.
# externals: {}
";

const OTHER_ASSUMPTIONS: &str = "
# Assumptions that are not declared, because the provider is in Git or `externals`
# cannot express them. To check those on unrendered components, fetch their sources:
# run without --offline, or use `fluxlint vendor`.
";

const VALUES: &str = "  \
# Add a value (`NAME: value`) to also check the fields that use the variable.
";

/// Formats the final configuration.
pub(crate) fn text(draft: &Draft) -> String {
    let mut out = String::from(HEAD);
    if !draft.keeps_entrypoints {
        entrypoints(&mut out, draft);
    }
    out.push_str(&draft.settings);
    externals(&mut out, draft, None);
    if !draft.other_assumptions.is_empty() {
        out.push_str(OTHER_ASSUMPTIONS);
    }
    for assumption in &draft.other_assumptions {
        let _ = writeln!(out, "# - {}", clean(assumption));
    }
    out
}

/// Returns the top-level sections of a configuration that are not proposed again.
pub(crate) fn settings(text: &str, with_entrypoints: bool) -> String {
    let documents = yaml::parse(
        text,
        yaml::SourceMap::new().add("", text),
        &yaml::Limits::default(),
    )
    .unwrap_or_default();
    let entries = documents.first().map_or(&[][..], yaml::Node::entries);
    let is_comment = |line: &str| line.is_empty() || line.starts_with('#') || line == "---";
    let is_flow = text
        .lines()
        .find(|line| !is_comment(line))
        .is_some_and(|line| line.starts_with('{'));
    let end = text.rfind('}').filter(|_| is_flow).unwrap_or(text.len());
    let ends = entries
        .iter()
        .skip(1)
        .map(|entry| entry.key.span.start as usize)
        .chain([end]);
    let mut out = String::new();
    for (entry, end) in entries.iter().zip(ends) {
        let key = entry.key.as_str();
        if key == Some("externals") || (key == Some("entrypoints") && !with_entrypoints) {
            continue;
        }
        let mut lines: Vec<_> = text
            .get(entry.key.span.start as usize..end)
            .unwrap_or_default()
            .trim_end()
            .lines()
            .collect();
        // Trailing comments describe the next section.
        while lines.pop_if(|line| is_comment(line)).is_some() {}
        let _ = writeln!(out, "{}\n", lines.join("\n").trim_end_matches(','));
    }
    out
}

fn entrypoints(out: &mut String, draft: &Draft) {
    out.push_str(ENTRYPOINTS);
    if draft.has_guess {
        out.push_str(GUESSED);
    }
    let marker = marker(!draft.has_guess);
    let _ = writeln!(out, "{marker}entrypoints:");
    for entrypoint in &draft.entrypoints {
        let path = if entrypoint.is_empty() {
            "."
        } else {
            entrypoint
        };
        let _ = writeln!(out, "{marker}  - {}", scalar(path));
    }
    out.push('\n');
}

/// Formats a configuration under which the variables that are still missing are reported.
pub(crate) fn probe(draft: &Draft) -> String {
    let mut out = draft.settings.clone();
    externals(&mut out, draft, Some(PROBE));
    out
}

fn externals(out: &mut String, draft: &Draft, probe: Option<&str>) {
    if draft.needs().next().is_none() {
        return out.push_str(NO_EXTERNALS);
    }
    let _ = writeln!(out, "{EXTERNALS}{}externals:", marker(draft.len() > 0));
    for (key, verb, entries) in [
        (
            "namespaces",
            ("uses", "use", "this namespace"),
            &draft.namespaces,
        ),
        (
            "crdGroups",
            ("applies", "apply", "resources of this group"),
            &draft.crd_groups,
        ),
    ] {
        section(
            out,
            key,
            verb,
            entries
                .iter()
                .map(|(name, need)| (format!("- {}", scalar(name)), need)),
        );
    }
    let secrets = draft.secrets.iter().map(|((namespace, name), need)| {
        (
            format!(
                "- namespace: {}\n  name: {}",
                scalar(namespace),
                scalar(name)
            ),
            need,
        )
    });
    section(out, "secrets", ("reads", "read", "it"), secrets);
    let objects = draft
        .objects
        .iter()
        .map(|(object, need)| (object_entry(object), need));
    section(out, "objects", ("refers", "refer", "to it"), objects);
    let substitutions =
        draft
            .substitutions
            .iter()
            .map(|((kind, namespace, name), substitution)| {
                let mut entry = format!(
                    "- kind: {}\n  namespace: {}\n  name: {}\n",
                    scalar(kind),
                    scalar(namespace),
                    scalar(name)
                );
                variables(&mut entry, kind, substitution, probe);
                (entry, &substitution.need)
            });
    section(
        out,
        "substitutions",
        ("reads", "read", "variables from it"),
        substitutions,
    );
}

fn object_entry((kind, namespace, name): &Source) -> String {
    let mut entry = format!("- kind: {}\n", scalar(kind));
    if !namespace.is_empty() {
        let _ = writeln!(entry, "  namespace: {}", scalar(namespace));
    }
    let _ = writeln!(entry, "  name: {}", scalar(name));
    entry
}

/// Writes a list of entries. Doubtful ones are commented out, as is a key without any other.
fn section<'a>(
    out: &mut String,
    key: &str,
    verb: Verb,
    entries: impl Iterator<Item = (String, &'a Need)>,
) {
    let entries: Vec<_> = entries.collect();
    if !entries.is_empty() {
        let _ = writeln!(
            out,
            "  {}{key}:",
            marker(entries.iter().any(|(_, need)| need.is_active()))
        );
    }
    for (entry, need) in entries {
        comment(out, verb, need);
        if let Some(evidence) = &need.evidence {
            let _ = writeln!(out, "    # Evidence: {}", clean(evidence));
        } else if let Some(doubt) = &need.doubt {
            let _ = writeln!(out, "    # Probably a mistake: {}", clean(doubt));
        }
        for line in entry.lines() {
            let _ = writeln!(out, "    {}{line}", marker(need.is_active()));
        }
    }
}

fn marker(is_active: bool) -> &'static str {
    if is_active { "" } else { "# " }
}

fn variables(out: &mut String, kind: &str, substitution: &Substitution, probe: Option<&str>) {
    let names = substitution.variables.iter().map(EcoString::as_str);
    let names: Vec<&str> = names.chain(probe).collect();
    if names.is_empty() {
        return;
    }
    if kind == "ConfigMap" {
        out.push_str(VALUES);
    }
    out.push_str("  variables:\n");
    for name in names {
        let _ = writeln!(out, "    {}:", scalar(name));
    }
}

/// Writes a comment that names the consumers of an entry.
fn comment(out: &mut String, (one, several, object): Verb, need: &Need) {
    let first = need.components.first().map(|first| clean(first));
    let mut consumers = first.unwrap_or_default();
    if let Some(at) = &need.place {
        let _ = write!(consumers, " ({}:{})", clean(&at.file), at.line);
    }
    match need.components.len().saturating_sub(1) {
        0 => {}
        1 => consumers.push_str(" and 1 other"),
        more => {
            let _ = write!(consumers, " and {more} others");
        }
    }
    let verb = if need.components.len() == 1 {
        one
    } else {
        several
    };
    let _ = writeln!(out, "    # {consumers} {verb} {object}");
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
