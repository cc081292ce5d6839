//! The CRDs that are rendered or recorded for a cluster, and the choice of an object's schema.

use std::sync::OnceLock;

use config::internal::{Record, record};
use kubeapi::Crd;
use model::{Object, ObjectId, RenderedEntrypoint, Versions};
use rustc_hash::FxHashMap;
use schema::{FluxRelease, Schema};
use sha2::{Digest, Sha256};

/// A rendered CRD.
pub(crate) struct Definition<'a> {
    pub crd: Crd,
    pub id: ObjectId,
    pub object: &'a Object,
}

/// The CRDs of one cluster.
pub(crate) struct Definitions<'a> {
    by_kind: FxHashMap<String, Vec<Definition<'a>>>,
    versions: Versions,
    pub record: Option<&'a Record>,
    record_digest: OnceLock<[u8; 32]>,
}

impl<'a> Definitions<'a> {
    pub fn new(entrypoint: &'a RenderedEntrypoint, cluster: &str) -> Self {
        let mut by_kind: FxHashMap<_, Vec<_>> = FxHashMap::default();
        let components = entrypoint.iter().filter(|(_, it)| it.cluster == cluster);
        let objects = components.flat_map(|(id, component)| {
            let objects = component.objects().iter().enumerate();
            objects.map(move |(index, object)| (id.object(index), object))
        });
        for (id, object) in objects {
            if object.identity.kind == "CustomResourceDefinition"
                && !object.is_skipped()
                && let Some(crd) = Crd::read(&object.node)
                && !(entrypoint.versions.replaces_flux_crds
                    && schema::flux_controller(&crd.group, &crd.kind).is_some())
            {
                by_kind
                    .entry(crd.kind.to_string())
                    .or_default()
                    .push(Definition { crd, id, object });
            }
        }

        Definitions {
            by_kind,
            versions: entrypoint.versions,
            record: match cluster {
                "" => model::internal::record(entrypoint),
                _ => None,
            },
            record_digest: OnceLock::new(),
        }
    }

    /// Returns every rendered CRD of a kind.
    pub fn of<'s>(&'s self, group: &str, kind: &str) -> Vec<&'s Definition<'a>> {
        let candidates = self.by_kind.get(kind).into_iter().flatten();
        candidates
            .filter(|definition| definition.crd.group == group)
            .collect()
    }

    /// Returns the recorded CRD of a kind, unless Git has one. The schemas of Flux's own kinds follow
    /// its version instead, which a change can upgrade.
    pub fn recorded(&self, group: &str, kind: &str) -> Option<&'a record::Crd> {
        let crd = self.record?.crd(group, kind)?;
        (self.of(group, kind).is_empty() && schema::flux_controller(group, kind).is_none())
            .then_some(crd)
    }

    /// Returns a digest that changes with the recorded CRD of a kind, if it has one.
    pub fn recorded_digest(&self, group: &str, kind: &str) -> Option<[u8; 32]> {
        let record = self.recorded(group, kind).and(self.record)?;
        Some(*self.record_digest.get_or_init(|| {
            let mut digest = Sha256::new();
            record
                .crds
                .values()
                .for_each(|crd| digest.update(crd.json()));
            digest.finalize().into()
        }))
    }

    /// Returns the schemas of a kind's distinct rendered CRDs, or else its recorded or embedded one.
    pub fn schemas(&self, api_version: &str, kind: &str) -> Vec<Schema> {
        let (group, version) = kubeapi::split_api_version(api_version);
        if let Some(Ok(crd)) = self.recorded(group, kind).map(record::Crd::manifest) {
            return Schema::from_crd(crd, version).into_iter().collect();
        }

        let mut rendered = self.of(group, kind);
        if rendered.is_empty() {
            return self.embedded(api_version, kind).into_iter().collect();
        }
        rendered.retain(|definition| definition.crd.serves(version));
        rendered.dedup_by(|a, b| a.object.node.get("spec") == b.object.node.get("spec"));
        rendered
            .iter()
            .filter_map(|definition| Schema::from_crd(&definition.object.node, version))
            .collect()
    }

    fn embedded(&self, api_version: &str, kind: &str) -> Option<Schema> {
        // If the cluster accepts a removed version, it runs an older Flux than was guessed.
        let mut possible = self.versions.possible_flux().rev().map(FluxRelease);
        Schema::builtin(api_version, kind, self.versions.kubernetes)
            .or_else(|| possible.find_map(|flux| Schema::flux(api_version, kind, flux, true)))
    }
}
