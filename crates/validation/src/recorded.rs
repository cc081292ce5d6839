//! Marks the diagnostics that rest on the record of a cluster, which can be out of date.

use config::Level;
use rustc_hash::FxHashSet;

use crate::premise::Product;
use crate::{Applied, Cluster, Diagnostic, RuleId};

/// Reports each kind whose recorded CRD is damaged.
pub(crate) fn check(cluster: &Cluster<'_>) -> Vec<Diagnostic> {
    let (mut seen, mut found) = (FxHashSet::default(), Vec::new());
    for applied in &cluster.objects {
        let (group, kind) = (
            &applied.object.identity.group,
            &applied.object.identity.kind,
        );
        if let Some(crd) = cluster.definitions.recorded(group, kind)
            && let Err(error) = crd.manifest()
            && seen.insert((group, kind))
        {
            let span = error.span.unwrap_or(applied.node.span);
            let message = format!("objects of kind {kind} were not validated: {error}");
            found.push(
                Diagnostic::new(RuleId::RENDER_GAP, applied.id.component(), span, message)
                    .key(group)
                    .key(kind)
                    .level(Level::Warning)
                    .help("run `fluxlint externals` to write the record again"),
            );
        }
    }
    found
}

impl Diagnostic {
    /// Notes that the CRD of an object is recorded, if it is.
    pub(crate) fn citing_crd(self, cluster: &Cluster<'_>, applied: &Applied<'_>) -> Self {
        let (definitions, identity) = (&cluster.definitions, &applied.object.identity);
        let crd = definitions.recorded(&identity.group, &identity.kind);
        let (Some(record), Some(_)) = (definitions.record, crd) else {
            return self;
        };

        // The record lists only the APIs that Git does not provide.
        let is_external = record.apis.iter().any(|(api_version, kinds)| {
            identity.group == kubeapi::split_api_version(api_version).0
                && kinds.contains(identity.kind.as_str())
        });
        let noted = self.note(model::internal::cite_record(record, "the CRD"));
        if is_external {
            noted
        } else {
            noted.uncertain(
                "a component that is not rendered may install another version of the CRD",
            )
        }
    }

    /// Notes that the version of the product which serves an object is recorded, if it is.
    pub(crate) fn citing_version(self, cluster: &Cluster<'_>, applied: &Applied<'_>) -> Self {
        let versions = &cluster.entrypoint.versions;
        let (product, is_recorded) = if kubeapi::is_flux(&applied.object.identity.group) {
            (Product::Flux, versions.flux_is_recorded)
        } else {
            (Product::Kubernetes, versions.kubernetes_is_recorded)
        };

        match cluster.definitions.record {
            Some(record) if is_recorded => {
                let subject = format!("the version of {}", product.name());
                self.note(model::internal::cite_record(record, &subject))
            }
            _ => self,
        }
    }
}
