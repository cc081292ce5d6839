//! Formats a draft as YAML.

use std::fmt::Write;

use ecow::EcoString;

use crate::draft::{Draft, Need, Substitution};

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
entrypoints:
";

const EXTERNALS: &str = "\
# Resources that are created outside Git. fluxlint assumes that they exist.
# Keep those that a person, a script or a cloud provider creates. Remove those
# that should be in Git, so that they are reported again.
externals:
";

const NO_EXTERNALS: &str = "\
# No external resources were detected. Declare those that are created outside Git
# here: namespaces, crdGroups, secrets, substitutions, runtimeCRDs.
# externals: {}
";

const VALUES: &str = "      \
# Add a value (`NAME: value`) to also check the fields that use the variable.
";

/// Formats the final configuration.
pub(crate) fn text(draft: &Draft) -> String {
    let mut out = String::from(HEAD);
    out.push_str(ENTRYPOINTS);
    for entrypoint in &draft.entrypoints {
        let path = if entrypoint.is_empty() {
            "."
        } else {
            entrypoint
        };
        let _ = writeln!(out, "  - {}", scalar(path));
    }
    out.push('\n');
    externals(&mut out, draft, None);
    out
}

/// Formats a configuration under which the variables that are still missing are reported.
pub(crate) fn probe(draft: &Draft) -> String {
    let mut out = String::new();
    externals(&mut out, draft, Some(PROBE));
    out
}

fn externals(out: &mut String, draft: &Draft, probe: Option<&str>) {
    if draft.len() == 0 {
        return out.push_str(NO_EXTERNALS);
    }
    out.push_str(EXTERNALS);
    names(
        out,
        "namespaces",
        ("uses", "use", "this namespace"),
        draft.namespaces.iter(),
    );
    names(
        out,
        "crdGroups",
        ("applies", "apply", "resources of this group"),
        draft.crd_groups.iter(),
    );
    if !draft.secrets.is_empty() {
        out.push_str("  secrets:\n");
    }
    for ((namespace, name), need) in &draft.secrets {
        comment(out, ("reads", "read", "it"), need);
        let _ = writeln!(out, "    - namespace: {}", scalar(namespace));
        let _ = writeln!(out, "      name: {}", scalar(name));
    }
    if !draft.substitutions.is_empty() {
        out.push_str("  substitutions:\n");
    }
    for ((kind, namespace, name), substitution) in &draft.substitutions {
        comment(
            out,
            ("reads", "read", "variables from it"),
            &substitution.need,
        );
        let _ = writeln!(out, "    - kind: {}", scalar(kind));
        let _ = writeln!(out, "      namespace: {}", scalar(namespace));
        let _ = writeln!(out, "      name: {}", scalar(name));
        variables(out, kind, substitution, probe);
    }
}

fn names<'a>(
    out: &mut String,
    key: &str,
    verb: Verb,
    entries: impl ExactSizeIterator<Item = (&'a EcoString, &'a Need)>,
) {
    if entries.len() > 0 {
        let _ = writeln!(out, "  {key}:");
    }
    for (name, need) in entries {
        comment(out, verb, need);
        let _ = writeln!(out, "    - {}", scalar(name));
    }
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
    out.push_str("      variables:\n");
    for name in names {
        let _ = writeln!(out, "        {}:", scalar(name));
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
