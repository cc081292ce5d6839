//! Reading and parsing `.fluxlint.yaml`.

use std::fmt::Display;
use std::io::ErrorKind;
use std::path::Path;

use config::{Config, FILE_NAMES};
use vfs::Tree;
use yaml::SourceMap;

use crate::Error;

/// An unparsed configuration file.
#[derive(Clone)]
pub(crate) struct ConfigFile {
    /// The name used in messages.
    pub name: String,
    pub text: String,
}

impl ConfigFile {
    /// Reads a file that must exist.
    pub fn from_path(path: &Path) -> Result<Self, Error> {
        let name = path.display().to_string();
        let bytes = std::fs::read(path).map_err(|error| unreadable(&name, error))?;
        Self::decode(&name, &bytes)
    }

    /// Reads the configuration in a directory, even if Git ignores it.
    pub fn from_directory(root: &Path) -> Result<Option<Self>, Error> {
        for name in FILE_NAMES {
            match std::fs::read(root.join(name)) {
                Ok(bytes) => return Self::decode(name, &bytes).map(Some),
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                Err(error) => return Err(unreadable(name, error)),
            }
        }
        Ok(None)
    }

    /// Reads the configuration in the root of a tree.
    pub fn from_tree(tree: &Tree) -> Result<Option<Self>, Error> {
        for name in FILE_NAMES {
            match tree.read(name) {
                Ok(bytes) => return Self::decode(name, &bytes).map(Some),
                Err(vfs::Error::NotFound(_)) => {}
                Err(error) => return Err(unreadable(name, error)),
            }
        }
        Ok(None)
    }

    fn decode(name: &str, bytes: &[u8]) -> Result<Self, Error> {
        let text = config::decode_text(bytes).map_err(|error| unreadable(name, error))?;
        Ok(ConfigFile {
            name: name.into(),
            text: text.into(),
        })
    }

    /// Parses the file, adds it to `source_map` and checks the rule names in it.
    pub fn parse(&self, source_map: &SourceMap) -> Result<Config, Error> {
        let rules: Vec<_> = lint::RULES
            .iter()
            .map(|rule| (rule.id, rule.name))
            .collect();
        Config::parse(&self.name, &self.text, source_map)
            .and_then(|config| config.check_rules(&rules).map(|()| config))
            .map_err(|error| self.invalid(&error, source_map))
    }

    fn invalid(&self, error: &config::Error, source_map: &SourceMap) -> Error {
        let location = match error.location(source_map) {
            Some(at) => format!("{}:{}:{}", at.file, at.line, at.column),
            None => self.name.clone(),
        };
        Error {
            help: error.help.as_ref().map(ToString::to_string),
            ..Error::new(format!("{location}: {error}"))
        }
    }
}

fn unreadable(name: &str, cause: impl Display) -> Error {
    Error::new(format!("cannot read the configuration {name}")).because(cause)
}
