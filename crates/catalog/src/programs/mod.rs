//! The programs that cannot open the stored data of some other versions.

mod format;
mod limits;
mod version;

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use kubeapi::internal::image::ImageParts;
use yaml::Span;

pub use self::format::DataDirectory;
pub(crate) use self::format::Program;
use self::version::Version;
use crate::Resource;
use crate::catalog::Catalog;
use crate::path::{Path, select};
use crate::versions::split_image;

/// Searches the settings of a container, and the images of its pod, for a word or `NAME=value`.
type Mentions<'a> = &'a dyn Fn(&str) -> bool;

/// A change of version that a program does not support on its existing data.
pub struct VersionConflict {
    /// The change, such as "from PostgreSQL 17 to 18".
    pub step: EcoString,
    /// The restriction, as a clause without a subject.
    pub limit: &'static str,
    /// The symptom.
    pub effect: Option<EcoString>,
    /// The remedy.
    pub help: EcoString,
}

/// What the catalog knows about a new image and the data of the old one.
pub enum Compatibility {
    /// The change is within the program's limits.
    Supported,
    /// It exceeds them.
    Conflict(VersionConflict),
    /// The program of this name has limits, but the images do not show its versions.
    UnknownVersion(EcoString),
    /// No entry covers the change.
    Unknown,
}

/// An image of a container.
#[derive(Clone, Copy)]
pub struct ProgramImage<'a> {
    /// The repository with its tag or digest.
    pub reference: &'a str,
    /// The versions in its variables and labels, if it was looked up.
    pub stated: Option<&'a BTreeMap<EcoString, EcoString>>,
}

impl ProgramImage<'_> {
    fn tagged(&self, program: &Program) -> Option<Version> {
        program.version(split_image(self.reference).1)
    }

    /// Returns the version that the image states, or else that of its tag.
    fn actual(&self, program: &Program) -> Option<Version> {
        let mut names = program.stated_by.iter();
        names
            .find_map(|name| Version::parse(self.stated?.get(name.as_str())?))
            .or_else(|| self.tagged(program))
    }

    /// Whether it has a literal tag, or implies `latest`.
    fn follows_tag(&self) -> bool {
        let parts = ImageParts::new(self.reference);
        (parts.tag.is_some() || parts.digest.is_none()) && !yaml::unknown::contains(self.reference)
    }
}

/// A new image of one container.
#[derive(Clone, Copy)]
pub struct ProgramChange<'a> {
    /// The image that has written the data.
    pub old: ProgramImage<'a>,
    /// The image that replaces it.
    pub new: ProgramImage<'a>,
    /// Whether the container keeps a writable volume.
    pub keeps_volume: bool,
    /// Searches for a setting or tool that migrates the data.
    pub mentions: Mentions<'a>,
}

impl ProgramChange<'_> {
    /// Checks two images of one program.
    fn conflict(&self, program: &Program) -> Option<VersionConflict> {
        let between = |old: Option<Version>, new: Option<Version>| {
            program.conflict(&old?, &new?, self.mentions)
        };

        // An image may have inherited what it states, so that never clears a conflict of the tags.
        between(self.old.tagged(program), self.new.tagged(program))
            .or_else(|| between(self.old.actual(program), self.new.actual(program)))
            .or_else(|| self.unpinned(program))
    }

    /// Checks a change from a version to a tag such as `latest`.
    fn unpinned(&self, program: &Program) -> Option<VersionConflict> {
        let old = self.old.tagged(program)?;
        if self.new.tagged(program).is_some()
            || !self.new.follows_tag()
            || !program.limits_upgrades(&old, self.mentions)
        {
            return None;
        }

        let from = old.truncated(program.series as usize);
        Some(VersionConflict {
            step: eco_format!("from {} {from} to a tag without a version", program.name),
            limit: "does not support an upgrade to every later version",
            effect: program.effect.as_deref().map(Into::into),
            help: "put the version in the tag".into(),
        })
    }

    /// Classifies a change of one program that has no conflict.
    fn certainty(&self, program: &Program) -> Compatibility {
        let old = self.old.actual(program).unwrap_or_default();
        let new = self.new.actual(program).unwrap_or_default();
        if new.is_before(&old) && program.backward.is_none() {
            return Compatibility::Unknown;
        }

        // The tag `v1.22` can move to another series if each patch is one.
        let required = if program.forward == Some(0) {
            program.series as usize
        } else {
            1
        };
        let may_go_back = old.0.is_empty() && !new.0.is_empty();
        if old.0.len().min(new.0.len()) < required
            && (may_go_back || program.limits_upgrades(&old, self.mentions))
        {
            return Compatibility::UnknownVersion(program.name.as_str().into());
        }
        Compatibility::Supported
    }

    /// Checks the images of two programs.
    fn succession(&self, from: &Program, to: &Program) -> Compatibility {
        let opens = |old: Option<Version>, new: Option<Version>| {
            let (old, new) = (old.unwrap_or_default(), new.unwrap_or_default());
            to.succeeds(from, &old, &new, self.mentions)
        };
        if opens(self.old.tagged(from), self.new.tagged(to))
            && opens(self.old.actual(from), self.new.actual(to))
        {
            return Compatibility::Supported;
        }

        let name = |program: &Program, image: ProgramImage<'_>| match image.actual(program) {
            Some(version) => eco_format!("{} {}", program.name, version.truncated(2)),
            None => program.name.as_str().into(),
        };
        Compatibility::Conflict(VersionConflict {
            step: eco_format!("from {} to {}", name(from, self.old), name(to, self.new)),
            limit: "keeps data that the new program does not support",
            effect: None,
            help: "export the data, and import it into a new volume".into(),
        })
    }
}

