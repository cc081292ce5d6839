//! Applies the limits of one program to two versions.

use ecow::{EcoString, eco_format};

use super::format::{Program, Step};
use super::version::Version;
use super::{Mentions, VersionConflict};

/// A limit that a change of version exceeds.
enum Limit {
    Downgrade,
    /// The data needs a migration.
    Format,
    /// The change must stop at this version.
    Stop(Version),
}

impl Step {
    fn includes(&self, old: &Version, new: &Version, mentions: Mentions<'_>) -> bool {
        let difference = old.difference(new).zip(self.within);
        if difference.is_some_and(|(at, common)| at < common as usize) {
            return false;
        }

        // No setting converts data to an earlier version.
        let is_enabled = || !new.is_before(old) && self.with.iter().any(|word| mentions(word));
        old.is_in(&self.from) && new.is_in(&self.to) && (self.with.is_empty() || is_enabled())
    }
}

impl Program {
    /// Checks two versions of this program.
    pub(super) fn conflict(
        &self,
        old: &Version,
        new: &Version,
        mentions: Mentions<'_>,
    ) -> Option<VersionConflict> {
        let (limit, help) = match self.exceeded_limit(old, new, mentions)? {
            Limit::Downgrade => (
                "does not support going back",
                "keep the version, or restore a backup into a new instance".into(),
            ),
            Limit::Format => (
                "cannot open the data of the old version",
                self.help
                    .as_deref()
                    .unwrap_or("migrate the data first")
                    .into(),
            ),
            Limit::Stop(stop) => (
                "does not support skipping a version",
                self.stop_help(old, &stop),
            ),
        };

        let length = (old.difference(new)? + 1).max(self.series as usize);
        let (from, to) = (old.truncated(length), new.truncated(length));
        Some(VersionConflict {
            step: eco_format!("from {} {from} to {to}", self.name),
            limit,
            effect: self.effect.as_deref().map(Into::into),
            help,
        })
    }

    fn stop_help(&self, old: &Version, stop: &Version) -> EcoString {
        if stop.is_before(old) {
            return eco_format!("go back to {stop} in an earlier change");
        }
        match &self.help {
            Some(further) => eco_format!("upgrade to {stop} in an earlier change; {further}"),
            None => eco_format!("upgrade to {stop} in an earlier change"),
        }
    }

    fn exceeded_limit(
        &self,
        old: &Version,
        new: &Version,
        mentions: Mentions<'_>,
    ) -> Option<Limit> {
        let lists = |steps: &[Step]| {
            let mut own = steps.iter().filter(|it| it.program.is_none());
            own.any(|it| it.includes(old, new, mentions))
        };
        let at = old.difference(new)?;
        if lists(&self.supported) {
            return None;
        }

        let leaves_series = at < self.series as usize;
        if new.is_before(old) {
            let is_supported = if leaves_series {
                self.backward
            } else {
                self.backward_in_series
            };
            if is_supported == Some(false) || lists(&self.unsupported) {
                return Some(Limit::Downgrade);
            }
            return self.furthest(old, new, self.max_backward?).map(Limit::Stop);
        }

        if self.is_migrated(mentions) {
            return None;
        }
        if leaves_series && self.forward == Some(0) || lists(&self.unsupported) {
            return Some(Limit::Format);
        }
        self.skipped_stop(old, new)
            .or_else(|| self.furthest(old, new, self.forward?))
            .map(Limit::Stop)
    }

    /// Returns the last series that one change can reach, if the new version is beyond it.
    fn furthest(&self, old: &Version, new: &Version, reach: u64) -> Option<Version> {
        // The number of minor versions before the next major one is unknown.
        let at = old.difference(new)?;
        if at + 1 != self.series as usize || old.0[at].abs_diff(new.0[at]) <= reach {
            return None;
        }

        let mut furthest = old.truncated(at + 1);
        if new.is_before(old) {
            furthest.0[at] -= reach;
        } else {
            furthest.0[at] += reach;
        }
        Some(furthest)
    }

    fn skipped_stop(&self, old: &Version, new: &Version) -> Option<Version> {
        // `mysql:8` is at least 8.4, and so skips 8.0.
        let within = self.stops.iter().rfind(|it| it.0.starts_with(&new.0));
        let new = within.unwrap_or(new);

        let mut stops = self.stops.iter();
        stops
            .find(|stop| old.is_before(stop) && stop.is_before(new))
            .cloned()
    }

    /// Whether a tool in the pod upgrades the data.
    pub(super) fn is_migrated(&self, mentions: Mentions<'_>) -> bool {
        self.migrated_by.iter().any(|word| mentions(word))
    }

    /// Whether some later version cannot open the data of `old`.
    pub(super) fn limits_upgrades(&self, old: &Version, mentions: Mentions<'_>) -> bool {
        let newest = Version::default();
        let has_limit = self.forward.is_some() || self.stops.iter().any(|it| old.is_before(it));
        let mut own = self.supported.iter().filter(|it| it.program.is_none());
        has_limit
            && !self.is_migrated(mentions)
            && !own.any(|it| it.includes(old, &newest, mentions))
    }

    /// Whether its `new` version opens the data of the `old` version of another program.
    pub(super) fn succeeds(
        &self,
        other: &Program,
        old: &Version,
        new: &Version,
        mentions: Mentions<'_>,
    ) -> bool {
        self.supported.iter().any(|step| {
            step.program.as_ref() == Some(&other.name) && step.includes(old, new, mentions)
        })
    }
}
