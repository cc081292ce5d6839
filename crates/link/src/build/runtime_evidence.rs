//! Finds evidence that an operator or a workload creates a referenced object at run time.

use catalog::Usage;
use ecow::eco_format;
use model::{Component, State};

use crate::build::linked::Linked;
use crate::types::{
    AssumptionBasis, Cause, Import, NameKey, ProviderEvidence, ResourceRef, core_object,
};

/// A Kustomization with more children than this deploys several applications.
const MAX_CHILDREN_OF_APPLICATION: usize = 5;

impl Linked<'_> {
    /// Looks for a run-time creator of an object that a component refers to.
    pub(crate) fn runtime_evidence(&self, import: &Import) -> Option<ProviderEvidence> {
        match import.cause {
            Cause::Reference(Usage::Env | Usage::Volume | Usage::UnmountedVolume) => self
                .workload_evidence(import)
                .or_else(|| self.custom_resource_evidence(import)),
            Cause::Reference(Usage::Backend | Usage::ServiceAccount) => {
                self.custom_resource_evidence(import)
            }
            Cause::ServiceAccount => self.installation_evidence(import),
            _ => None,
        }
    }

    /// Whether an unrendered component has nothing but a namespace in common with a reference.
    /// Charts name objects after their release, so one application does not explain another's.
    pub(crate) fn is_bystander(&self, candidate: &Component, import: &Import) -> bool {
        let item = &import.place.item;
        let (Cause::Reference(usage), Some(consumer)) =
            (import.cause, self.component(import.component))
        else {
            return false;
        };
        let name_only = core_object(item.kind(), &"".into(), item.namespaced_name().1.into());
        if matches!(usage, Usage::Issuer | Usage::Parent) || self.is_related(candidate, &name_only)
        {
            return false;
        }
        if self.intended_name(&import.place).is_some() {
            return true;
        }
        if !candidate.key.kind.installs_chart() {
            return candidate.key != consumer.key && contains_words(&candidate.key.name, "crds");
        }
        let is_rendered_release = |component: &Component| {
            component.key.kind.installs_chart() && matches!(component.state, State::Rendered(_))
        };
        let mut children = self
            .children
            .get(import.component)
            .into_iter()
            .flatten()
            .filter_map(|at| self.component(*at));
        let is_part_of = |parent: &usize| {
            candidate.parents.contains(parent)
                && self
                    .children
                    .get(*parent)
                    .is_some_and(|all| all.len() <= MAX_CHILDREN_OF_APPLICATION)
        };
        match is_rendered_release(consumer) {
            true => !consumer.parents.iter().any(is_part_of),
            false => !is_part_of(&import.component) && children.any(is_rendered_release),
        }
    }

    /// The ServiceAccounts of a root and of the Flux Operator are part of the Flux installation.
    fn installation_evidence(&self, import: &Import) -> Option<ProviderEvidence> {
        let is_operator = import.place.item.namespaced_name()
            == (self.component(0)?.key.namespace.as_str(), "flux-operator");
        (is_operator || self.is_root(import.component)).then(|| {
            ProviderEvidence::new(
                AssumptionBasis::Bootstrap,
                "installed together with Flux",
                import.span,
            )
        })
    }

    /// Operators name the objects that they create after the custom resource, or as it specifies.
    fn custom_resource_evidence(&self, import: &Import) -> Option<ProviderEvidence> {
        let (namespace, name) = import.place.item.namespaced_name();
        let candidates = self
            .search_index()
            .undescribed
            .get(&NameKey::new(&import.place.cluster, namespace))?;
        let creator = candidates
            .iter()
            .filter_map(|id| self.world.object(*id))
            .filter(|object| {
                object.identity.kind != "Gateway"
                    || (import.place.item.kind() == "Service" && object.identity.name != name)
            })
            .find(|object| {
                contains_words(name, &object.identity.name)
                    || object
                        .node
                        .get("spec")
                        .is_some_and(|spec| has_value(spec, name))
            })?;
        let reason = eco_format!(
            "{} is a likely provider",
            ResourceRef::of(&creator.identity)
        );
        Some(ProviderEvidence::new(
            AssumptionBasis::Operator,
            reason,
            creator.node.span,
        ))
    }

    /// Jobs and controllers often generate certificates or configuration for their own component.
    fn workload_evidence(&self, import: &Import) -> Option<ProviderEvidence> {
        let component = self.component(import.component)?;
        let (kind, (_, name)) = (
            import.place.item.kind(),
            import.place.item.namespaced_name(),
        );
        // A name in the values refers to an object that the user provides.
        if component.key.name != name
            && component
                .field(&["spec", "values"])
                .is_some_and(|values| has_value(values, name))
        {
            return None;
        }
        let plural = eco_format!("{}s", kind.to_lowercase());
        let grant = self
            .exports
            .permissions
            .grants(component, import.component)
            .find(|grant| grant.creates_core(&plural))?;
        let reason = eco_format!(
            "a workload of `{}` has permission to create {kind}s",
            component.key
        );
        Some(ProviderEvidence::new(
            AssumptionBasis::Operator,
            reason,
            grant.span,
        ))
    }
}

/// Whether `words` occurs in a name, delimited by its ends or by punctuation.
fn contains_words(name: &str, words: &str) -> bool {
    name.match_indices(words).any(|(at, _)| {
        let (before, after) = (
            name.get(..at).unwrap_or_default(),
            name.get(at + words.len()..).unwrap_or_default(),
        );
        !before.ends_with(char::is_alphanumeric) && !after.starts_with(char::is_alphanumeric)
    })
}

fn has_value(node: &yaml::Node, value: &str) -> bool {
    node.as_str() == Some(value)
        || node.items().iter().any(|item| has_value(item, value))
        || node
            .entries()
            .iter()
            .any(|entry| has_value(&entry.value, value))
}
