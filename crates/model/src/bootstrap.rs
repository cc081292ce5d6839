//! What the files that Flux does not apply indicate about the initial state of a cluster.

use std::sync::Arc;

use config::internal::Record;
use ecow::{EcoString, eco_format};

use crate::{Object, RenderedEntrypoint};

/// A statement found in a script, a template or a manifest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BootstrapFact {
    /// The resource that the file provides.
    pub provides: Provision,
    /// The way in which it reaches the cluster.
    pub origin: FactOrigin,
    /// The file, relative to the repository's root. Scripts are kept out of the source map, so
    /// that no report quotes them.
    pub file: EcoString,
    /// The line, from 1.
    pub line: u32,
}

/// A resource that is provided outside Flux.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Provision {
    /// A single object.
    Object {
        /// Kind.
        kind: EcoString,
        /// Namespace; empty if it is unset or templated.
        namespace: EcoString,
        /// Name. A leading `*` stands for a variable.
        name: EcoString,
    },
    /// A Helm chart, by its name or the name of its release.
    Chart(EcoString),
    /// Downloaded manifests, by the path of their URL.
    Bundle(EcoString),
    /// A platform of the catalog, by its name.
    #[doc(hidden)]
    Platform(EcoString),
    /// The absence of a component that a platform would install, such as the Traefik of k3s.
    #[doc(hidden)]
    Disabled(EcoString),
    /// An API version that `--runtime-config` enables, or `api/all`, `api/beta` or `api/alpha`.
    #[doc(hidden)]
    ApiVersion(EcoString),
    /// An object in a hidden directory, which tests use in place of one from outside Git.
    #[doc(hidden)]
    StandIn(Box<Provision>),
    /// Nothing: the file is an example or a template, which Flux must not apply.
    #[doc(hidden)]
    Example,
    /// An object of this component whose kind and name are encrypted.
    #[doc(hidden)]
    Encrypted(crate::ComponentId),
    /// A webhook that mutates Kustomizations.
    #[doc(hidden)]
    KustomizationWebhook,
    /// The cluster itself: a comparison takes it to be running.
    #[doc(hidden)]
    Running,
    /// Everything that packages need: a cluster file imports it explicitly.
    #[doc(hidden)]
    Imports,
    /// Whatever is in remote content that could not be fetched.
    #[doc(hidden)]
    Unfetched(Box<crate::internal::Unfetched>),
    /// What a file of a suspended or failing Kustomization defines.
    Unbuilt(crate::ComponentId, Box<Provision>),
    /// The root itself: the user has named this entrypoint. It precedes all other facts.
    Entrypoint,
    /// The root itself, to which earlier releases gave this name.
    #[doc(hidden)]
    FormerRoot(crate::ComponentKey),
    /// Whatever is in this directory, if someone has applied the file's Kustomization by hand.
    #[doc(hidden)]
    UnlistedKustomization(EcoString),
    /// The source of a root, whose manifest no build includes.
    #[doc(hidden)]
    ManualSource(ManualSource),
    /// Whatever the record of the cluster lists.
    #[doc(hidden)]
    Record(Recorded),
}

/// The record of a cluster.
#[derive(Clone, Debug, PartialEq)]
pub struct Recorded(pub Arc<Record>);

impl Eq for Recorded {}

/// Returns the record of an entrypoint's own cluster. It says nothing about remote ones.
pub fn record(rendered: &RenderedEntrypoint) -> Option<&Record> {
    let mut facts = rendered.bootstrap_facts.iter().rev();
    facts.find_map(|fact| match &fact.provides {
        Provision::Record(record) => Some(&*record.0),
        _ => None,
    })
}

/// Returns the note that `subject` comes from a record, with the way to refresh that.
pub fn cite_record(record: &Record, subject: &str) -> EcoString {
    let command = format!("fluxlint externals {}", record.entrypoint);
    eco_format!(
        "{subject} is from the record of the cluster; if it has changed, run `{}`",
        command.trim_end()
    )
}

/// The manifest of a source that is applied by hand.
#[derive(Clone, Debug)]
pub struct ManualSource(pub Arc<Object>);

impl PartialEq for ManualSource {
    fn eq(&self, other: &Self) -> bool {
        self.0.node == other.0.node
    }
}

impl Eq for ManualSource {}

/// Iterates over the roots' sources that are applied by hand.
pub fn manual_sources(rendered: &RenderedEntrypoint) -> impl Iterator<Item = &Object> {
    let facts = rendered.bootstrap_facts.iter();
    facts.filter_map(|fact| match &fact.provides {
        Provision::ManualSource(source) => Some(&*source.0),
        _ => None,
    })
}

/// The way in which a [`Provision`] reaches the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum FactOrigin {
    /// A script, README, helmfile or machine configuration creates it or applies its manifest.
    Script,
    /// Its manifest is in the same file as the root Kustomization.
    RootFile,
    /// Its manifest or template is outside the reach of every entrypoint.
    Unreached,
    /// It does not: its manifest is among those of Flux, but no kustomization lists it.
    Omitted,
    /// The root of another entrypoint applies it, possibly to the same cluster.
    #[doc(hidden)]
    SiblingRoot,
}
