//! Keys of Secrets and ConfigMaps, and ports of Services.

use catalog::Keys;
use catalog::internal::Obstacle;
use ecow::EcoString;
use model::Object;
use yaml::{Node, Span};

use crate::collect::recorded::InRecord;
use crate::lookup::linked::Linked;
use crate::types::{
    ClusterResourceRef, Export, NameKey, ProducedBy, ResourceRef, Withheld, apply_policy,
    is_undecided, resource,
};

/// One port of a Service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Port {
    /// The port name, if any.
    pub name: Option<EcoString>,
    /// The port number.
    pub number: i64,
    /// The location of the entry.
    pub span: Span,
}

impl Linked<'_> {
    /// Returns the keys of an exported Secret or ConfigMap.
    pub fn keys(&self, export: &Export) -> Keys {
        if let ProducedBy::Contract(keys) = &export.how {
            return keys.clone();
        }
        self.exported(export).map_or(Keys::Open, |object| {
            self.exports.catalog.keys(resource(object))
        })
    }

    /// Returns the keys that all producers and `externals` together give a Secret or ConfigMap.
    /// They are open if nothing is known to create it.
    pub fn keys_of(&self, target: &ClusterResourceRef) -> Keys {
        let (namespace, name) = target.item.namespaced_name();
        let external = self
            .config
            .externals
            .secrets
            .iter()
            .filter(|entry| {
                target.item.kind() == "Secret" && entry.name == name && entry.namespace == namespace
            })
            .map(|entry| {
                entry
                    .keys
                    .as_ref()
                    .map_or(Keys::Open, |keys| Keys::known(keys.iter().map(Into::into)))
            });

        let produced = self
            .exports
            .producers(target)
            .into_iter()
            .map(|export| self.keys_from(export, &target.item));
        let recorded = self.recorded_keys(target);
        let is_recorded = recorded.is_some();
        let created = match recorded {
            // A declaration without keys adds none.
            Some(keys) => external
                .filter(|it| *it != Keys::Open)
                .fold(keys, Keys::union),
            None => produced
                .chain(external)
                .reduce(Keys::union)
                .unwrap_or(Keys::Open),
        };

        let merged = self
            .exports
            .mergers
            .get(&NameKey::new(&target.cluster, name))
            .into_iter()
            .flatten()
            .filter_map(|id| self.world.object(*id))
            .filter(|object| {
                object.identity.namespace == namespace
                    || object.identity.kind.starts_with("Cluster")
            })
            .map(|object| self.exports.catalog.keys(resource(object)));

        match merged.fold(created, Keys::union) {
            Keys::Known(keys) if keys.is_empty() && !is_recorded && self.is_placeholder(target) => {
                Keys::Open
            }
            Keys::Known(keys) if keys.iter().any(|key| is_undecided(key)) => Keys::Open,
            keys => keys.union(Keys::known(self.declared_variables(target))),
        }
    }

    /// Returns the keys in the cluster's record, unless Git shows them or may have changed them.
    pub(crate) fn recorded_keys(&self, target: &ClusterResourceRef) -> Option<Keys> {
        let (producer, entry) = match self.given.recorded.lookup(target) {
            InRecord::Present(entry) => (None, entry?),
            InRecord::Derived(producer, entry) => (Some(producer), entry?),
            InRecord::Absent | InRecord::Unknown => return None,
        };

        let is_valid = self.exports.producers(target).iter().all(|export| {
            export.id() == producer && self.keys_from(export, &target.item) == Keys::Open
        });
        let keys = entry.keys.as_ref()?.iter().map(|key| key.as_str().into());
        is_valid.then(|| Keys::known(keys))
    }

    /// Iterates over the keys that `externals.substitutions` lists for a Secret or ConfigMap.
    pub(crate) fn declared_variables(
        &self,
        target: &ClusterResourceRef,
    ) -> impl Iterator<Item = EcoString> {
        let (kind, (namespace, name)) = (target.item.kind(), target.item.namespaced_name());
        let entries = self.config.externals.substitutions.iter();
        entries
            .filter(move |it| {
                it.kind.as_str() == kind && it.name == name && it.namespace == namespace
            })
            .flat_map(|entry| &entry.variables.0)
            .map(|(name, _)| name.value.as_str().into())
    }

    /// Whether an object without keys is probably filled at run time. A hand-written `stringData`
    /// shows that its values are meant to come from Git.
    fn is_placeholder(&self, target: &ClusterResourceRef) -> bool {
        !self
            .exports
            .producers(target)
            .into_iter()
            .filter_map(|export| self.exported(export))
            .any(|object| object.template.is_none() && object.node.entry("stringData").is_some())
    }

    fn keys_from(&self, export: &Export, item: &ResourceRef) -> Keys {
        match (&export.how, self.exported(export)) {
            (ProducedBy::Derived(_), Some(object)) => {
                let name = item.namespaced_name().1;
                let mut keys = self.exports.catalog.keys_of_created(resource(object), name);
                if let Keys::Known(keys) = &mut keys {
                    let omitted = self.omitted_keys(export);
                    keys.retain(|key| omitted.iter().all(|it| it.0 != *key));
                }
                keys
            }
            (_, Some(object)) if apply_policy(object).shared => Keys::Open,
            _ => self.keys(export),
        }
    }

    /// Returns the keys that the object behind an export leaves out, because of what it refers to.
    fn omitted_keys(&self, export: &Export) -> Vec<(EcoString, Obstacle)> {
        let catalog = &self.exports.catalog;
        let object = self.exported(export).map(resource);
        let Some(object) = object.filter(|it| catalog.may_omit_keys(*it)) else {
            return Vec::new();
        };

        let cluster = &self.world.components[export.component].cluster;
        let mut found = Vec::new();
        for link in catalog.links(object, &|group, kind| {
            catalog.is_cluster_scoped(group, kind)
        }) {
            let target = &link.target;
            if let Some(namespace) = &target.namespace
                && let Some(manifest) = self.find_object(
                    cluster,
                    &target.group,
                    &target.kind,
                    namespace,
                    &target.name,
                )
            {
                found.extend(link.omitted_keys(&manifest.object.node));
            }
        }

        found
    }

    /// Returns why a producer of a Secret or ConfigMap leaves out a key.
    pub(crate) fn withheld_key(&self, target: &ClusterResourceRef, key: &str) -> Option<Withheld> {
        self.exports
            .producers(target)
            .into_iter()
            .find_map(|export| {
                let omitted = self.omitted_keys(export);
                let (_, obstacle) = omitted.iter().find(|it| it.0 == key)?;
                Some(Withheld {
                    export: export.clone(),
                    hindrance: obstacle.into(),
                })
            })
    }

    /// Returns the ExternalSecret or ClusterExternalSecret behind an export, if it must be the only
    /// owner of its target.
    pub fn exclusive_owner(&self, export: &Export) -> Option<&Object> {
        self.exported(export).filter(|object| {
            matches!(export.how, ProducedBy::Derived(_))
                && self.exports.catalog.owns_created(resource(object))
        })
    }

    /// Returns the ports of an exported Service. Empty for other exports.
    pub fn ports(&self, export: &Export) -> Vec<Port> {
        let Some(object) = self.exported(export) else {
            return Vec::new();
        };
        if !object.identity.group.is_empty() || object.identity.kind != "Service" {
            return Vec::new();
        }

        let listed = object.node.path(&["spec", "ports"]);
        listed
            .map_or(&[][..], Node::items)
            .iter()
            .filter_map(|port| {
                Some(Port {
                    name: port.str_at(&["name"]).map(EcoString::from),
                    number: port.get("port")?.as_i64()?,
                    span: port.span,
                })
            })
            .collect()
    }

    pub(crate) fn exported(&self, export: &Export) -> Option<&Object> {
        self.world.object(export.id()?)
    }
}
