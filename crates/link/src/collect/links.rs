//! Completes the references in the catalog with facts about the rest of the cluster.

use catalog::Purpose;
use catalog::internal::{Link, Obstacle, Strength, Target};
use ecow::eco_format;
use kubeapi::Scope;
use model::Object;
use yaml::{Node, Span};

use crate::collect::joined::Fit;
use crate::collect::surroundings::{Question, Surroundings};
use crate::types::{Cause, ClusterResourceRef, Declared, ResourceRef, is_custom, resource};

/// The namespace of a [`Mention`] whose field does not determine one.
pub(crate) const ANY_NAMESPACE: &str = "*";

/// A name that may refer to an object, and that no rendered object has.
#[derive(Clone)]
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
    pub surroundings: &'a Surroundings<'a>,
}

impl<'a> Links<'a> {
    pub fn is_cluster_scoped(&self, group: &str, kind: &str) -> bool {
        match self.surroundings.scope(group, kind) {
            Some(scope) => scope == Scope::Cluster,
            None => self.surroundings.catalog().is_cluster_scoped(group, kind),
        }
    }

    /// Whether anything creates a target.
    pub fn is_produced(&self, target: &Target) -> bool {
        self.surroundings
            .confirm(Question::IsProduced(self.resource(target).item))
    }

    /// Returns the declared references of an object. One whose namespace is unknown is a mention.
    pub fn of(&self, object: &'a Object) -> Vec<Link<'a>> {
        let (surroundings, identity) = (self.surroundings, &object.identity);
        let scopes = |group: &str, kind: &str| self.is_cluster_scoped(group, kind);
        let mut links = surroundings.catalog().all_links(resource(object), &scopes);
        links.retain_mut(|link| !link.is_joined() || self.divide(link));

        // The class of a statically provisioned volume does not have to exist.
        links.retain(|Link { target, .. }| {
            target.kind != "StorageClass"
                || !surroundings.confirm(Question::HasVolumeOf(target.name.clone()))
        });

        for link in links.iter_mut().filter(|it| it.target.namespace.is_none()) {
            let target = &mut link.target;
            if target.kind == "Secret" {
                target.namespace =
                    surroundings.secret_namespace(&identity.group, &identity.kind, &target.name);
            }
            if target.namespace.is_none() {
                link.strength = Strength::Mention;
            }
        }

        links
    }

    /// Finds the target of a joined name. Returns whether it is evident.
    fn divide(&self, link: &mut Link<'_>) -> bool {
        let Target { kind, name, .. } = &link.target;
        let is_unused = |group: &str| {
            !self
                .surroundings
                .confirm(Question::HasKind(group.into(), kind.clone()))
        };

        let candidates = link
            .groups()
            .filter_map(|group| Some((group, self.surroundings.divide(group, kind, name)?)));
        let Some((group, found)) = candidates.min_by_key(|(group, it)| (it.fit, is_unused(group)))
        else {
            return false;
        };

        link.lacks_namespace = found.fit == Fit::Bare;
        link.target.group = group.into();
        link.target.namespace = Some(found.namespace);
        link.target.name = found.name;
        true
    }

    /// Returns the objects that the names of fields suggest: in a custom resource, or in the values
    /// of a release if `node` is these.
    pub fn suggested(&self, object: &Object, node: &Node, namespace: &str) -> Vec<Target> {
        let owner = catalog::Resource {
            namespace,
            ..resource(object)
        };
        let scopes = |group: &str, kind: &str| self.is_cluster_scoped(group, kind);
        self.surroundings.catalog().suggested(owner, node, &scopes)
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
        ClusterResourceRef::new(self.surroundings.cluster(), item)
    }

    /// Whether the mere absence of a reference's target gives a user nothing to act on.
    pub fn is_mention(&self, object: &Object, link: &Link<'_>) -> bool {
        let Target {
            group, kind, name, ..
        } = &link.target;
        let confirm = |question| self.surroundings.confirm(question);
        let is_left_in_chart =
            || object.template.is_some() && !confirm(Question::HasValue(name.clone()));
        let is_left_to_platform = || {
            !confirm(Question::HasKind(group.clone(), kind.clone()))
                && !confirm(Question::IsRecorded(group.clone(), kind.clone()))
        };

        // A controller may refuse a target that does not have to exist.
        if link.depends_on_feature()
            && self.is_produced(&link.target)
            && link.strength == Strength::Mention
        {
            return self.obstacles(link).is_empty();
        }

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

        // The catalog has the classes of many products, and a record shows which are installed.
        // Kubernetes reserves the prefix `system-` for its own PriorityClasses.
        if matches!(
            kind.as_str(),
            "StorageClass" | "PriorityClass" | "RuntimeClass"
        ) && !name.starts_with("system-")
            && self
                .surroundings
                .confirm(Question::IsRecorded(group.clone(), kind.clone()))
        {
            return false;
        }

        let catalog = self.surroundings.catalog();
        let namespace = target.namespace.as_deref().unwrap_or_default();
        // The table would take a platform's `premium-rwo` for a typo of Git's `premium-rwx`.
        let resembles_manifest = || {
            let question = || Question::ResemblesObject(group.clone(), kind.clone(), name.clone());
            catalog.is_preexisting(kind, name) && self.surroundings.confirm(question())
        };
        (catalog.lists_preexisting(group, kind, namespace, name) || resembles_manifest())
            && !self.is_produced(target)
    }

    /// Returns the obstacles that a reference has with every manifest of its target.
    fn obstacles(&self, link: &Link<'_>) -> Vec<Obstacle> {
        let Target {
            namespace, name, ..
        } = &link.target;
        if let Some(namespace) = namespace.as_ref().filter(|_| link.lacks_namespace) {
            return vec![Obstacle {
                because: "must be named with its namespace".into(),
                help: Some(eco_format!("replace `{name}` with `{namespace}-{name}`")),
                effect: None,
                without: None,
            }];
        }

        let manifests = self
            .surroundings
            .manifests(self.resource(&link.target).item);
        let manifests = manifests.unwrap_or_default();
        let mut found = link.obstacles(manifests.first().map(|it| &*it.0));
        if manifests.is_empty() {
            found.retain(|it| it.without.is_some());
        }

        for manifest in manifests.iter().skip(1) {
            let others = link.obstacles(Some(&manifest.0));
            found.retain(|it| others.iter().any(|other| other.without == it.without));
        }

        found
    }

    /// Returns what the rules need to know about a reference.
    pub fn describe(&self, link: &Link<'_>) -> Declared {
        Declared {
            effect: link.effect().map(Into::into),
            failure: None,
            obstacles: self.obstacles(link),
            is_read_once: link.is_read_once(),
            is_need: link.strength == Strength::Need,
            is_tolerated: link.is_tolerated(),
            needs_grant: link.needs_grant(),
            is_unrestricted: link.is_unrestricted(),
        }
    }

    /// Returns the resources without which an object cannot be reconciled, including its controller.
    ///
    /// Applying an ExternalSecret does not create its Secret: the store, the store's credentials
    /// and the operator must exist too.
    pub fn prerequisites(
        &self,
        position: usize,
        object: &Object,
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
        if is_custom(&identity.group) && self.surroundings.confirm(Question::IsCreator(position)) {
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
