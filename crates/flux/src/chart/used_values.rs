//! Finds the top-level values that a chart uses.
//!
//! Scans templates, files, dependencies and string values for `.Values.key`. A chart that
//! passes `.Values` on as a whole is assumed to use every key.

use std::collections::BTreeSet;

use ecow::EcoString;
use helm::Data;
use helm::chart::Chart;
use memchr::memmem;
use yaml::{Node, Value};

/// Maximum nesting depth of values.
const MAX_DEPTH: usize = 100;

/// The top-level keys of `.Values` that a chart uses.
#[derive(Default)]
pub(crate) struct UsedValues {
    keys: BTreeSet<EcoString>,
    /// Whether any key may be used.
    all: bool,
}

impl UsedValues {
    /// Scans string values, which a chart may evaluate with `tpl`.
    pub(crate) fn from_values(values: &Node) -> Self {
        let mut used = UsedValues::default();
        used.node(values, 0);
        used
    }

    /// Returns the used keys, or `None` if any key may be used.
    pub(crate) fn keys(&self) -> Option<&BTreeSet<EcoString>> {
        (!self.all).then_some(&self.keys)
    }

    /// Scans a chart and its default values.
    pub(crate) fn from_chart(chart: &Chart) -> Self {
        let mut used = UsedValues::default();
        used.keys.extend(["global", "tags"].map(EcoString::from));
        used.chart(chart);
        if !used.all {
            used.dependencies(chart);
            used.schema(chart.schema.as_deref());
            used.data(&chart.values, 0);
        }
        used
    }

    fn chart(&mut self, chart: &Chart) {
        for file in chart.templates.iter() {
            self.text(&file.data);
        }
        for file in chart.files.iter() {
            // Documentation mentions values without using them.
            if !file.name.ends_with(".md") {
                self.text(&file.data);
            }
        }
        for dependency in &chart.dependencies {
            self.chart(dependency);
        }
    }

    /// Adds the names, aliases and conditions of dependencies.
    fn dependencies(&mut self, chart: &Chart) {
        for dependency in chart.metadata.items_at("Dependencies") {
            for field in ["Name", "Alias"] {
                self.key(&dependency.text_at(field));
            }
            for path in dependency.text_at("Condition").split(',') {
                self.key(path.trim().split('.').next().unwrap_or_default());
            }
        }
        for dependency in &chart.dependencies {
            self.key(&dependency.name());
        }
    }

    fn key(&mut self, key: &str) {
        if !key.is_empty() {
            self.keys.insert(key.into());
        }
    }

    /// Adds the properties of a schema. A schema with subschemas may cover any key.
    fn schema(&mut self, schema: Option<&[u8]>) {
        let Some(text) = schema.and_then(|schema| std::str::from_utf8(schema).ok()) else {
            return;
        };
        let Ok(schema) = yaml::from_json(text, yaml::FileId::NONE) else {
            return;
        };
        for entry in schema.get("properties").map_or(&[][..], Node::entries) {
            self.key(entry.key.text().map_or("", |key| key.as_str()));
        }
        let open = ["$ref", "allOf", "anyOf", "oneOf", "patternProperties"];
        self.all |= open.iter().any(|field| schema.get(field).is_some());
    }

    fn data(&mut self, data: &Data, depth: usize) {
        match data {
            _ if depth > MAX_DEPTH => self.all = true,
            Data::String(text) => self.text(text),
            Data::List(items) => items.iter().for_each(|item| self.data(item, depth + 1)),
            Data::Map(entries) => entries.values().for_each(|item| self.data(item, depth + 1)),
            _ => {}
        }
    }

    fn node(&mut self, node: &Node, depth: usize) {
        match &node.value {
            _ if depth > MAX_DEPTH => self.all = true,
            Value::Scalar(text) => self.text(text.as_bytes()),
            Value::Sequence(items) => items.iter().for_each(|item| self.node(item, depth + 1)),
            Value::Mapping(entries) => {
                entries
                    .iter()
                    .for_each(|entry| self.node(&entry.value, depth + 1));
            }
        }
    }

    fn text(&mut self, text: &[u8]) {
        const NAME: &[u8] = b".Values";
        for position in memmem::find_iter(text, NAME) {
            let rest = text.get(position + NAME.len()..).unwrap_or_default();
            let word = |byte: &&u8| byte.is_ascii_alphanumeric() || **byte == b'_';
            let (quoted, name) = match rest {
                [b'.', name @ ..] => (false, name),
                [byte, ..] if word(&byte) => continue,
                // Calls such as `index .Values "key"`.
                _ => match rest.trim_ascii_start() {
                    [b'"', name @ ..] => (true, name),
                    _ => {
                        self.all = true;
                        return;
                    }
                },
            };
            let length = match quoted {
                true => name.iter().take_while(|byte| **byte != b'"').count(),
                false => name.iter().take_while(word).count(),
            };
            let key = name
                .get(..length)
                .and_then(|key| std::str::from_utf8(key).ok());
            match key {
                Some(key) if !key.is_empty() => self.key(key),
                _ => self.all = true,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn used_values(text: &str) -> UsedValues {
        let mut used = UsedValues::default();
        used.text(text.as_bytes());
        used
    }

    #[test]
    fn finds_keys_in_template_expressions() {
        let found = used_values(
            "{{ .Values.image.tag }} {{ $.Values.ports }} {{ index .Values \"a-b\" }} .ValuesX",
        );
        let keys: Vec<&str> = found.keys.iter().map(EcoString::as_str).collect();
        assert_eq!(keys, ["a-b", "image", "ports"]);
        assert!(!found.all);
        assert!(used_values("{{ toYaml .Values | nindent 2 }}").all);
        assert!(used_values("{{ $values := .Values }}").all);
    }
}
