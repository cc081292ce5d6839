//! The printer of records. Each object has one line, so that a diff names what changed.

use std::collections::BTreeSet;
use std::fmt::{self, Display, Formatter};

use yaml::Node;

use super::{CRD_SEPARATOR, Object, Record, Root, VERSION};

impl Display for Record {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        writeln!(
            f,
            "# What this cluster has outside Git. Run `fluxlint externals` to update it."
        )?;
        writeln!(f, "version: {VERSION}")?;
        writeln!(f, "entrypoint: {}", scalar(&self.entrypoint))?;
        if self.with_values {
            writeln!(f, "withValues: true")?;
        }

        for (key, version) in [("kubernetes", &self.kubernetes), ("flux", &self.flux)] {
            if let Some(version) = version {
                writeln!(f, "{key}: {}", scalar(version))?;
            }
        }
        writeln!(f, "platforms: {}", list(&self.platforms))?;

        writeln!(f, "kinds:")?;
        for (kind, listing) in &self.kinds {
            writeln!(
                f,
                "  {}:\n    listed: {}",
                scalar(kind),
                list(&listing.listed)
            )?;
            if !listing.objects.is_empty() {
                writeln!(f, "    objects:")?;
            }
            for (name, object) in &listing.objects {
                writeln!(
                    f,
                    "      {}: {{{}}}",
                    scalar(name),
                    fields(object).join(", ")
                )?;
            }
        }

        writeln!(f, "roots:")?;
        for root in &self.roots {
            write_root(f, root)?;
        }

        writeln!(f, "allApis: {}\napis:", self.all_apis)?;
        for (api_version, kinds) in &self.apis {
            writeln!(f, "  {}: {}", scalar(api_version), list(kinds))?;
        }

        write!(f, "crds: {}", self.crds.len())?;
        for (kind, crd) in &self.crds {
            write!(f, "{CRD_SEPARATOR}{kind}\n{}", crd.json)?;
        }
        writeln!(f)
    }
}

fn write_root(f: &mut Formatter<'_>, root: &Root) -> fmt::Result {
    writeln!(f, "  - manifest:")?;
    for line in yaml::emit_v2(&root.manifest).lines() {
        let indent = if line.is_empty() { "" } else { "      " };
        writeln!(f, "{indent}{line}")?;
    }

    for (key, names) in [("variables", &root.variables), ("omitted", &root.omitted)] {
        if !names.is_empty() {
            writeln!(f, "    {key}: {}", list(names))?;
        }
    }
    Ok(())
}

fn fields(object: &Object) -> Vec<String> {
    let mut fields = Vec::new();
    if let Some(keys) = &object.keys {
        fields.push(format!("keys: {}", list(keys)));
    }
    if object.is_default {
        fields.push("default: true".into());
    }

    if !object.values.is_empty() {
        let values = object.values.iter();
        let values: Vec<_> = values
            .map(|(key, value)| format!("{}: {}", scalar(key), scalar(value)))
            .collect();
        fields.push(format!("values: {{{}}}", values.join(", ")));
    }

    if let Some(producer) = &object.producer {
        fields.push(format!(
            "producer: {{kind: {}, namespace: {}, name: {}, fingerprint: {}}}",
            scalar(&producer.kind),
            scalar(&producer.namespace),
            scalar(&producer.name),
            scalar(&producer.fingerprint),
        ));
    }
    fields
}

fn list(items: &BTreeSet<String>) -> String {
    let items: Vec<_> = items.iter().map(|item| scalar(item)).collect();
    format!("[{}]", items.join(", "))
}

/// Prints a string on one line, in a form that is valid inside a flow collection.
fn scalar(text: &str) -> String {
    let is_plain = text.starts_with(|c: char| c.is_ascii_alphabetic())
        && text
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || "-_./+".contains(c))
        && yaml::is_string_in_1_1(text);
    if is_plain {
        return text.into();
    }

    // JSON leaves some characters as they are that YAML forbids or reads as a line break.
    let mut quoted = String::new();
    for c in yaml::to_json(&Node::string(text)).chars() {
        if c.is_control() || matches!(c, '\u{feff}' | '\u{fffe}' | '\u{ffff}') {
            quoted.push_str(&format!("\\u{:04x}", u32::from(c)));
        } else {
            quoted.push(c);
        }
    }
    quoted
}
