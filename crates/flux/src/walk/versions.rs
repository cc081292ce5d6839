//! Chooses between the configured, rendered and pinned versions of an entrypoint.

use ecow::{EcoString, eco_format};

use crate::flux_version;
use crate::provisioning::versions::Pin;
use crate::walk::fixpoint::{Walk, reachable};

impl Walk<'_> {
    /// Returns the Kubernetes version, unless it has to be guessed.
    pub(super) fn kube_version(&self) -> Option<&str> {
        let configured = self.workspace.settings.kube_version(&self.entrypoint.path);
        configured.or_else(|| Some(self.detected_kubernetes()?.version.as_str()))
    }

    /// An upgrade plan takes precedence over the version with which the cluster was created.
    fn detected_kubernetes(&self) -> Option<&Pin> {
        let mut local = reachable(&self.slots).filter(|slot| slot.target_cluster.is_empty());
        local
            .find_map(|slot| slot.definitions.kubernetes.as_ref())
            .or(self.kubernetes_pin.as_ref())
    }

    /// Explains the choice of the Flux version, and of the Kubernetes version if it was detected.
    pub(super) fn version_reasons(&self) -> impl Iterator<Item = EcoString> + use<> {
        let describe = |product: &str, pin: &Pin| {
            eco_format!("{product} {}, as pinned in {}", pin.version, pin.origin)
        };
        let flux = match &self.flux_pin {
            Some(pin) if self.hints.version.as_ref() == Some(&pin.version) => describe("Flux", pin),
            _ => flux_version::reason(&self.hints),
        };
        let kubernetes = self
            .detected_kubernetes()
            .filter(|pin| self.kube_version() == Some(pin.version.as_str()));
        std::iter::once(flux).chain(kubernetes.map(|pin| describe("Kubernetes", pin)))
    }
}
