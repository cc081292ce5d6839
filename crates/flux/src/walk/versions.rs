//! Chooses between the configured, rendered, pinned, recorded and inferred versions of an entrypoint.

use config::internal::Record;
use ecow::{EcoString, eco_format};
use model::internal::cite_record;
use model::{State, Versions};

use crate::objects::flux_version::{self, FluxHints};
use crate::objects::installers::Installers;
use crate::objects::instance::flux_version::oldest_minor;
use crate::repository::provisioning::versions::Pin;
use crate::walk::fixpoint::{ROOT, Walk, reachable};
use crate::walk::possible_versions;

impl Walk<'_> {
    /// Returns the specified releases, or else the possible ones.
    pub(super) fn versions(&self) -> Versions {
        let possible = self.possible_versions.unwrap_or_default();
        let (specified, recorded) = (self.specified_kubernetes(), self.recorded_kubernetes());

        let mut versions = Versions::new(specified.or(recorded), self.hints.version.as_deref());
        versions.kubernetes_is_recorded = specified.is_none() && recorded.is_some();
        versions.flux_is_recorded = self.flux_is_recorded;
        versions.within(possible.possible_kubernetes(), possible.possible_flux())
    }

    pub(super) fn record(&self) -> Option<&Record> {
        Some(self.workspace.record_of(&self.entrypoint.path)?)
    }

    /// Returns the version with its suffix, such as `-gke.1`, which some charts look for.
    pub(super) fn recorded_kubernetes(&self) -> Option<&str> {
        let version = self.record()?.kubernetes.as_ref()?.trim_start_matches('v');
        kubeapi::Release::parse(version).map(|_| version)
    }

    /// Takes the Flux version from ranges, charts and images, unless something more exact names it.
    /// `installers` has the values of the unrendered releases.
    pub(super) fn resolve_flux_version(&mut self, mut installers: Installers) {
        let settings = self.workspace.settings_of(&self.entrypoint.path);
        if settings.flux_version.is_some() {
            return;
        }

        let mut is_named = false;
        for slot in reachable(&self.slots).filter(|slot| slot.target_cluster.is_empty()) {
            installers.or(&slot.definitions.installers);
            is_named |= slot.definitions.flux.version.is_some();
        }

        // The operator takes over the manifests of an earlier installation.
        if (!is_named || installers.distribution.is_some())
            && let Some(version) = installers.version()
        {
            self.hints.version = Some(version);
        }

        // Even a range in Git takes precedence, because widening it upgrades the cluster.
        self.flux_is_recorded = false;
        if self.hints.version.is_none()
            && let Some(version) = self.record().and_then(|record| record.flux.as_ref())
            && flux_version::is_exact(version)
        {
            self.hints.version = Some(version.as_str().into());
            self.flux_is_recorded = true;
        }
    }

    /// Infers the possible releases once all manifests are known. Returns whether the guess
    /// changed, so that components may have to be built again.
    pub(super) fn infer_versions(&mut self) -> bool {
        if self.possible_versions.is_some() {
            return false;
        }
        let before = self.versions();

        // A chart adapts its API versions to the guess, so its objects are no evidence.
        let objects: Vec<_> = reachable(&self.slots)
            .filter(|slot| slot.target_cluster.is_empty() && !slot.key.kind.installs_chart())
            .filter(|slot| !slot.suspended)
            .flat_map(|slot| match &slot.state {
                State::Rendered(it) | State::Partial(it, _) | State::Failed(it) => &it.objects[..],
                State::Opaque(_) => &[],
            })
            .filter(|object| !object.is_skipped())
            .map(|object| &object.identity)
            .collect();

        let source = self.slots.get(ROOT).and_then(|root| root.spec.source());
        let source = source.map(model::SourceKey::from);
        let mut root = vec![&self.entrypoint.bootstrap.kustomization.identity];
        root.extend(objects.iter().copied().filter(|id| {
            source.as_ref().is_some_and(|source| {
                source.kind == id.kind && source.namespace == id.namespace && source.name == id.name
            })
        }));
        let inferred = possible_versions::infer(&root, &objects);

        // A range such as `>=2.8` outweighs manifests that only older releases serve.
        let floor = self
            .hints
            .version
            .as_deref()
            .and_then(oldest_minor)
            .unwrap_or(0);
        let (oldest, newest) = inferred.possible_flux().into_inner();
        let newest = if newest < floor {
            floor.max(Versions::NEWEST_FLUX)
        } else {
            newest
        };
        self.possible_versions =
            Some(inferred.within(inferred.possible_kubernetes(), oldest.max(floor)..=newest));

        let after = self.versions();
        (before.kubernetes, before.flux) != (after.kubernetes, after.flux)
    }

    /// Returns the Flux version and feature gates with which components are built.
    pub(super) fn assumed_flux(&self) -> FluxHints {
        let versions = self.versions();
        let mut hints = self.hints.clone();
        let is_specified = hints.version.as_deref().is_some_and(flux_version::is_exact);
        if !is_specified && versions.flux < Versions::NEWEST_FLUX {
            hints.version = Some(eco_format!("2.{}.x", versions.flux));
        }
        hints
    }

    /// Returns the Kubernetes version with which charts are rendered.
    pub(super) fn kube_version(&self) -> String {
        // A change that states the version for the first time does not upgrade the cluster, unless
        // the record has another release.
        let (recorded, release) = (self.recorded_kubernetes(), kubeapi::Release::parse);
        let of_head = self
            .workspace
            .head_settings
            .and_then(|head| head.kube_version(&self.entrypoint.path))
            .filter(|new| recorded.is_none_or(|old| release(old) == release(new)));

        let specified = self.specified_kubernetes().or(of_head).or(recorded);
        specified.map_or_else(|| self.versions().kubernetes.to_string(), str::to_owned)
    }

    fn specified_kubernetes(&self) -> Option<&str> {
        let settings = self.workspace.settings_of(&self.entrypoint.path);
        let configured = settings.kube_version(&self.entrypoint.path);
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
        let versions = self.versions();
        let inferred = "the newest version that serves the API versions in the manifests";
        let flux = match &self.flux_pin {
            _ if self.assumed_flux() != self.hints => {
                eco_format!("Flux 2.{}, {inferred}", versions.flux)
            }
            Some(pin) if self.hints.version.as_ref() == Some(&pin.version) => describe("Flux", pin),
            _ => flux_version::reason(&self.hints),
        };

        let kubernetes = self
            .detected_kubernetes()
            .filter(|pin| self.specified_kubernetes() == Some(pin.version.as_str()));
        let kubernetes = match versions.kubernetes {
            guess if versions.kubernetes_is_guess && guess < kubeapi::NEWEST => {
                Some(eco_format!("Kubernetes {guess}, {inferred}"))
            }
            _ => kubernetes.map(|pin| describe("Kubernetes", pin)),
        };

        let mut reasons = Vec::from_iter(kubernetes);
        match self.record() {
            Some(record) if versions.flux_is_recorded => {
                reasons.insert(0, cite_record(record, &format!("Flux 2.{}", versions.flux)));
            }
            _ => reasons.insert(0, flux),
        }
        if let Some(record) = self.record()
            && versions.kubernetes_is_recorded
        {
            reasons.push(cite_record(
                record,
                &format!("Kubernetes {}", versions.kubernetes),
            ));
        }
        reasons.into_iter()
    }
}
