//! Keys of Secrets and ConfigMaps, and ports of Services.

use catalog::Keys;
use ecow::EcoString;
use model::Object;
use yaml::{Node, Span};

use crate::build::linked::Linked;
use crate::types::{Export, object_id, resource};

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
        if let crate::types::ProducedBy::Contract(keys) = &export.how {
            return keys.clone();
        }
        self.exported(export)
            .map_or(Keys::Open, |object| catalog::keys(resource(object)))
    }

    /// Returns the keys of a Secret or ConfigMap. They are open unless it has one provider.
    pub fn keys_of(&self, resource: &crate::types::ClusterResourceRef) -> Keys {
        let (namespace, name) = resource.item.namespaced_name();
        let is_secret =
            resource.item == crate::types::core_object("Secret", &namespace.into(), name.into());
        let external = self
            .config
            .externals
            .secrets
            .iter()
            .find(|entry| is_secret && entry.name == name && entry.namespace == namespace);
        match (
            self.exports.producers(resource).as_slice(),
            external.map(|entry| entry.keys.as_ref()),
        ) {
            ([export], None) => self.keys(export),
            ([], Some(Some(keys))) => {
                let mut keys: Vec<EcoString> = keys.iter().map(|key| key.as_str().into()).collect();
                keys.sort();
                Keys::Known(keys)
            }
            _ => Keys::Open,
        }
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

    fn exported(&self, export: &Export) -> Option<&Object> {
        self.world
            .object(object_id(export.component, export.object?))
    }
}
