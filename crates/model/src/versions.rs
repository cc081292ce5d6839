//! The releases of Kubernetes and Flux that an entrypoint is checked against.

use std::ops::RangeInclusive;

use kubeapi::Release;

/// The oldest releases that a cluster is taken to run, unless it specifies an older one.
const OLDEST_KUBERNETES: u16 = 22;
const OLDEST_FLUX: u16 = 4;

/// The releases that a cluster runs. A guess is the newest of the possible releases, and a finding
/// is an error only if it holds in all of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Versions {
    /// The release of Kubernetes.
    pub kubernetes: Release,
    /// Whether neither the configuration nor the repository specifies `kubernetes`.
    pub kubernetes_is_guess: bool,
    /// The minor release of Flux 2.
    pub flux: u16,
    /// Whether neither the configuration nor the repository specifies `flux`.
    pub flux_is_guess: bool,
    /// Whether an upgrade to `flux` replaces the CRDs of Flux that the repository renders.
    #[doc(hidden)]
    pub replaces_flux_crds: bool,
    /// Whether `kubernetes` comes from the record of the cluster.
    #[doc(hidden)]
    pub kubernetes_is_recorded: bool,
    /// Whether `flux` comes from the record of the cluster.
    #[doc(hidden)]
    pub flux_is_recorded: bool,
    oldest_kubernetes: u16,
    oldest_flux: u16,
}

impl Versions {
    /// The minor release of Flux 2 that is assumed by default.
    pub const NEWEST_FLUX: u16 = 10;

    /// Parses versions such as `1.33` and `v2.7.1`. For a missing version or a range, the newest
    /// supported release is guessed.
    pub fn new(kubernetes: Option<&str>, flux: Option<&str>) -> Self {
        let kubernetes = kubernetes.and_then(Release::parse);
        let flux = flux.and_then(|version| {
            version
                .trim_start_matches('v')
                .strip_prefix("2.")?
                .split('.')
                .next()?
                .parse()
                .ok()
        });

        Versions {
            kubernetes: kubernetes.unwrap_or(kubeapi::NEWEST),
            kubernetes_is_guess: kubernetes.is_none(),
            flux: flux.unwrap_or(Self::NEWEST_FLUX),
            flux_is_guess: flux.is_none(),
            replaces_flux_crds: false,
            kubernetes_is_recorded: false,
            flux_is_recorded: false,
            oldest_kubernetes: OLDEST_KUBERNETES,
            oldest_flux: OLDEST_FLUX,
        }
    }

    /// Returns the minor releases of Kubernetes that the cluster may run.
    pub fn possible_kubernetes(&self) -> RangeInclusive<u16> {
        possible(
            self.kubernetes_is_guess,
            self.oldest_kubernetes,
            self.kubernetes.0,
        )
    }

    /// Returns the minor releases of Flux that the cluster may run.
    pub fn possible_flux(&self) -> RangeInclusive<u16> {
        possible(self.flux_is_guess, self.oldest_flux, self.flux)
    }

    /// Limits the guesses to ranges of minor releases. A specified release stays.
    #[doc(hidden)]
    pub fn within(mut self, kubernetes: RangeInclusive<u16>, flux: RangeInclusive<u16>) -> Self {
        if self.kubernetes_is_guess {
            (self.oldest_kubernetes, self.kubernetes.0) = kubernetes.into_inner();
        }
        if self.flux_is_guess {
            (self.oldest_flux, self.flux) = flux.into_inner();
        }
        self
    }
}

fn possible(is_guess: bool, oldest: u16, newest: u16) -> RangeInclusive<u16> {
    (if is_guess { oldest.min(newest) } else { newest })..=newest
}

impl Default for Versions {
    fn default() -> Self {
        Self::new(None, None)
    }
}
