//! The query and template languages of the programs that read alerting rules.

use std::collections::BTreeMap;

use config::internal::Many;
use kubeapi::internal::image::ImageParts;
use kubeapi::internal::selector::is_known;
use serde::Deserialize;
use yaml::Node;

use crate::catalog::Catalog;
use crate::controllers::{Range, Release};
use crate::embedded::Syntax;
use crate::fields::get;
use crate::format::Kind;

/// The languages of one program. Lists of names are separated by spaces.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Dialect {
    /// The name of the program.
    pub name: String,
    /// The grammar of its queries. Without one, they are not checked.
    pub syntax: Option<Syntax>,
    /// The charts that may install it.
    #[serde(default)]
    pub charts: Many<String>,
    /// The component of Grafana Alloy that sends rules to it.
    pub alloy_component: Option<String>,
    /// The predefined variables of templates.
    #[serde(default)]
    pub variables: String,
    /// The functions of templates. Without any, they are unknown.
    #[serde(default)]
    pub template_functions: String,
    #[serde(default)]
    reads: Many<Kind>,
    #[serde(default)]
    functions: Vec<BTreeMap<String, String>>,
    #[serde(default)]
    aggregations: Vec<BTreeMap<String, String>>,
    #[serde(default)]
    version_fields: Many<String>,
    #[serde(default)]
    feature_fields: Many<String>,
    #[serde(default)]
    lacks: Vec<Lack>,
}

/// Functions or syntax that some releases do not have.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Lack {
    names: Many<String>,
    versions: Option<Range>,
    /// The feature flag that adds them.
    pub without: Option<String>,
    /// The function that replaces them.
    pub successor: Option<String>,
}

impl Catalog {
    /// Iterates over the dialects. The first with a syntax is the default for that.
    pub fn dialects(&self) -> impl Iterator<Item = &Dialect> {
        self.layers().flat_map(|layer| &layer.dialects)
    }

    /// Returns the dialect with a name.
    pub fn dialect(&self, name: &str) -> Option<&Dialect> {
        self.dialects().find(|dialect| dialect.name == name)
    }
}

impl Dialect {
    /// Whether the program may read the objects of a kind.
    pub fn reads(&self, group: &str, kind: &str) -> bool {
        self.reads
            .iter()
            .any(|it| it.0.group == group && it.0.kind == kind)
    }

    /// Returns the signature of a function, such as `vector scalar? -> vector`.
    pub fn function(&self, name: &str) -> Option<&str> {
        signature(&self.functions, name)
    }

    /// Returns the signature of an aggregation.
    pub fn aggregation(&self, name: &str) -> Option<&str> {
        signature(&self.aggregations, name)
    }

    /// Returns the version that the custom resource of an installation pins.
    pub fn release(&self, owner: &Node) -> Option<Release> {
        self.version_fields.iter().find_map(|field| {
            let text = get(owner, field)?.text()?.as_str();
            Release::of_image(ImageParts::new(text).tag.unwrap_or(text))
        })
    }

    /// Returns why an installation certainly lacks a function or a part of the syntax.
    pub fn lack(&self, name: &str, owner: Option<&Node>) -> Option<&Lack> {
        let is_in = |range: &Range| {
            let release = owner.and_then(|owner| self.release(owner));
            release.is_some_and(|release| release.is_in(range, None))
        };
        self.lacks.iter().find(|lack| {
            let feature = lack.without.as_deref().zip(owner);
            lack.names.iter().any(|own| own == name)
                && lack.versions.iter().all(is_in)
                && !feature.is_some_and(|(feature, owner)| self.may_enable(feature, owner))
        })
    }

    fn may_enable(&self, feature: &str, owner: &Node) -> bool {
        let mut found = false;
        for field in self.feature_fields.iter().filter_map(|it| get(owner, it)) {
            field.each_scalar(&mut |_, value| {
                let text = value.as_str().unwrap_or_default();
                found |= value.unknown || !is_known(text) || text.contains(feature);
            });
        }
        found
    }
}

fn signature<'a>(tables: &'a [BTreeMap<String, String>], name: &str) -> Option<&'a str> {
    let mut entries = tables.iter().flatten();
    let (signature, _) = entries.find(|(_, names)| names.split(' ').any(|own| own == name))?;
    Some(signature)
}
