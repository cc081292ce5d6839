//! Renders a repository the way the Flux controllers do.
//!
//! Start at [`render`]. It discovers the entrypoints and walks each one, building every
//! *component* (a Kustomization, HelmRelease or ResourceSet) until nothing changes. External
//! sources are resolved through [`Mirror`].
//!
//! A value that cannot be read from the repository, such as a SOPS-encrypted one, is
//! represented by a *marker* string (see [`yaml::unknown`]).
//!
//! # Layout
//!
//! Each directory uses only those above it, which `tests/it/layering.rs` enforces:
//!
//! | Directory | Contents |
//! |---|---|
//! | `support` | Digests, version ranges and other basics |
//! | `heuristics` | Guesses from names and plain text, with their lists of words in `words.rs` |
//! | [`envsubst`], [`ignore`](mod@ignore) | Flux's variable expressions and ignore rules |
//! | `inputs` | What the caller supplies: [`Settings`], a [`Mirror`] and an [`Engine`] |
//! | `objects` | Readers of Flux objects, sources, values and controller flags |
//! | [`build`] | Builds one Kustomization, including decryption and substitution |
//! | `release` | Loads the chart of one HelmRelease, and renders it |
//! | `resource_set` | Renders one ResourceSet |
//! | `cache` | Reuses builds across entrypoints, revisions and runs |
//! | `footprint` | What one entrypoint reads and shares, so that a later render can skip it |
//! | `repository` | Which files the builds read, and what the others reveal about the bootstrap |
//! | `workspace` | The artifacts and charts that all entrypoints share |
//! | `extract` | The components, sources and values that the objects of a build define |
//! | `entrypoint` | Discovers the entrypoints |
//! | `content` | Resolves a source to its files |
//! | `ignored_input` | Input that builds accept and then ignore |
//! | `walk` | Builds the components of each entrypoint until nothing changes. Start reading here |
//!
//! Types that the crate's root re-exports are sometimes imported from there, which the test does
//! not follow.

pub mod build;
mod cache;
mod compat;
mod content;
mod entrypoint;
pub mod envsubst;
mod extract;
mod footprint;
mod heuristics;
pub mod ignore;
mod ignored_input;
mod inputs;
mod objects;
mod release;
mod repository;
mod resource_set;
mod support;
mod walk;
mod workspace;

pub use build::substitute::{ProvidedVariables, Variable};
pub use cache::{BuildCache, BuildStore, SecretValues};
#[allow(deprecated)]
pub use compat::{Absence, Asked, Grounds, HeldSecret, Introduction, Name, Provided};
pub use content::source_address;
pub use entrypoint::survey::{FileCoverage, Survey};
pub use inputs::engine::{ChartRender, ComposedRelease, Engine, KustomizeBuild};
pub use inputs::mirror::auth::{SecretData, SourceAuth};
pub use inputs::mirror::url::storable_url;
pub use inputs::mirror::{
    AddressMirror, BucketAddress, Certainty, ChartContent, Checkout, Choose, IndexMirror,
    LookupFailure, Mirror, RequestKey, SourceRequest, absent_entry,
};
pub use inputs::settings::{
    ExternalSecret, ExternalSubstitution, Progress, Settings, SourceOverride,
};
pub use model::duration;
pub use support::version_range::{
    select_artifact_tag as artifact_tag, select_chart_version as chart_version,
};
pub use walk::{render, render_cached, render_with_args};

/// Items that only the other crates of fluxlint use.
#[doc(hidden)]
pub mod internal {
    pub use crate::cache::{Unstored, evict, retained, summaries};
    pub use crate::entrypoint::owners::{Scanned, owners};
    pub use crate::footprint::{Access, Footprint, Inputs, Lookup, Share, Skipped, digest_of_tree};
    pub use crate::inputs::mirror::url::RepositoryUrl;
    pub use crate::inputs::mirror::{CopyOrigin, open_index};
    pub use crate::inputs::records::Records;
    pub use crate::objects::controllers::arguments::{ArgumentFault, BadArgument};
    pub use crate::objects::controllers::{
        Argument, Process, configured as configured_processes, defined_by as processes_of_object,
        from_values as processes_of_values,
    };
    pub use crate::objects::installers::Installers;
    pub use crate::objects::installers::refusals::{InstanceFault, InstanceSpec};
    pub use crate::release::chart::{ChartFile, ChartPart, Manual};
    pub use crate::release::compose::effects::{
        Charts, Derived, Layer, LivePair, LiveRelease, LiveReleases, Mixture, Probe, Published,
        ReleaseVersion, RunningCluster, Setting, TemplateLine, field_at, unread_values,
    };
    pub use crate::repository::files::{
        Address, ComponentFiles, FileLog, Listings, LocalCopy, Publication, publications,
    };
    pub use crate::repository::mount::{mount, unlisted};
    pub use crate::repository::tenant::{TENANT_DIRECTORY, TenantUse, tenant_file, tenant_path};
    pub use crate::repository::tenant_names::Tenant;
    pub use crate::support::memo::Digest;
    pub use crate::walk::{EarlierBuild, StandIns, WalkOptions, render_with, with_new_addresses};
    pub use model::internal::{FetchCause, FetchError};

    /// The patterns that source-controller excludes from a Git source that has none of its own.
    pub const DEFAULT_EXCLUSIONS: &[&str] = crate::ignore::DEFAULTS;
}
