//! The section `programs` of a catalog file. The README describes each key.

use config::internal::Many;
use serde::Deserialize;

use super::version::Version;
use crate::controllers::Range;
use crate::format::Kind;
use crate::path::Path;
use crate::preexisting::matches_pattern;

/// An item of `programs`.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Program {
    pub name: String,
    #[serde(default)]
    images: Many<String>,
    #[serde(default)]
    pub any_container: bool,
    #[serde(default)]
    pub resources: Vec<VersionField>,
    pub variant: Option<String>,
    after: Option<String>,
    #[serde(default)]
    pub stated_by: Many<String>,
    pub series: Series,
    pub forward: Option<u64>,
    #[serde(default)]
    pub stops: Many<Version>,
    pub backward: Option<bool>,
    pub max_backward: Option<u64>,
    pub backward_in_series: Option<bool>,
    #[serde(default)]
    pub supported: Vec<Step>,
    #[serde(default)]
    pub unsupported: Vec<Step>,
    #[serde(default)]
    pub migrated_by: Many<String>,
    pub directory: Option<DataDirectory>,
    pub effect: Option<String>,
    pub help: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct VersionField {
    pub kind: Kind,
    pub field: Many<Path>,
}

/// The part of a version that identifies the stored format. Its value is the count of numbers.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Series {
    Major = 1,
    Minor = 2,
    Patch = 3,
}

/// Changes of version that are an exception to the limits of a program.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Step {
    /// The other program that has written the data.
    pub program: Option<String>,
    pub from: Range,
    pub to: Range,
    /// The part that both versions must have in common.
    pub within: Option<Series>,
    /// The settings of which an upgrade needs one.
    #[serde(default)]
    pub with: Many<String>,
}

/// The way in which a program finds its data.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DataDirectory {
    /// The flags and variables that name the directory, in order of precedence.
    #[serde(default)]
    pub settings: Many<String>,
    /// The directory of the official image, unless it depends on other settings.
    pub default: Option<String>,
    /// Patterns of directories. In one of them, the program also notices data in the others.
    #[serde(default)]
    pub searches: Many<String>,
}

impl Program {
    pub fn has_image(&self, repository: &str) -> bool {
        let mut endings = repository
            .match_indices('/')
            .map(|(at, _)| &repository[at + 1..])
            .chain([repository]);
        endings.any(|ending| {
            self.images.iter().any(|pattern| {
                pattern.matches('/').count() == ending.matches('/').count()
                    && matches_pattern(pattern, ending)
            })
        })
    }

    /// Returns the version of the program in a tag.
    pub fn version(&self, tag: &str) -> Option<Version> {
        let marked = self.after.as_deref().and_then(|mark| {
            let mut parts = tag.split(mark).skip(1);
            parts.find(|it| it.starts_with(|c: char| c.is_ascii_digit()))
        });
        Version::parse(marked.unwrap_or(tag))
    }
}
