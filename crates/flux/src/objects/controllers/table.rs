//! The flags and feature gates of each version of Flux's controllers.
//!
//! `cargo xtask flux-flags` generates one paragraph per controller. It has the name, the versions
//! whose source was read, and the version that each release of Flux installs. Each further line
//! has a flag or gate, its type, and the first and last version that have it.

use std::ops::RangeInclusive;
use std::sync::LazyLock;

use model::Versions;

/// A major, minor and patch number. The patch number [`LATEST`] stands for the newest one.
pub(crate) type Release = [u32; 3];
pub(crate) const LATEST: u32 = u32::MAX;

/// The number of minor releases of Flux that still get patches.
const MAINTAINED_RELEASES: u32 = 3;

static PROGRAMS: LazyLock<Vec<Program>> = LazyLock::new(|| {
    let paragraphs = include_str!("../../../data/controllers.tsv").split("\n\n");
    paragraphs.filter_map(Program::parse).collect()
});

/// All versions of one controller.
pub(crate) struct Program {
    name: &'static str,
    /// In ascending order, as are the pins.
    versions: Vec<Release>,
    pins: Vec<Pin>,
    pub settings: Vec<Setting>,
}

struct Pin {
    flux: Release,
    controller: Release,
}

/// A flag or a feature gate.
pub(crate) struct Setting {
    /// The name, which for a flag starts with `--`.
    pub name: &'static str,
    /// The type of a flag as pflag names it, `gate` or `retired`.
    pub kind: &'static str,
    pub versions: RangeInclusive<Release>,
}

/// How well the table knows a version.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Coverage {
    Complete,
    /// Only earlier patch releases were read. Patch releases do add feature gates.
    NewerPatch,
    NewerMinor,
}

/// What one version of a controller accepts.
pub(crate) struct Interface {
    pub program: &'static Program,
    /// The version if it was read, or else its neighbours.
    pub versions: RangeInclusive<Release>,
    pub coverage: Coverage,
}

/// Parses `v1.9.2`, or `2.9` and `2.9.x` as the newest patch release.
pub(crate) fn parse_release(text: &str) -> Option<Release> {
    let mut numbers = text.trim_start_matches('v').split(['.', '-', '+']);
    let mut next = || numbers.next()?.parse().ok();
    Some([next()?, next()?, next().unwrap_or(LATEST)])
}

fn is_same_minor(a: Release, b: Release) -> bool {
    a[..2] == b[..2]
}

/// Returns the last patch release of a minor release of Flux 2 that is no longer maintained.
pub(crate) fn final_patch(minor: u32) -> Option<u32> {
    let pins = &Program::named(super::KUSTOMIZE)?.pins;
    let last = pins.iter().rfind(|pin| pin.flux[1] == minor)?;
    (minor + MAINTAINED_RELEASES <= Versions::NEWEST_FLUX.into()).then_some(last.flux[2])
}

impl Program {
    pub fn all() -> &'static [Program] {
        &PROGRAMS
    }

    pub fn named(name: &str) -> Option<&'static Program> {
        PROGRAMS.iter().find(|program| program.name == name)
    }

    pub fn name(&self) -> &'static str {
        self.name
    }

    fn parse(paragraph: &'static str) -> Option<Program> {
        let mut lines = paragraph.lines();
        let name = lines.next()?;
        let versions = lines.next()?.strip_prefix("versions\t")?.split(' ');

        let mut pins = Vec::new();
        for pin in lines.next()?.strip_prefix("flux\t")?.split(' ') {
            let (flux, controller) = pin.split_once('=')?;
            pins.push(Pin {
                flux: parse_release(flux)?,
                controller: parse_release(controller)?,
            });
        }
        pins.sort_by_key(|pin| pin.flux);

        let settings = lines.map(|line| {
            let mut columns = line.split('\t');
            Some(Setting {
                name: columns.next()?,
                kind: columns.next()?,
                versions: parse_release(columns.next()?)?..=parse_release(columns.next()?)?,
            })
        });
        Some(Program {
            name,
            versions: versions.map(parse_release).collect::<Option<_>>()?,
            pins,
            settings: settings.collect::<Option<_>>()?,
        })
    }

    /// Returns the version that a release of Flux installs, unless it predates the controller.
    pub fn in_flux(&self, flux: Release) -> Option<Release> {
        if let Some(pin) = self
            .pins
            .iter()
            .find(|pin| pin.flux == flux && flux[2] != LATEST)
        {
            return Some(pin.controller);
        }
        match self.pins.iter().rfind(|pin| is_same_minor(pin.flux, flux)) {
            Some(pin) => Some([pin.controller[0], pin.controller[1], LATEST]),
            None => (self.pins.last()?.flux < flux).then_some([LATEST; 3]),
        }
    }

    /// Returns the minor release of Flux 2 to which a version belongs.
    pub fn flux_minor(&self, version: Release) -> Option<u32> {
        let pin = self
            .pins
            .iter()
            .find(|pin| is_same_minor(pin.controller, version))?;
        Some(pin.flux[1])
    }

    /// Returns the first release of Flux that installs a version which passes a test.
    pub fn first_flux(&self, test: impl Fn(Release) -> bool) -> Option<Release> {
        Some(self.pins.iter().find(|pin| test(pin.controller))?.flux)
    }

    /// Returns what a version accepts, unless it is older than the table.
    pub fn interface(&'static self, version: Release) -> Option<Interface> {
        let earlier = *self.versions.iter().rfind(|known| **known <= version)?;
        let later = self
            .versions
            .iter()
            .copied()
            .find(|known| *known >= version);
        let later = later.filter(|known| is_same_minor(*known, version));

        let is_final = self.flux_minor(version).and_then(final_patch).is_some();
        let coverage = if later.is_some() || (is_final && version[2] == LATEST) {
            Coverage::Complete
        } else if is_same_minor(earlier, version) {
            Coverage::NewerPatch
        } else {
            Coverage::NewerMinor
        };

        Some(Interface {
            program: self,
            versions: earlier..=later.unwrap_or(earlier),
            coverage,
        })
    }
}

impl Interface {
    /// Iterates over the flags and gates that the version may have.
    pub fn settings(&self) -> impl Iterator<Item = &'static Setting> {
        self.program.settings.iter().filter(|setting| {
            setting.versions.contains(self.versions.start())
                || setting.versions.contains(self.versions.end())
        })
    }

    pub fn kind(&self, name: &str) -> Option<&'static str> {
        let named = self.settings().filter(|setting| setting.name == name);
        Some(named.max_by_key(|setting| setting.versions.end())?.kind)
    }
}
