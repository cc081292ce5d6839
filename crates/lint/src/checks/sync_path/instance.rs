//! The harmless edits of a FluxInstance, and of a HelmRelease that installs Flux.

use link::items_at;
use model::Object;
use transition::internal::Sides;
use yaml::{Node, Span};

use super::controller::{is_regular_image, is_regular_update, without_official_registry};
use super::edits::{self, FieldEdit};
use super::installation::Installation;
use super::members::{HELM_CONTROLLER, KUSTOMIZE_CONTROLLER, SOURCE_CONTROLLER, SyncPath};
use super::{Hazard, controller, objects, polling};
use crate::message::message;
use crate::phrases;

/// The manifests that the operator's chart names by default.
const OFFICIAL_ARTIFACT: &str = "ghcr.io/controlplaneio-fluxcd/flux-operator-manifests";

pub(super) fn hazards(instance: Sides<&Object>, path: &SyncPath<'_>) -> Vec<Hazard> {
    match (
        instance.base.node.get("spec"),
        instance.head.node.get("spec"),
    ) {
        (Some(base), Some(head)) => of_spec(Sides { base, head }, path),
        _ => Vec::new(),
    }
}

/// Returns the hazards of a release, except those that the objects of its chart show.
pub(super) fn release_hazards(release: Sides<&Object>, paths: Sides<&SyncPath<'_>>) -> Vec<Hazard> {
    let identity = &release.head.identity;
    let has_target = release
        .base
        .node
        .path(&["spec", "targetNamespace"])
        .is_some();

    // helm-controller uninstalls a release whose name or namespaces change.
    let mut edits = edits::between(&release.base.node, &release.head.node);
    edits.retain(|edit| match edit.path.as_slice() {
        ["spec", "releaseName"] => has_target || !edit.keeps(&identity.name),
        ["spec", "storageNamespace"] => !edit.keeps(&identity.namespace),
        ["spec", "targetNamespace"] => {
            // The default name of a release starts with its target namespace.
            !edit.keeps(&identity.namespace)
                || release.head.node.path(&["spec", "releaseName"]).is_none()
        }
        _ => false,
    });
    let mut hazards: Vec<_> = edits.iter().map(FieldEdit::hazard).collect();

    let base = paths
        .base
        .unrendered_values(release.base)
        .and_then(|it| it.get("instance"));
    let head = paths
        .head
        .unrendered_values(release.head)
        .and_then(|it| it.get("instance"));
    if let (Some(base), Some(head)) = (base, head) {
        hazards.extend(of_spec(Sides { base, head }, paths.head));
    }
    hazards
}

fn of_spec(spec: Sides<&Node>, path: &SyncPath<'_>) -> Vec<Hazard> {
    let mut hazards = Vec::new();
    let mut generating = None;

    for edit in edits::between(spec.base, spec.head) {
        match edit.path.as_slice() {
            ["sync" | "kustomize", ..] => generating = Some(first_new_item(&edit)),
            ["components"] => hazards.extend(lost_controllers(spec, edit.span)),
            _ if is_harmless(&edit) => {}
            _ => hazards.push(edit.hazard()),
        }
    }

    if let Some(span) = generating {
        hazards.extend(of_created_objects(spec, span, path));
    }
    hazards
}

/// Returns the location of the first item that an edit adds to a list, or else of the edit.
fn first_new_item(edit: &FieldEdit<'_>) -> Span {
    let old = edit.old.map_or(&[][..], Node::items);
    let mut new = edit.new.into_iter().flat_map(Node::items);
    new.find(|item| !old.contains(item))
        .map_or(edit.span, |item| item.span)
}

