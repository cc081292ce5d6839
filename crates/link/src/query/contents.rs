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
        self.exported(export)
            .map_or(Keys::Open, |object| catalog::keys(resource(object)))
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
