//! The whole configuration, as fluxlint works with it.

use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use serde::Deserialize;
use yaml::{Node, SourceMap};

use crate::decode::Decoder;
use crate::file::single_document;
use crate::record::Record;
use crate::rule_lists::KnownRule;
use crate::rules::is_rule;
use crate::{Config, Error, Extensions};

/// Every key of the configuration file.
///
/// It dereferences to the keys of [`Config`], which is exhaustive and cannot gain any. A new key is
/// a field of [`Extensions`], and is available wherever this type is.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Configuration {
    pub(crate) config: Config,
    /// The keys that [`Config`] has no field for.
    pub extensions: Extensions,
    /// What the cluster has outside Git, if this is the configuration of one entrypoint.
    pub record: Option<Arc<Record>>,
}

impl Deref for Configuration {
    type Target = Config;

    fn deref(&self) -> &Config {
        &self.config
    }
}

impl DerefMut for Configuration {
    fn deref_mut(&mut self) -> &mut Config {
        &mut self.config
    }
}

impl Configuration {
    /// Parses a configuration, and adds its text to `sources` under the file name `name`.
    ///
    /// # Errors
    ///
    /// As for [`Config::parse`].
    pub fn parse(name: &str, text: &str, sources: &SourceMap) -> Result<Self, Error> {
        single_document(text, sources.add(name, text))
            .and_then(|node| Self::decode(&node.unwrap_or_else(Node::null)))
            .map_err(|error| error.explain_whitespace(sources))
    }

    pub(crate) fn decode(node: &Node) -> Result<Self, Error> {
        if node.is_null() {
            return Ok(Self::default());
        }

        let (mut extensions, rest) = Extensions::split(node)?;
        let config = Config::deserialize(Decoder(&rest))?;
        config.check_values()?;
        extensions.entrypoints = crate::entrypoint::settings(node)?.into();

        Ok(Configuration {
            config,
            extensions,
            record: None,
        })
    }

    /// Checks the rules that the file names, and turns its rule lists into levels.
    ///
    /// # Errors
    ///
    /// Fails for an unknown rule, and for one that is both enabled and disabled.
    pub fn resolve_rules(&mut self, known: &[KnownRule<'_>]) -> Result<(), Error> {
        let names: Vec<_> = known.iter().map(|rule| (rule.id, rule.name)).collect();
        self.check_rules(&names)?;

        let lists = &self.extensions.rules;
        lists
            .apply(&mut self.config.rules, known)
            .map_err(|error| error.under_key("rules"))
    }

    /// Whether the level of a rule comes from an entry that names it, and not from `rules.default`
    /// or a family. To override any level, push an entry to `rules`: the last one wins.
    pub fn names_rule(&self, id: &str, name: &str) -> bool {
        let mut entries = self.rules.0.iter().rev();
        let deciding = entries.find(|(rule, _)| is_rule(rule, id, name));

        // `resolve_rules` appends the levels that it derives, and those have no span.
        let is_written = deciding.is_some_and(|(rule, _)| !rule.span.is_none());
        is_written || self.extensions.rules.lists(id, name)
    }

    /// Iterates over the entrypoints that have `roots`, each with those files, as they are written.
    pub fn roots(&self) -> impl Iterator<Item = (&str, &[String])> {
        self.extensions
            .entrypoints
            .iter()
            .filter(|entrypoint| !entrypoint.roots.is_empty())
            .map(|entrypoint| (entrypoint.path.as_str(), entrypoint.roots.as_slice()))
    }

    /// Returns the configuration of each entrypoint that has settings of its own. `identify` maps
    /// a path as written to a key that all its spellings share.
    pub fn by_entrypoint<K: PartialEq>(
        &self,
        identify: impl Fn(&str) -> Option<K>,
    ) -> Vec<(K, Self)> {
        let mut configs: Vec<(K, Self)> = Vec::new();
        for entrypoint in self.extensions.entrypoints.iter() {
            let Some(key) = identify(&entrypoint.path) else {
                continue;
            };

            // A second entry for the same directory builds on the first.
            let mut config = match configs.iter().position(|(known, _)| *known == key) {
                Some(earlier) => configs.remove(earlier).1,
                None => self.clone(),
            };
            entrypoint.apply(&mut config);
            configs.push((key, config));
        }

        configs
    }
}
