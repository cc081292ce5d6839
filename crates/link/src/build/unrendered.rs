//! Determines which resources unrendered components may provide.

use model::{Component, Identity, Problem, State};

use crate::build::linked::Linked;
use crate::types::{ClusterResourceRef, Import, Phase, ResourceRef, UnrenderedKind};

impl Linked<'_> {
    /// Returns the component that would provide an import if its build did not fail.
    pub fn failed_producer(&self, import: &Import) -> Option<usize> {
        let ResourceRef::Object {
            group,
            kind,
            namespace,
            name,
        } = &import.place.item
        else {
            return None;
        };
        // An enclosing kustomization may set the namespace.
        let is_imported = |lost: &Identity| {
            lost.group == *group
                && lost.kind == *kind
                && lost.name == *name
                && (lost.namespace == *namespace || lost.namespace.is_empty())
        };
        self.component_index()
            .losing(name)
            .iter()
            .copied()
            .find(|at| {
                let problems = self.component(*at).map_or(&[][..], |c| &c.problems);
                problems.iter().any(|problem| match problem {
                    Problem::Build { lost, .. } => lost.iter().any(is_imported),
                    _ => false,
                })
            })
    }

    /// Returns the unrendered component that is assumed to provide an import.
    pub fn assumed_producer(&self, import: &Import) -> Option<usize> {
        self.assumed.get(&import.place)?.producer
    }

    /// Returns the unrendered components that may create a resource. If there are any, the
    /// resource is not certain to be missing.
    ///
    /// Kustomizations and charts from Git or a bucket often contain Flux objects. Packaged
    /// charts are assumed to contain none.
    pub fn possible_producers(&self, resource_ref: &ClusterResourceRef) -> Vec<usize> {
        self.unrendered(
            &resource_ref.cluster,
            UnrenderedKind::of(&resource_ref.item),
        )
    }

    /// Whether the initial state of a cluster is known. It is unknown for `kubeConfig` targets.
    pub fn is_known(&self, cluster: &str) -> bool {
        cluster.is_empty()
    }

    /// Returns the unrendered components whose name, chart or source matches the imported CRD's
    /// group, such as `cert-manager` for `acme.cert-manager.io`.
    pub fn likely_installers(&self, import: &Import) -> Vec<usize> {
        let ResourceRef::Crd { group, .. } = &import.place.item else {
            return Vec::new();
        };
        let Some(owner) = owner(group) else {
            return Vec::new();
        };
        let named = self
            .component_index()
            .incomplete_named_after(&import.place.cluster, owner);
        let is_in_time = |at: &usize| import.phase != Phase::Start || *at != import.component;
        named.iter().copied().filter(is_in_time).collect()
    }

    pub(crate) fn unrendered(&self, cluster: &str, category: UnrenderedKind) -> Vec<usize> {
        let mut found = self.component_index().incomplete(cluster).to_vec();
        if category == UnrenderedKind::Flux {
            found.retain(|at| self.component(*at).is_some_and(may_contain_flux_objects));
        }
        found
    }

    /// Returns the unrendered components that may satisfy an import. A component cannot provide
    /// a resource that it requires to start.
    pub fn possible_producers_of(&self, import: &Import) -> Vec<usize> {
        let mut candidates = self.possible_producers(&import.place);
        if import.phase == Phase::Start {
            candidates.retain(|candidate| *candidate != import.component);
        }
        candidates
    }
}

/// Whether a component may create objects that are not rendered. A failed component still lists
/// the objects that could be read.
pub(crate) fn has_unknown_objects(component: &Component) -> bool {
    match &component.state {
        State::Opaque(_) | State::Partial(..) => true,
        // The objects of the failing entries are missing.
        State::Failed(would) => would.objects.is_empty() || component.problems.iter().any(is_build),
        State::Rendered(_) => false,
    }
}

fn is_build(problem: &Problem) -> bool {
    matches!(problem, Problem::Build { .. })
}

/// Returns the second-level domain of an API group, unless it is too short to be distinctive or
/// belongs to Kubernetes.
fn owner(group: &str) -> Option<&str> {
    let owner = group.rsplit('.').nth(1)?;
    (owner.len() >= 4 && !owner.ends_with("k8s") && owner != "kubernetes").then_some(owner)
}

fn may_contain_flux_objects(component: &Component) -> bool {
    let source = component.spec.source();
    !component.key.kind.installs_chart()
        || source.is_some_and(|s| s.kind == "GitRepository" || s.kind == "Bucket")
}