fn is_harmless(edit: &FieldEdit<'_>) -> bool {
    let (old, new) = (edit.old_text(), edit.new_text());

    match edit.path.as_slice() {
        ["wait" | "migrateResources"] | ["cluster", "size"] => true,
        // The main controllers keep the objects that have no shard.
        ["sharding", "shards"] => edit.only_adds(),
        ["sharding", ..] => edit.old.is_none(),
        ["commonMetadata", ..] => objects::is_harmless_metadata(edit),
        ["distribution", "version"] => {
            is_regular_update(old.unwrap_or("2.x"), new.unwrap_or("2.x"))
        }
        ["distribution", "registry"] => {
            edit.keeps("ghcr.io/fluxcd") || edit.is_equal_by(without_official_registry)
        }
        ["distribution", "variant"] => edit.keeps("upstream-alpine"),
        ["distribution", "artifact"] => {
            let old = old
                .unwrap_or(OFFICIAL_ARTIFACT)
                .trim_start_matches("oci://");
            let new = new
                .unwrap_or(OFFICIAL_ARTIFACT)
                .trim_start_matches("oci://");
            let is_latest = new.trim_end_matches(":latest") == OFFICIAL_ARTIFACT;
            is_regular_image(old, new) || (is_latest && old.starts_with(OFFICIAL_ARTIFACT))
        }
        ["cluster", "domain"] => edit.keeps("cluster.local"),
        ["cluster", "type"] => edit.keeps("kubernetes"),
        // The policies are evaluated together. The lockdown exempts the root, and other rules
        // check the tenants.
        [
            "cluster",
            "networkPolicy" | "multitenant" | "tenantDefaultServiceAccount",
        ] => true,
        ["cluster", "objectLevelWorkloadIdentity"] => old != Some("true"),
        // A new release of the chart writes out further defaults.
        _ => ["", "false", "default"]
            .iter()
            .any(|default| edit.keeps(default)),
    }
}

fn lost_controllers(spec: Sides<&Node>, span: Span) -> Vec<Hazard> {
    let installs = |spec: &Node, name: &str| {
        let listed = items_at(spec, &["components"]);
        listed.is_empty()
            || listed
                .iter()
                .any(|it| it.unknown || it.as_str() == Some(name))
    };

    let mut hazards = Vec::new();
    for name in [SOURCE_CONTROLLER, KUSTOMIZE_CONTROLLER, HELM_CONTROLLER] {
        if installs(spec.base, name) && !installs(spec.head, name) {
            let mut hazard = Hazard::new(message!("loses the component `{name}`"), span);
            if name != HELM_CONTROLLER {
                hazard = hazard.certain("the Flux Operator deletes this controller");
            }
            hazards.push(hazard);
        }
    }
    hazards
}

/// Compares the objects that the operator creates, as if Git had them.
fn of_created_objects(spec: Sides<&Node>, span: Span, path: &SyncPath<'_>) -> Vec<Hazard> {
    let old = Installation::new(spec.base, path.namespace);
    let new = Installation::new(spec.head, path.namespace);
    let mut hazards = Vec::new();

    let mut patches = old.unevaluated.iter().zip(&new.unevaluated);
    if old.unevaluated.len() != new.unevaluated.len()
        || patches.any(|(old, new)| !old.same_value(new))
    {
        hazards.push(Hazard::new(
            message!("changes a patch whose effect is unknown"),
            span,
        ));
    }
    if spec.base.get("sync").is_none() && spec.head.get("sync").is_some() {
        hazards.push(Hazard::new(message!("gains `sync`"), span));
    }

    for base in &old.objects {
        let name = phrases::object(&base.identity);
        let Some(head) = new.objects.iter().find(|it| it.identity == base.identity) else {
            hazards.push(Hazard::new(message!("no longer creates {name}"), span));
            continue;
        };

        let mut found = match base.identity.kind.as_str() {
            "Deployment" => controller::hazards(Sides { base, head }, path),
            _ => objects::hazards(Sides { base, head }),
        };
        let paths = Sides {
            base: path,
            head: path,
        };
        found.extend(polling::hazard(Sides { base, head }, paths));
        hazards.extend(found.into_iter().map(|hazard| Hazard {
            action: message!("{} in {name}", hazard.action),
            span,
            // A patch that is not evaluated may make up for it.
            failure: hazard.failure.filter(|_| new.unevaluated.is_empty()),
        }));
    }
    hazards
}
