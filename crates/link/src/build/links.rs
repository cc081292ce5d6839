//! Completes the references in the catalog with facts about the rest of the cluster.

use catalog::internal::{Link, Strength, Target};
use catalog::{Purpose, pods};
use ecow::EcoString;
use kubeapi::Scope;
use model::{Component, Object, ObjectId, RenderedEntrypoint};
use yaml::{Node, Span};

use crate::build::exports::Exports;
use crate::types::{
    Cause, ClusterResourceRef, Declared, KindKey, ProducedBy, ResourceRef, has_value, is_custom,
    is_typo, items_at, object_id, resource,
};

/// The namespace of a [`Mention`] whose field does not determine one.
pub(crate) const ANY_NAMESPACE: &str = "*";

/// A name that may refer to an object, and that no rendered object has.
pub(crate) struct Mention {
    pub component: usize,
    /// The index of the object, or `None` for the values of a release.
    pub object: Option<usize>,
    pub resource: ClusterResourceRef,
    pub span: Span,
}

/// Reads the references of the objects of one component.
#[derive(Clone, Copy)]
pub(crate) struct Links<'a> {
    pub world: &'a RenderedEntrypoint,
    pub exports: &'a Exports,
    pub component: &'a Component,
    /// Its effective values, if it is a release.
    pub values: Option<&'a Node>,
}

impl<'a> Links<'a> {
    pub fn is_cluster_scoped(&self, group: &str, kind: &str) -> bool {
        match self.exports.scope(&self.component.cluster, group, kind) {
            Some(scope) => scope == Scope::Cluster,
            None => self.exports.catalog.is_cluster_scoped(group, kind),
        }
    }

