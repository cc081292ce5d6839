//! The section `runtime` of catalog files. `data/runtime.yaml` describes each key.

use config::internal::Many;
use serde::Deserialize;

use crate::catalog::Catalog;
use crate::format::Kind;
use crate::preexisting::matches_pattern;

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Tables {
    pub keyed_address_annotations: Many<String>,
    pub address_annotations: Many<String>,
    pub sharing_annotations: Many<String>,
    pub keyed_address_pools: Many<Kind>,
    pub address_pools: Many<Kind>,
    pub ingress_variants: Many<String>,
    pub ingress_webhooks: Vec<IngressWebhook>,
    pub ca_injectors: Vec<CaInjector>,
    pub ingress_proxies: Many<String>,
    pub sidecar_injectors: Many<String>,
    pub dns_caches: Many<String>,
    pub certificate_generators: Many<String>,
    pub health_ports: Vec<u16>,
    pub unattached_storage: Many<String>,
    pub groups_without_workloads: Many<String>,
    pub kinds_without_workloads: Many<String>,
    pub kinds_without_objects: Many<String>,
    pub secret_generators: Many<String>,
    pub handover_annotations: Many<String>,
    pub metadata_templates: Many<String>,
    pub copy_to_all: Many<String>,
    pub copy_to_listed: Many<String>,
    pub schedulers: Many<String>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct IngressWebhook {
    pub name: String,
    pub default_class: String,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct CaInjector {
    pub annotation: String,
    pub controller: String,
}

impl Tables {
    pub fn append(&mut self, other: Tables) {
        self.keyed_address_annotations
            .0
            .extend(other.keyed_address_annotations.0);
        self.address_annotations
            .0
            .extend(other.address_annotations.0);
        self.sharing_annotations
            .0
            .extend(other.sharing_annotations.0);

        self.keyed_address_pools
            .0
            .extend(other.keyed_address_pools.0);
        self.address_pools.0.extend(other.address_pools.0);
        self.ingress_variants.0.extend(other.ingress_variants.0);
        self.ingress_webhooks.extend(other.ingress_webhooks);
        self.ca_injectors.extend(other.ca_injectors);
        self.unattached_storage.0.extend(other.unattached_storage.0);

        self.ingress_proxies.0.extend(other.ingress_proxies.0);
        self.sidecar_injectors.0.extend(other.sidecar_injectors.0);
        self.dns_caches.0.extend(other.dns_caches.0);
        self.certificate_generators
            .0
            .extend(other.certificate_generators.0);
        self.health_ports.extend(other.health_ports);

        self.groups_without_workloads
            .0
            .extend(other.groups_without_workloads.0);
        self.kinds_without_workloads
            .0
            .extend(other.kinds_without_workloads.0);
        self.kinds_without_objects
            .0
            .extend(other.kinds_without_objects.0);
        self.secret_generators.0.extend(other.secret_generators.0);

        self.handover_annotations
            .0
            .extend(other.handover_annotations.0);
        self.metadata_templates.0.extend(other.metadata_templates.0);
        self.copy_to_all.0.extend(other.copy_to_all.0);
        self.copy_to_listed.0.extend(other.copy_to_listed.0);
        self.schedulers.0.extend(other.schedulers.0);
    }
}

impl Catalog {
    /// Whether a scheduler runs in the control plane of some platform, and so has no manifest.
    pub fn is_hosted_scheduler(&self, name: &str) -> bool {
        self.table(|it| &it.schedulers)
            .any(|pattern| matches_pattern(pattern, name))
    }

    /// Iterates over the items that all files have in one table.
    pub(crate) fn table<'a, T: 'a>(
        &'a self,
        select: fn(&Tables) -> &[T],
    ) -> impl Iterator<Item = &'a T> {
        self.layers().flat_map(move |layer| select(&layer.runtime))
    }
}
