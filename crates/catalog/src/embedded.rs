//! Pod templates and strings with a syntax, which objects embed.

use config::internal::Many;
use ecow::EcoString;
use serde::Deserialize;
use yaml::Node;

use crate::budget::RESULT;
use crate::catalog::Catalog;
use crate::expression::{Expression, Scope, applies};
use crate::path::{Path, Value, select};
use crate::types::Resource;

/// The language of a string.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Syntax {
    /// A JSON document.
    Json,
    /// A JSON document that may have comments and trailing commas.
    Jsonc,
    /// YAML documents.
    Yaml,
    /// A TOML document.
    Toml,
    /// A Prometheus query.
    #[serde(rename = "promql")]
    PromQl,
    /// A VictoriaMetrics query.
    #[serde(rename = "metricsql")]
    MetricsQl,
    /// A Loki query.
    #[serde(rename = "logql")]
    LogQl,
    /// A cron schedule that starts with the minute.
    Schedule,
    /// A cron schedule that starts with the second.
    ScheduleWithSeconds,
    /// A regular expression of Go.
    Regex,
    /// A reference to a container image.
    Image,
    /// A URL.
    Url,
    /// An `oci://` URL.
    OciUrl,
    /// A host with a port.
    HostPort,
    /// A range of IP addresses.
    Cidr,
}

impl Syntax {
    /// Whether it is the language of alerting rules, whose reader chooses the dialect.
    pub fn is_query(self) -> bool {
        matches!(self, Syntax::PromQl | Syntax::MetricsQl | Syntax::LogQl)
    }
}

/// An item of an entry's `strings`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct TypedString {
    pub field: Many<Path>,
    syntax: Syntax,
    pub when: Option<Expression>,
    pub unless: Option<Expression>,
}

/// An item of an entry's `goTemplates`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct GoTemplate {
    pub(crate) field: Many<Path>,
    pub(crate) when: Option<Expression>,
    /// The predefined variables, without `$`.
    #[serde(default)]
    pub variables: Many<String>,
    /// The dialects of which one must accept it, if Git shows no reader of the object.
    #[serde(default)]
    pub dialects: Many<String>,
    /// The paths of its data, such as `.A.B`. Without any, the data is unknown.
    #[serde(default)]
    pub data: Many<String>,
    /// The symptom of a broken template in a cluster.
    pub effect: String,
}

impl GoTemplate {
    /// Returns actions that declare the predefined variables, because the parser rejects undeclared ones.
    pub fn declarations(&self) -> String {
        let names = self
            .variables
            .iter()
            .map(|name| name.trim_start_matches('$'));
        names.map(|name| format!("{{{{${name} := 0}}}}")).collect()
    }
}

impl Catalog {
    /// Returns the strings of an object that its controller executes as Go templates.
    pub fn go_templates<'a>(&'a self, object: Resource<'a>) -> Vec<(&'a GoTemplate, &'a Node)> {
        let mut found = Vec::new();
        for entry in self.entries(object, false, |entry| !entry.go_templates.is_empty()) {
            for rule in &entry.go_templates {
                if applies(&rule.when, &None, Scope::of(object)) == Some(true) {
                    let values = select(&rule.field, object).into_iter();
                    found.extend(
                        values
                            .filter(|_| entry.spend(RESULT))
                            .map(|it| (rule, it.node)),
                    );
                }
            }
        }
        found
    }

    /// Returns the complete PodTemplateSpecs of a custom resource.
    pub fn pod_templates<'a>(&self, object: Resource<'a>) -> Vec<&'a Node> {
        let mut found: Vec<&Node> = Vec::new();
        for entry in self.entries(object, false, |entry| !entry.pod_templates.is_empty()) {
            for Value { node, .. } in select(&entry.pod_templates, object) {
                // A repository's entry may repeat a built-in one.
                if entry.spend(RESULT)
                    && node.path(&["spec", "containers"]).is_some()
                    && !found.iter().any(|known| std::ptr::eq(*known, node))
                {
                    found.push(node);
                }
            }
        }
        found
    }

    /// Returns the strings of an object that have a wanted syntax, each with the key of its field.
    pub fn typed_strings<'a>(
        &self,
        object: Resource<'a>,
        is_wanted: impl Fn(Syntax) -> bool,
    ) -> Vec<(Syntax, EcoString, &'a Node)> {
        let mut found = Vec::new();
        for entry in self.entries(object, false, |entry| !entry.strings.is_empty()) {
            for rule in entry.strings.iter().filter(|rule| is_wanted(rule.syntax)) {
                for Value { key, node } in select(&rule.field, object) {
                    let scope = Scope {
                        current: node,
                        key,
                        ..Scope::of(object)
                    };
                    if node.as_str().is_some()
                        && applies(&rule.when, &rule.unless, scope) == Some(true)
                        && entry.spend(RESULT)
                    {
                        found.push((rule.syntax, key.into(), node));
                    }
                }
            }
        }

        found
    }
}
