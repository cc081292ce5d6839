//! The conditions under which Flux's controllers delete an object.

use model::{Component, Identity, Object, Spec};

use crate::{Compared, Fate, Pair, Retention};

const HELM_POLICY: &str = "helm.sh/resource-policy";

/// Whether an object is a Namespace.
pub fn is_namespace(identity: &Identity) -> bool {
    identity.kind == "Namespace" && identity.group.is_empty()
}

/// Whether an object is a CustomResourceDefinition.
pub fn is_crd(identity: &Identity) -> bool {
    identity.kind == "CustomResourceDefinition" && identity.group == "apiextensions.k8s.io"
}

/// Whether deleting an object can destroy state that reverting the commit does not restore.
pub fn holds_data(identity: &Identity) -> bool {
    catalog::lifecycle::holds_data(&identity.group, &identity.kind)
}

pub(crate) fn is_chart_crd(object: &Object) -> bool {
    object
        .template
        .as_ref()
        .is_some_and(|file| file.definitions)
}

/// Returns the fate of an object that a remaining component stops rendering.
pub(crate) fn on_removal(base: &Component, head: &Component, object: &Object) -> Fate {
    if base.cluster != head.cluster {
        Fate::Orphaned(Retention::OtherCluster)
    } else if !head.prunes() && !prunes_with_old_spec(base, head) {
        Fate::Orphaned(Retention::PruneOff)
    } else {
        on_prune(base, object)
    }
}

/// Whether a component turns pruning off, but can reconcile the new commit before its parent has
/// applied that. A change of `path` or source takes effect together with `prune`.
pub fn prunes_with_old_spec(base: &Component, head: &Component) -> bool {
    base.prunes() && !head.prunes() && base.path() == head.path() && base.source == head.source
}

/// Returns the fate of an object whose owner is deleted.
pub(crate) fn on_teardown(owner: &Component, object: &Object) -> Fate {
    let policy = owner.field(&["spec", "deletionPolicy"]);
    match policy.and_then(|node| node.as_str()) {
        Some("Orphan") => Fate::Orphaned(Retention::DeletionPolicy),
        None | Some("MirrorPrune") if !owner.prunes() => Fate::Orphaned(Retention::PruneOff),
        _ => on_prune(owner, object),
    }
}

fn on_prune(owner: &Component, object: &Object) -> Fate {
    let marks: &[_] = match owner.spec {
        Spec::Kustomization(_) => &[
            ("kustomize.toolkit.fluxcd.io/prune", "disabled"),
            ("kustomize.toolkit.fluxcd.io/reconcile", "disabled"),
            ("kustomize.toolkit.fluxcd.io/ssa", "Ignore"),
        ],
        Spec::ResourceSet(_) => &[("fluxcd.controlplane.io/prune", "disabled")],
        Spec::HelmRelease(_) => return on_uninstall(object),
    };
    let mark = marks
        .iter()
        .find(|(key, value)| object.is_marked(key, value));
    mark.map_or(Fate::Deleted, |(key, value)| {
        Fate::Orphaned(Retention::Marked(key, value))
    })
}

fn on_uninstall(object: &Object) -> Fate {
    if is_chart_crd(object) {
        Fate::Orphaned(Retention::ChartCrd)
    } else if object.hook().is_some() {
        Fate::Orphaned(Retention::Hook)
    } else if object.annotation(HELM_POLICY) == Some("keep") {
        Fate::Orphaned(Retention::Marked(HELM_POLICY, "keep"))
    } else {
        Fate::Deleted
    }
}

/// Names the changed property that makes helm-controller uninstall a release and install it again.
pub fn reinstall_reason(base: &Component, head: &Component) -> Option<&'static str> {
    let names = [
        "target namespace",
        "storage namespace",
        "release name",
        "chart name",
    ];
    let values = release_target(base)?.into_iter().zip(release_target(head)?);
    names
        .into_iter()
        .zip(values)
        .find_map(|(name, (old, new))| (old? != new?).then_some(name))
}

fn release_target(release: &Component) -> Option<[Option<String>; 4]> {
    let spec = release.release()?;
    let storage = release
        .field(&["spec", "storageNamespace"])
        .and_then(|node| node.text());
    let name = match (&spec.release_name, &spec.target_namespace) {
        (Some(name), _) => name.to_string(),
        (None, Some(target)) => format!("{target}-{}", release.key.name),
        (None, None) => release.key.name.to_string(),
    };
    let mut objects = release.objects().iter();
    let chart = objects.find_map(|object| object.template.as_ref()?.path.split_once('/'));
    Some([
        release.default_namespace().map(ToString::to_string),
        Some(storage.unwrap_or(&release.key.namespace).to_string()),
        Some(name),
        chart.map(|(name, _)| name.to_owned()),
    ])
}

impl Compared<'_> {
    /// Whether the owner deletes and recreates the object if the API server rejects its update.
    pub fn recreates(&self, pair: &Pair) -> bool {
        let is_marked = |key| {
            let versions = [self.base.object(pair.base), self.head.object(pair.head)];
            versions
                .into_iter()
                .flatten()
                .any(|object| object.is_marked(key, "enabled"))
        };
        match self
            .head
            .component(pair.head.component())
            .map(|owner| &owner.spec)
        {
            Some(Spec::Kustomization(spec)) => {
                spec.force || is_marked("kustomize.toolkit.fluxcd.io/force")
            }
            Some(Spec::ResourceSet(_)) => is_marked("fluxcd.controlplane.io/force"),
            // `upgrade.force` replaces the object with a PUT, which is validated like any update.
            Some(Spec::HelmRelease(_)) | None => false,
        }
    }
}
