//! Finds who is affected if an object is deleted and soon created again.
//!
//! Only the kinds that are listed here can be harmless. Any other object is affected itself.

use link::Deployed;
use link::internal::resource;
use model::{Component, Object};
use transition::internal::may_hold_data;
use yaml::Node;

use super::data::is_restorable;
use super::flux;
use crate::ChangeSet;
use crate::query::readers::{Input, Readers};

const RBAC: &str = "rbac.authorization.k8s.io";

/// The effects of recreating objects of the base.
pub(crate) struct Recreation<'c, 'a> {
    change: &'c ChangeSet<'a>,
    readers: Readers<'a>,
}

impl<'c, 'a> Recreation<'c, 'a> {
    pub fn new(change: &'c ChangeSet<'a>) -> Self {
        Recreation {
            change,
            readers: Readers::new(change.head),
        }
    }

    /// Returns the objects that stop, lose data or miss `old` in the meantime, with repetitions.
    pub fn affected(&self, old: Deployed<'a>) -> Vec<&'a Object> {
        let (identity, base) = (old.identity(), self.change.base);
        if self.has_state(old) || flux::consequence(base.world, old.component, old.object).is_some()
        {
            return vec![old.object];
        }

        match (identity.group.as_str(), identity.kind.as_str()) {
            ("", kind @ ("ConfigMap" | "Secret" | "ServiceAccount")) => {
                let input = Input {
                    cluster: old.cluster(),
                    kind,
                    namespace: old.namespace(),
                    name: &identity.name,
                };
                let mut users = self.users(input);
                if self.readers.of(input).is_empty() {
                    users.extend(self.api_clients(old));
                }
                users
            }
            (RBAC, "RoleBinding" | "ClusterRoleBinding") => self.subjects(old),
            (RBAC, "Role") => {
                let bindings = self.change.head.objects_of_kind(RBAC, "RoleBinding");
                bindings
                    .filter(|it| it.cluster() == old.cluster() && it.namespace() == old.namespace())
                    .filter(|it| it.string(&["roleRef", "name"]) == Some(identity.name.as_str()))
                    .flat_map(|binding| self.subjects(binding))
                    .collect()
            }
            // The objects that it deletes in turn are checked themselves.
            _ if self
                .component(old.object)
                .is_some_and(Component::is_rendered) =>
            {
                Vec::new()
            }
            _ if self.is_at_rest(old.object) => Vec::new(),
            _ => vec![old.object],
        }
    }

    /// Whether an object may have contents that neither Git nor a controller restores.
    fn has_state(&self, old: Deployed<'_>) -> bool {
        // A Secret that refers to another one is a copy of it.
        let is_copy = || {
            let mut imports = self.change.base.imports_of(old.owner());
            old.identity().kind == "Secret"
                && imports.any(|(_, it)| {
                    it.place.item.kind() == "Secret" && it.objects.contains(&old.id.index())
                })
        };

        old.object
            .is_marked("kustomize.toolkit.fluxcd.io/ssa", "Merge")
            || may_hold_data(self.change.catalog, old.object)
                && !is_restorable(old.object)
                && !is_copy()
    }

    /// Returns the component that a Flux object defines in the base.
    fn component(&self, object: &Object) -> Option<&'a Component> {
        if !kubeapi::is_flux(&object.identity.group) {
            return None;
        }
        let mut components = self.change.base.world.components.iter();
        components.find(|it| {
            it.object
                .as_ref()
                .is_some_and(|own| own.identity == object.identity)
        })
    }

    /// Whether an object is a workload without lasting pods.
    fn is_at_rest(&self, object: &Object) -> bool {
        let identity = &object.identity;
        match (identity.group.as_str(), identity.kind.as_str()) {
            ("batch", "CronJob") => true,
            ("apps", _) if !catalog::internal::is_active(resource(object)) => {
                let scalers = self.change.head.autoscalers();
                !scalers.iter().any(|it| it.target.identity() == identity)
            }
            _ => false,
        }
    }

    /// Returns the lasting users of an input. A component that is not rendered may have some.
    fn users(&self, input: Input<'a>) -> Vec<&'a Object> {
        let mut users = self.readers.of(input).to_vec();
        users.retain(|user| !self.is_at_rest(user));

        for component in &self.change.head.world.components {
            let target = component
                .default_namespace()
                .or(component.namespace_override());
            if !component.is_rendered() && target.is_some_and(|it| it == input.namespace) {
                users.extend(component.object.as_deref());
            }
        }
        users
    }

    /// Returns who may use an input that no manifest refers to, or the input itself for a client
    /// that Git does not show.
    fn api_clients(&self, old: Deployed<'a>) -> Vec<&'a Object> {
        // A recreated ServiceAccount invalidates its tokens. Charts create one whether or not it is used.
        if old.identity().kind == "ServiceAccount" {
            return Vec::from_iter(old.object.template.is_none().then_some(old.object));
        }

        // The control plane reads these, such as `aws-auth`, without which nodes lose their access.
        if matches!(old.namespace(), "kube-system" | "kube-public") {
            return vec![old.object];
        }

        // A controller reads its settings through the API, for which it has a ServiceAccount of its own.
        self.readers
            .inputs()
            .filter(|it| it.cluster == old.cluster() && it.namespace == old.namespace())
            .filter(|it| it.kind == "ServiceAccount" && it.name != "default")
            .flat_map(|account| self.readers.of(account).iter().copied())
            .filter(|user| user.identity.group == "apps" && !self.is_at_rest(user))
            .collect()
    }

    /// Returns the lasting users of a binding, or the binding itself for a subject that Git does not show.
    fn subjects(&self, binding: Deployed<'a>) -> Vec<&'a Object> {
        let users = |subject: &'a Node| {
            let account = Input {
                cluster: binding.cluster(),
                kind: subject.str_at(&["kind"])?,
                namespace: subject
                    .str_at(&["namespace"])
                    .unwrap_or(binding.namespace()),
                name: subject.str_at(&["name"])?,
            };
            (!self.readers.of(account).is_empty()).then(|| self.users(account))
        };

        let subjects = binding.items(&["subjects"]).iter();
        subjects
            .flat_map(|it| users(it).unwrap_or_else(|| vec![binding.object]))
            .collect()
    }
}
