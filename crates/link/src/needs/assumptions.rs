//! Adds the assumptions that resolve deadlocks, and lists all assumptions for reports.

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};

use crate::lookup::linked::Linked;
use crate::types::{
    Assumption, AssumptionBasis, ClusterResourceRef, EdgeKind, Event, Import, Need,
    ProviderEvidence, Reason,
};

/// The reason of an assumption that only a declaration supports, against the cluster's record.
const ONLY_DECLARED: &str = "declared under `externals`, but absent from the cluster's record";

impl Linked<'_> {
    /// Returns the assumptions of the analysis, weakest evidence first.
    pub fn assumptions(&self) -> &[Assumption] {
        &self.assumptions
    }

    /// Assumes the resources in deadlocks that the bootstrap provides before their rendered
    /// producer does. Returns whether there are new ones.
    pub(crate) fn assume_in_deadlocks(&mut self) -> bool {
        if self.config.strict {
            return false;
        }

        let mut found = Vec::new();
        for deadlock in self.graph.deadlocks() {
            let members = &deadlock.members;
            let edges = members.iter().flat_map(|event| self.graph.needs_of(*event));

            for edge in edges.filter_map(|edge| self.graph.get(*edge)) {
                // Only an edge between two members is a part of the cycle.
                let mut producers = edge.producers.iter().map(|producer| producer.event);
                if let Some(producer) = producers.find(|event| members.binary_search(event).is_ok())
                {
                    let (waiting, awaited) = (self.graph.key(edge.event), self.graph.key(producer));
                    found.extend(self.met_by_bootstrap(&edge.reason, waiting, awaited));
                }
            }
        }

        let before = self.assumed.len();
        self.assumed.extend(found);
        self.assumed.len() > before
    }

    /// Returns the resource that an edge waits for, if there is evidence that the bootstrap creates it.
    fn met_by_bootstrap(
        &self,
        reason: &Reason,
        waiting: Option<&Event>,
        awaited: Option<&Event>,
    ) -> Option<(ClusterResourceRef, ProviderEvidence)> {
        match reason.why {
            EdgeKind::Import | EdgeKind::HealthCheck => {
                let import = &self.imports[reason.import?];
                Some((import.place.clone(), self.evidence_before_producer(import)?))
            }
            // What the bootstrap applies beside a root does not wait for that root.
            EdgeKind::AppliedBy if self.is_root(awaited?.owner()?) => {
                let child = self.component(waiting?.owner()?)?;
                let resource = ClusterResourceRef::of_component(child);
                let evidence = self.bootstrap_evidence(Need::new(&resource, &[]))?;
                (!child.key.kind.installs_chart()).then_some((resource, evidence))
            }
            _ => None,
        }
    }

    /// Lists the assumptions, with one entry for all CRDs of a group.
    pub(crate) fn list_assumptions(&self) -> Vec<Assumption> {
        let mut listed = BTreeMap::new();
        for (resource, evidence) in &self.assumed {
            let claim = claim(resource);
            listed
                .entry((evidence.basis, claim.clone()))
                .or_insert_with(|| assumption(Some(resource), claim, evidence));
        }

        for (component, evidence) in &self.assumed_variables {
            let claim = eco_format!("all variables of `{}` are defined", self.name(*component));
            listed
                .entry((evidence.basis, claim.clone()))
                .or_insert_with(|| assumption(None, claim, evidence));
        }

        for (index, import) in self.imports.iter().enumerate() {
            if let Some(evidence) = self.assumed.get(&import.place)
                && let Some(assumption) = listed.get_mut(&(evidence.basis, claim(&import.place)))
            {
                assumption.imports.push(index);
            } else if self.is_only_declared(import) {
                let evidence = AssumptionBasis::Bootstrap.because(ONLY_DECLARED, import.span);
                let claim = claim(&import.place);
                listed
                    .entry((evidence.basis, claim.clone()))
                    .or_insert_with(|| Assumption {
                        is_only_declared: true,
                        ..assumption(Some(&import.place), claim, &evidence)
                    })
                    .imports
                    .push(index);
            }
        }

        listed.into_values().collect()
    }

    /// Whether `externals` satisfies an import that neither the record nor Git does.
    fn is_only_declared(&self, import: &Import) -> bool {
        let (given, resource) = (&self.given, &import.place);

        !self.config.strict
            && given.recorded.lacks(resource)
            && given.is_declared(resource)
            && !given.has_bootstrap(resource)
            && !given.recorded.has_schema(resource)
            && !resource.item.is_undecided()
            && self.exports.producers(resource).is_empty()
            && self.is_checked(import)
            && !self.is_missing(import)
    }
}

fn assumption(
    resource: Option<&ClusterResourceRef>,
    claim: EcoString,
    evidence: &ProviderEvidence,
) -> Assumption {
    Assumption {
        resource: resource.cloned(),
        claim,
        evidence: evidence.clone(),
        imports: Vec::new(),
        is_only_declared: false,
    }
}

fn claim(resource: &ClusterResourceRef) -> EcoString {
    match resource.item.defined_group() {
        Some(group) => eco_format!("the CRDs of `{group}` exist"),
        None => eco_format!("{} exists", resource.item),
    }
}
