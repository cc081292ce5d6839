//! The resources that a controller requires to reconcile an object.
//!
//! Applying an ExternalSecret does not create its Secret: the store, the store's credentials and
//! the operator must exist too. This module completes the catalog's requirements with facts about
//! the rest of the cluster.

use catalog::{Purpose, Requirement};
use model::Object;
use yaml::Span;

use crate::build::exports::{Exports, creates_objects};
use crate::types::{Cause, ResourceRef, is_custom, resource};

/// A resource in the object's cluster without which the object cannot be reconciled.
pub(crate) struct Prerequisite {
    pub cause: Cause,
    pub item: ResourceRef,
    pub span: Span,
}

/// Returns the prerequisites of an object, including its controller.
pub(crate) fn prerequisites(
    object: &Object,
    cluster: &str,
    exports: &Exports,
) -> Vec<Prerequisite> {
    let mut found: Vec<_> = catalog::requires(resource(object))
        .into_iter()
        .filter_map(|required| resolve(required, cluster, exports))
        .collect();
    let identity = &object.identity;
    if is_custom(&identity.group) && creates_objects(object) {
        found.push(Prerequisite {
            cause: Cause::Controller,
            item: ResourceRef::Crd {
                group: identity.group.clone(),
                kind: identity.kind.clone(),
            },
            span: object.node.span,
        });
    }
    found
}

fn resolve(required: Requirement, cluster: &str, exports: &Exports) -> Option<Prerequisite> {
    let cause = match required.purpose {
        Purpose::Credentials => Cause::Credentials,
        Purpose::Upstream => Cause::Upstream,
        Purpose::Store => Cause::Store,
        Purpose::Issuer => Cause::Issuer,
        // The class of a statically provisioned volume does not have to exist.
        Purpose::Class if exports.has_volume_of(cluster, &required.name) => return None,
        Purpose::Class => Cause::Class,
    };
    // If a controller flag sets the namespace, infer it from the only Secret of that name.
    let namespace = required
        .namespace
        .or_else(|| exports.unique_secret_namespace(cluster, &required.name))?;
    Some(Prerequisite {
        cause,
        item: ResourceRef::Object {
            group: required.group,
            kind: required.kind,
            namespace,
            name: required.name,
        },
        span: required.span,
    })
}
