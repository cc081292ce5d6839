//! Reports the objects with an identity of their own, whose tokens the default RBAC of Flux 2.10 no
//! longer lets the controllers request.

use link::{Deployed, Linked};
use validation::internal::flux_controller;
use yaml::Node;

use super::installers;
use crate::message::message;
use crate::query::rbac::strings;
use crate::{ChangeSet, Sink, Status, phrases};

const RBAC: &str = "rbac.authorization.k8s.io";

pub(super) fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let linked = change.head;
    let (base, head) = (change.base.world.versions, linked.world.versions);
    let loses_permission = base.flux < 10 && head.flux >= 10 && !head.flux_is_guess;
    // The operator manages this permission itself.
    if !loses_permission || installers(linked).range().is_some() {
        return;
    }

    let bindings: Vec<_> = ["ClusterRoleBinding", "RoleBinding"]
        .into_iter()
        .flat_map(|kind| linked.objects_of_kind(RBAC, kind))
        .filter(|binding| binding.cluster().is_empty() && may_grant_tokens(linked, *binding))
        .collect();

    let kinds = link::internal::kinds(linked).filter(|(group, _)| kubeapi::is_flux(group));
    for object in kinds.flat_map(|(group, kind)| linked.objects_of_kind(group, kind)) {
        let Some(account) = own_identity(object) else {
            continue;
        };
        if bindings.iter().any(|binding| applies_to(*binding, object)) {
            continue;
        }

        let name = phrases::object(object.identity());
        let message =
            message!("Flux 2.10 may not request a token for the ServiceAccount of {name}");
        sink.report_object(object, message)
            .at(account.span)
            .status(Some(Status::Transition))
            .detail("its default RBAC lacks `create` on `serviceaccounts/token`")
            .help("bind a role with that permission to the controller's ServiceAccount")
            .done();
    }
}

/// Whether the role of a binding covers tokens after the upgrade.
fn may_grant_tokens(linked: &Linked<'_>, binding: Deployed<'_>) -> bool {
    let reference = |key| binding.string(&["roleRef", key]).unwrap_or_default();
    let (kind, name) = (reference("kind"), reference("name"));
    // `--flux-version` stands for a commit that replaces Flux's own role too.
    if linked.world.versions.replaces_flux_crds && name.starts_with("crd-controller") {
        return false;
    }

    let namespace = if kind == "Role" {
        binding.namespace()
    } else {
        ""
    };
    let Some(role) = linked.find_object("", RBAC, kind, namespace, name) else {
        return matches!(name, "cluster-admin" | "admin" | "edit");
    };
    role.items(&["rules"]).iter().any(|rule| {
        let lists =
            |key: &str, wanted: &str| strings(rule, key).any(|it| it == "*" || it == wanted);
        lists("apiGroups", "")
            && lists("resources", "serviceaccounts/token")
            && lists("verbs", "create")
    })
}

/// Whether a binding includes the controller and the namespace of an object.
fn applies_to(binding: Deployed<'_>, object: Deployed<'_>) -> bool {
    if binding.identity().kind == "RoleBinding" && binding.namespace() != object.namespace() {
        return false;
    }

    let identity = object.identity();
    let controller = flux_controller(&identity.group, &identity.kind).unwrap_or_default();
    binding
        .items(&["subjects"])
        .iter()
        .filter_map(|subject| subject.str_at(&["name"]))
        .any(|name| name.contains(controller) || name.starts_with("system:serviceaccounts"))
}

/// Returns the ServiceAccount with which an object authenticates to a cloud provider.
///
/// kustomize-controller and helm-controller are cluster admins, so their kinds are not affected.
fn own_identity(object: Deployed<'_>) -> Option<&Node> {
    let spec = object.object.node.get("spec")?;
    let has_provider = spec.str_at(&["provider"]).is_some_and(|it| it != "generic");
    let is_cloud = has_provider || object.identity().kind == "Provider";
    if !is_cloud || !object.cluster().is_empty() {
        return None;
    }
    spec.get("serviceAccountName")
}
