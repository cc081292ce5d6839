//! What the deletion of an object does to the resource outside the cluster that it stands for.

use std::cell::OnceCell;

use catalog::internal::{Family, Persistence, PolicyDefaults, split_image};
use ecow::{EcoString, eco_format};
use link::internal::{Catalog, LinkedContainer, resource};
use link::{Deployed, Linked};
use rustc_hash::FxHashMap;
use transition::internal::{Doubt, Sides};
use yaml::Node;

use crate::ChangeSet;
use crate::query::setting;

/// The effect of a deletion on an external resource.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Effect {
    /// Its policy keeps it.
    Retained,
    /// The policy in Git keeps it, but Flux may not have applied that.
    RetainedInGit,
    /// It is deleted, and its manifest restores it.
    DeletesSettings,
    /// It is deleted, and the catalog does not know what it holds.
    DeletesUnknown,
    DeletesData,
}

/// The deletion policies of both revisions.
pub(crate) struct Policies<'a> {
    change: &'a ChangeSet<'a>,
    revisions: Sides<Revision<'a>>,
}

impl<'a> Policies<'a> {
    pub fn new(change: &'a ChangeSet<'a>) -> Self {
        let linked = Sides {
            base: change.base,
            head: change.head,
        };
        let revisions = linked.map(|linked| Revision {
            linked,
            namespaces: OnceCell::new(),
            containers: OnceCell::new(),
        });
        Policies { change, revisions }
    }

    /// Returns the effect of deleting an object of the base, if it belongs to a family.
    pub fn effect(&self, old: Deployed<'_>) -> Option<Effect> {
        let (catalog, object) = (self.change.catalog, resource(old.object));
        if self.retains_throughout(catalog.family(object)?, old) {
            return Some(match self.change.transition.doubts.get(&old.id) {
                Some(Doubt::NotApplied(..) | Doubt::OwnerNotApplied) => Effect::RetainedInGit,
                _ => Effect::Retained,
            });
        }

        Some(match catalog.persistence(object) {
            Persistence::Data => Effect::DeletesData,
            Persistence::Unknown if catalog.external_data(object).is_none() => {
                Effect::DeletesUnknown
            }
            _ => Effect::DeletesSettings,
        })
    }

    /// Whether a resource is retained, in whichever order the parts of the change arrive.
    fn retains_throughout(&self, family: &Family, old: Deployed<'_>) -> bool {
        let Sides { base, head } = self.revisions.as_ref().map(|it| it.defaults(family, old));

        // A deleted Namespace keeps its annotations until it is empty.
        let namespaces = [base.namespace, head.namespace.or(base.namespace)];
        namespaces.into_iter().all(|namespace| {
            let mut controllers = base.controllers.iter().chain(&head.controllers);
            let retains = |controller: &Option<Node>| {
                retains(self.change.catalog, old, namespace, controller)
            };
            controllers.all(retains) && (!base.controllers.is_empty() || retains(&None))
        })
    }

    /// Whether only the base would keep the resource of an object that both revisions have.
    pub fn is_dropped(&self, family: &Family, versions: Sides<Deployed<'_>>) -> bool {
        let is_retained = |revision: &Revision<'_>, object: Deployed<'_>| {
            let Defaults {
                namespace,
                mut controllers,
            } = revision.defaults(family, object);
            if controllers.is_empty() {
                controllers.push(None);
            }
            controllers
                .iter()
                .all(|it| retains(self.change.catalog, object, namespace, it))
        };
        is_retained(&self.revisions.base, versions.base)
            && !is_retained(&self.revisions.head, versions.head)
    }
}

fn retains(
    catalog: &Catalog,
    object: Deployed<'_>,
    namespace: Option<&Node>,
    controller: &Option<Node>,
) -> bool {
    let defaults = PolicyDefaults {
        namespace,
        controller: controller.as_ref(),
    };
    catalog.retains_resource(resource(object.object), defaults)
}

/// Explains how to keep the external resource of an object.
pub(crate) fn keep_help(family: &Family) -> EcoString {
    eco_format!("to keep the resource, {} in an earlier change", family.help)
}

/// The sources of default policies in one revision. Most changes need none.
struct Revision<'a> {
    linked: &'a Linked<'a>,
    /// The Namespaces by name.
    namespaces: OnceCell<FxHashMap<&'a str, Vec<Deployed<'a>>>>,
    /// The containers by the last part of their image's repository.
    containers: OnceCell<FxHashMap<&'a str, Vec<LinkedContainer<'a>>>>,
}

/// What one object can inherit in one revision.
struct Defaults<'a> {
    namespace: Option<&'a Node>,
    /// The setting of each rendered installation of its controller.
    controllers: Vec<Option<Node>>,
}

impl<'a> Revision<'a> {
    fn defaults(&self, family: &Family, object: Deployed<'_>) -> Defaults<'a> {
        let named = self.namespaces().get(object.namespace());
        let namespace = named
            .into_iter()
            .flatten()
            .find(|it| it.cluster() == object.cluster());

        let mut controllers = Vec::new();
        if let Some(controller) = family.controller(resource(object.object))
            && let Some(containers) = self.containers().get(controller.image.as_str())
        {
            let local = containers
                .iter()
                .filter(|it| it.owner.cluster() == object.cluster());
            controllers.extend(local.map(|it| setting::value(it, &controller.setting)));
        }

        Defaults {
            namespace: namespace.map(|it| &*it.object.node),
            controllers,
        }
    }

    fn namespaces(&self) -> &FxHashMap<&'a str, Vec<Deployed<'a>>> {
        self.namespaces.get_or_init(|| {
            let mut by_name: FxHashMap<_, Vec<_>> = FxHashMap::default();
            for namespace in self.linked.objects_of_kind("", "Namespace") {
                let name = namespace.object.identity.name.as_str();
                by_name.entry(name).or_default().push(namespace);
            }
            by_name
        })
    }

    fn containers(&self) -> &FxHashMap<&'a str, Vec<LinkedContainer<'a>>> {
        self.containers.get_or_init(|| {
            let mut by_image: FxHashMap<_, Vec<_>> = FxHashMap::default();
            let workloads = self.linked.workloads();
            for linked in workloads.flat_map(|it| LinkedContainer::all(self.linked, it)) {
                let image = linked.container.node.str_at(&["image"]).unwrap_or_default();
                let name = split_image(image).0.rsplit('/').next().unwrap_or_default();
                by_image.entry(name).or_default().push(linked);
            }
            by_image
        })
    }
}