    /// Returns the declared references of an object. One whose namespace is unknown is a mention.
    pub fn of(&self, object: &'a Object) -> Vec<Link<'a>> {
        let (exports, cluster) = (self.exports, &self.component.cluster);
        let scopes = |group: &str, kind: &str| self.is_cluster_scoped(group, kind);
        let mut links = exports.catalog.links(resource(object), &scopes);
        // The class of a statically provisioned volume does not have to exist.
        links.retain(|Link { target, .. }| {
            target.kind != "StorageClass" || !exports.has_volume_of(cluster, &target.name)
        });
        for link in links.iter_mut().filter(|it| it.target.namespace.is_none()) {
            let target = &mut link.target;
            if target.kind == "Secret" {
                target.namespace = (self.resource_namespace(object))
                    .or_else(|| exports.unique_secret_namespace(cluster, &target.name));
            }
            if target.namespace.is_none() {
                link.strength = Strength::Mention;
            }
        }
        links
    }

    /// Returns the namespace from which the controller of a cluster-scoped object reads Secrets.
    fn resource_namespace(&self, object: &Object) -> Option<EcoString> {
        let identity = &object.identity;
        let key = KindKey::new(&self.component.cluster, &identity.group, &identity.kind);
        self.exports.controllers_of(&key).iter().find_map(|export| {
            let workload = self
                .world
                .object(object_id(export.component, export.object?))?;
            let containers = items_at(pods::template(resource(workload))?.spec, &["containers"]);
            let flag = (containers.iter().flat_map(|it| items_at(it, &["args"])))
                .filter_map(|arg| arg.as_str()?.strip_prefix("--cluster-resource-namespace="))
                .next_back()?;
            Some(match flag.starts_with("$(") {
                true => workload.identity.namespace.clone(),
                false => flag.into(),
            })
        })
    }

    /// Returns the objects that the names of fields suggest: in a custom resource, or in the values
    /// of a release if `node` is these.
    pub fn suggested(&self, object: &Object, node: &Node, namespace: &str) -> Vec<Target> {
        let owner = catalog::Resource {
            namespace,
            ..resource(object)
        };
        let scopes = |group: &str, kind: &str| self.is_cluster_scoped(group, kind);
        self.exports.catalog.suggested(owner, node, &scopes)
    }

    /// Returns the resource that a target names.
    pub fn resource(&self, target: &Target) -> ClusterResourceRef {
        let item = match (target.group.as_str(), target.kind.as_str()) {
            ("", "Namespace") => ResourceRef::Namespace(target.name.clone()),
            _ => ResourceRef::Object {
                group: target.group.clone(),
                kind: target.kind.clone(),
                namespace: target.namespace.clone().unwrap_or(ANY_NAMESPACE.into()),
                name: target.name.clone(),
            },
        };
        ClusterResourceRef::new(&self.component.cluster, item)
    }

    /// Whether the mere absence of a reference's target gives a user nothing to act on.
    pub fn is_mention(&self, object: &Object, link: &Link<'_>) -> bool {
        let Target {
            group, kind, name, ..
        } = &link.target;
        let is_left_in_chart =
            || object.template.is_some() && !self.values.is_some_and(|all| has_value(all, name));
        let is_left_to_platform = || {
            self.exports
                .names(&self.component.cluster, group, kind)
                .is_empty()
        };
        link.strength == Strength::Mention
            || self.is_preexisting(&link.target)
            || link.is_tolerated() && is_left_in_chart()
            || kind.ends_with("Class") && is_left_to_platform()
    }

    /// Whether no manifest has to define a target, on any platform. The table of needs decides on
    /// what only some platforms have.
    fn is_preexisting(&self, target: &Target) -> bool {
        let Target {
            group, kind, name, ..
        } = target;
        let (catalog, cluster) = (&self.exports.catalog, &self.component.cluster);
        let namespace = target.namespace.as_deref().unwrap_or_default();
        // The table would take a platform's `premium-rwo` for a typo of Git's `premium-rwx`.
        let resembles_manifest = || {
            let mut defined = self.exports.names(cluster, group, kind).iter();
            catalog.is_preexisting(kind, name) && defined.any(|(_, other)| is_typo(name, other))
        };
        (catalog.lists_preexisting(group, kind, namespace, name) || resembles_manifest())
            && self.exports.producers(&self.resource(target)).is_empty()
    }

    /// Returns what the rules need to know about a reference.
    pub fn describe(&self, link: &Link<'_>) -> Declared {
        let exports = self.exports.producers(&self.resource(&link.target));
        let failures = exports.iter().map(|export| {
            let position = export
                .object
                .filter(|_| export.how == ProducedBy::Manifest)?;
            let manifest = self.world.object(object_id(export.component, position))?;
            link.failure(&manifest.node)
        });
        let failures: Option<Vec<&str>> = failures.collect();
        Declared {
            effect: link.effect().map(Into::into),
            failure: failures.and_then(|all| Some((*all.first()?).into())),
            is_need: link.strength == Strength::Need,
            is_tolerated: link.is_tolerated(),
            needs_grant: link.needs_grant(),
        }
    }

    /// Returns the resources without which an object cannot be reconciled, including its controller.
    ///
    /// Applying an ExternalSecret does not create its Secret: the store, the store's credentials
    /// and the operator must exist too.
    pub fn prerequisites(
        &self,
        (id, object): (ObjectId, &Object),
        links: &[Link<'_>],
    ) -> Vec<(Cause, ResourceRef, Span)> {
        let needs = links.iter().filter(|link| link.strength == Strength::Need);
        let mut found: Vec<_> = needs
            .map(|link| {
                (
                    cause(link),
                    self.resource(&link.target).item,
                    link.target.span,
                )
            })
            .collect();
        let identity = &object.identity;
        if is_custom(&identity.group) && self.exports.creators.contains(&id) {
            let crd = ResourceRef::Crd {
                group: identity.group.clone(),
                kind: identity.kind.clone(),
            };
            found.push((Cause::Controller, crd, object.node.span));
        }
        found
    }
}

pub(crate) fn cause(need: &Link<'_>) -> Cause {
    match need.purpose() {
        Purpose::Credentials => Cause::Credentials,
        Purpose::Upstream => Cause::Upstream,
        Purpose::Store => Cause::Store,
        Purpose::Issuer => Cause::Issuer,
        Purpose::Class => Cause::Class,
    }
}
