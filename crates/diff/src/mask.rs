//! Hides the data of Secrets, and encrypted and unknown values. The caller recognises copies.

use kubeapi::internal::redact::MASK;
use yaml::{Node, Value};

use crate::Options;

/// The position of a node relative to a Secret, which may be embedded in another object.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Secrecy {
    Public,
    /// In a Secret, but outside its data.
    Secret,
    /// The data of a Secret, of which only the keys are shown.
    Data,
    Hidden,
}

impl Secrecy {
    pub fn of_node(self, node: &Node) -> Self {
        match node.str_at(&["kind"]) {
            Some("Secret") => self.max(Self::Secret),
            _ => self,
        }
    }

    pub fn of_field(self, key: &str) -> Self {
        match (self, key) {
            (Self::Secret, "data" | "stringData") => Self::Data,
            (Self::Secret, "kubectl.kubernetes.io/last-applied-configuration")
            | (Self::Data, _) => Self::Hidden,
            _ => self,
        }
    }
}

impl Options<'_> {
    /// Returns a copy of a node that is safe to print.
    pub(crate) fn mask(&self, node: &Node, secrecy: Secrecy) -> Node {
        let secrecy = secrecy.of_node(node);
        match &node.value {
            Value::Mapping(entries) if secrecy != Secrecy::Hidden => {
                Node::map(entries.iter().map(|entry| {
                    let key = entry.key.text().map_or("", |key| key.as_str());
                    (
                        self.mask_parts(key),
                        self.mask(&entry.value, secrecy.of_field(key)),
                    )
                }))
            }
            Value::Sequence(items) if secrecy < Secrecy::Data => {
                Node::seq(items.iter().map(|item| self.mask(item, secrecy)))
            }
            Value::Scalar(text) if secrecy < Secrecy::Data => match self.mask_scalar(node, text) {
                masked if masked != text.as_str() => Node::string(masked),
                _ if node.unknown => Node::string("<unknown>"),
                _ => node.clone(),
            },
            _ => Node::string(MASK),
        }
    }

    pub(crate) fn mask_scalar(&self, node: &Node, text: &str) -> String {
        if self.is_public.is_some_and(|is_public| is_public(node)) {
            return text.into();
        }
        if text.starts_with("ENC[") || self.is_secret.is_some_and(|is_secret| is_secret(text)) {
            return MASK.into();
        }
        self.mask_parts(text)
    }

    pub(crate) fn mask_parts(&self, text: &str) -> String {
        let redacted = self.redact.map(|redact| redact(text));
        yaml::unknown::replace(redacted.as_deref().unwrap_or(text), "<unknown>")
    }
}