impl Catalog {
    fn programs(&self) -> impl Iterator<Item = &Program> {
        self.layers().flat_map(|layer| &layer.programs)
    }

    fn programs_in(&self, image: &str) -> Vec<&Program> {
        let (repository, tag) = split_image(image);
        self.programs()
            .filter(|it| it.has_image(repository) && has_variant(it, tag))
            .collect()
    }

    /// Returns the way in which the program of an image finds its data.
    pub fn data_directory(&self, image: &str) -> Option<&DataDirectory> {
        let mut programs = self.programs_in(image).into_iter();
        programs.find_map(|it| it.directory.as_ref())
    }

    /// Returns the major version of the program in an image, if its tag shows that.
    pub fn major_version(&self, image: &str) -> Option<u64> {
        let mut programs = self.programs_in(image).into_iter();
        let version = programs.find_map(|it| it.version(split_image(image).1))?;
        version.0.first().copied()
    }

    /// Checks the old and new image of a container.
    pub fn compatibility(&self, change: ProgramChange<'_>) -> Compatibility {
        let [old, new] = [change.old, change.new].map(|image| {
            let mut programs = self.programs_in(image.reference);
            programs.retain(|it| change.keeps_volume || it.any_container);
            programs
        });

        // Every entry applies, so that a repository's own cannot lift a built-in limit.
        let common: Vec<&Program> = new
            .iter()
            .copied()
            .filter(|program| old.iter().any(|it| it.name == program.name))
            .collect();
        if let Some(conflict) = common.iter().find_map(|it| change.conflict(it)) {
            return Compatibility::Conflict(conflict);
        }

        match (common.first(), old.first(), new.first()) {
            (Some(program), ..) => change.certainty(program),
            (None, Some(from), Some(to)) if change.keeps_volume => change.succession(from, to),
            _ => Compatibility::Unknown,
        }
    }

    /// Checks the two versions of a custom resource. Also returns the location of the new version.
    pub fn resource_conflict(
        &self,
        old: Resource<'_>,
        new: Resource<'_>,
    ) -> Option<(VersionConflict, Span)> {
        self.programs().find_map(|program| {
            let rule = program
                .resources
                .iter()
                .find(|it| (it.kind.0.group, it.kind.0.kind) == (new.group, new.kind))?;
            let (from, _) = version_at(&rule.field, old)?;
            let (to, span) = version_at(&rule.field, new)?;
            if !has_variant(program, to) {
                return None;
            }

            let (from, to) = (program.version(from)?, program.version(to)?);
            Some((program.conflict(&from, &to, &|_| false)?, span))
        })
    }
}

fn has_variant(program: &Program, tag: &str) -> bool {
    program.variant.as_deref().is_none_or(|it| tag.contains(it))
}

/// Returns the version in a field, which may be the tag of an image.
fn version_at<'a>(paths: &[Path], object: Resource<'a>) -> Option<(&'a str, Span)> {
    let node = select(paths, object).first()?.node;
    let (name, tag) = split_image(node.text()?);
    let is_version = tag.is_empty() && !name.contains('/');
    Some((if is_version { name } else { tag }, node.span))
}
