//! The releases of Kubernetes and Flux that an entrypoint is checked against.

use kubeapi::Release;

/// The releases that a cluster runs. A finding that depends on a guess is at most a warning.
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
        }
    }
}

impl Default for Versions {
    fn default() -> Self {
        Self::new(None, None)
    }
}
