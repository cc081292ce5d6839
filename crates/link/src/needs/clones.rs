//! Finds the Kyverno policy whose `cloneList` copies an object of Git into another namespace.
//!
//! The catalog cannot describe these copies, because their names come from the selected objects.

use ecow::eco_format;
use kubeapi::internal::selector;
use yaml::Node;

use crate::lookup::linked::Linked;
use crate::types::{
    AssumptionBasis, ClusterResourceRef, Need, ProducedBy, ProviderEvidence, ResourceRef,
    is_literal, items_at,
};

impl Linked<'_> {
    /// Looks for a policy that selects an object with the resource's kind and name.
    pub(crate) fn cloning_policy(&self, need: Need<'_>) -> Option<ProviderEvidence> {
        // A namespaced Policy cannot copy from one namespace to another.
        let policies = self.objects_of_kind("kyverno.io", "ClusterPolicy");
        for policy in policies.filter(|policy| policy.cluster() == need.cluster) {
            let rules = policy.items(&["spec", "rules"]).iter();
            let mut generators = rules
                .filter_map(|rule| rule.get("generate"))
                .flat_map(|generate| items_at(generate, &["foreach"]).iter().chain([generate]));

            if let Some(generator) = generators.find(|it| self.clones(it, need)) {
                let reason = eco_format!("ClusterPolicy `{}` copies it", policy.identity().name);
                return Some(AssumptionBasis::Operator.because(reason, generator.span));
            }
        }
        None
    }

    fn clones(&self, generator: &Node, need: Need<'_>) -> bool {
        let Some(list) = generator.get("cloneList") else {
            return false;
        };

        let may_be_target = generator.str_at(&["namespace"]).is_some_and(|target| {
            target == need.namespace || target.contains("{{") || !is_literal(target)
        });
        let mut kinds = items_at(list, &["kinds"]).iter().filter_map(Node::as_str);
        if !may_be_target || !kinds.any(|kind| kind.rsplit('/').next() == Some(need.item.kind())) {
            return false;
        }

        let mut original = need.item.clone();
        if let ResourceRef::Object { namespace, .. } = &mut original {
            *namespace = list.str_at(&["namespace"]).unwrap_or_default().into();
        }
        let original = ClusterResourceRef::new(need.cluster, original);

        // Only a manifest shows the labels of the original.
        self.given.has(&original)
            || self.exports.producers(&original).iter().any(|export| {
                match (&export.how, self.exported(export), list.get("selector")) {
                    (ProducedBy::Manifest, Some(object), Some(labels)) => {
                        selector::matches(labels, &object.node) != Some(false)
                    }
                    _ => true,
                }
            })
    }
}
