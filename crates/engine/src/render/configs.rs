//! The configuration of a snapshot, by entrypoint.

use std::collections::BTreeMap;
use std::sync::Arc;

use config::internal::{Configuration, Record};
use ecow::EcoString;

use crate::analysis::kyverno::Program;

/// The shared configuration, and those of the entrypoints with settings of their own.
#[derive(Clone)]
pub(crate) struct Configs {
    pub shared: Configuration,
    pub own: Vec<(EcoString, Configuration)>,
    /// The result of checking `kyverno.command` against the programs that the user allows.
    pub kyverno: Program,
}

impl Configs {
    /// Returns the configuration that applies to an entrypoint.
    pub fn of(&self, entrypoint: &str) -> &Configuration {
        let own = self.own.iter().find(|(path, _)| path == entrypoint);
        own.map_or(&self.shared, |(_, config)| config)
    }

    /// Like [`Configs::of`], for modification.
    pub fn of_mut(&mut self, entrypoint: &str) -> &mut Configuration {
        let own = self.own.iter_mut().find(|(path, _)| path == entrypoint);
        own.map_or(&mut self.shared, |(_, config)| config)
    }

    /// Gives entrypoints the records of their clusters.
    pub fn set_records(&mut self, records: &BTreeMap<EcoString, Arc<Record>>) {
        for (entrypoint, record) in records {
            if self.own.iter().all(|(path, _)| path != entrypoint) {
                self.own.push((entrypoint.clone(), self.shared.clone()));
            }
            self.of_mut(entrypoint).record = Some(record.clone());
        }
    }

    /// Iterates over all configurations for modification.
    pub fn iter_mut(&mut self) -> impl Iterator<Item = &mut Configuration> {
        let own = self.own.iter_mut().map(|(_, config)| config);
        own.chain([&mut self.shared])
    }

    /// Returns the files that are configured as the roots of each entrypoint.
    pub fn roots(&self) -> Vec<(EcoString, Vec<EcoString>)> {
        let roots = self.shared.roots().filter_map(|(path, files)| {
            let files = files.iter().map(|file| file.as_str().into());
            Some((vfs::normalize(path).ok()?, files.collect()))
        });
        roots.collect()
    }

    /// Returns a configuration with the Secret values of all entrypoints, for the redactor.
    pub fn with_all_secrets(&self) -> Configuration {
        let mut all = self.shared.clone();
        for (_, own) in &self.own {
            all.externals
                .substitutions
                .extend_from_slice(&own.externals.substitutions);
        }
        all
    }
}
