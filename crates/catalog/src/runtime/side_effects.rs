//! Custom resources whose controllers create objects that cannot be rendered.

use crate::catalog::Catalog;
use crate::expression::Scope;
use crate::types::Resource;

/// Labels that Kubernetes adds to pods.
pub const RUNTIME_POD_LABELS: &[&str] = &[
    "apps.kubernetes.io/pod-index",
    "batch.kubernetes.io/job-completion-index",
    "batch.kubernetes.io/job-name",
    "controller-revision-hash",
    "job-name",
    "pod-template-hash",
    "statefulset.kubernetes.io/pod-name",
];

/// Whether the controller of a custom kind may create pods or Services. True for unknown kinds.
pub fn may_create_workloads(group: &str, kind: &str) -> bool {
    let catalog = Catalog::built_in();
    !catalog
        .table(|it| &it.groups_without_workloads)
        .any(|it| it == group)
        && !catalog
            .table(|it| &it.kinds_without_workloads)
            .any(|suffix| kind.ends_with(suffix))
}

/// Whether a policy or tenant may generate objects of a kind, such as RoleBindings.
pub fn may_generate(object: Resource<'_>, kind: &str) -> bool {
    Catalog::built_in().may_generate(object, kind)
}

impl Catalog {
    /// Like [`may_generate`], with the entries of the repository.
    pub fn may_generate(&self, object: Resource<'_>, kind: &str) -> bool {
        let scope = Scope {
            kind,
            ..Scope::of(object)
        };
        self.entries(object, true, |entry| entry.generates.is_some())
            .flat_map(|entry| &entry.generates)
            .any(|condition| condition.holds(scope) != Some(false))
    }

    /// Whether an object of a kind is, or by default creates, the `wanted` object of the same name.
    pub fn stands_for(&self, kind: &str, wanted: &str) -> bool {
        kind == wanted
            || wanted == "Secret" && self.table(|it| &it.secret_generators).any(|it| it == kind)
    }
}
