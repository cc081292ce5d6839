//! Name prefixes and suffixes.

use ecow::eco_format;
use yaml::Node;

use super::field::each_place;
use super::kind::Kind;
use super::scalar::{Written, replace};
use crate::error::Error;
use crate::field_spec::FieldSpec;
use crate::id::Gvk;

/// A name prefix or suffix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Affix<'a> {
    /// Prepended to the name.
    Prefix(&'a str),
    /// Appended to the name.
    Suffix(&'a str),
}

/// Whether a type is exempt from renaming: CRDs, APIServices and Namespaces.
pub fn keeps_name(gvk: &Gvk) -> bool {
    match gvk.kind.as_str() {
        "CustomResourceDefinition" | "Namespace" => true,
        "APIService" => gvk.group == "apiregistration.k8s.io",
        _ => false,
    }
}

/// Adds an affix to the fields that a spec matches, preserving their spans. Fails if a field is
/// not a scalar.
pub fn add_affix(object: &mut Node, spec: &FieldSpec, affix: Affix<'_>) -> Result<(), Error> {
    each_place(object, spec, Some(Kind::Scalar), &mut |slot| {
        let old = slot.text().cloned().unwrap_or_default();
        let new = match affix {
            Affix::Prefix(prefix) => eco_format!("{prefix}{old}"),
            Affix::Suffix(suffix) => eco_format!("{old}{suffix}"),
        };
        let (span, unknown) = (slot.span, slot.unknown);
        replace(slot, new, Written::Untyped, span)?;
        slot.unknown = unknown;
        Ok(())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn adds_affixes_except_to_exempt_kinds() {
        let metadata = Node::map([("name", Node::string("a"))]);
        let mut object = Node::map([("metadata", metadata)]);
        let spec = FieldSpec {
            path: "metadata/name".into(),
            ..FieldSpec::default()
        };
        add_affix(&mut object, &spec, Affix::Prefix("x-")).unwrap();
        add_affix(&mut object, &spec, Affix::Suffix("-y")).unwrap();
        assert_eq!(object.str_at(&["metadata", "name"]), Some("x-a-y"));
        assert!(keeps_name(&Gvk::from_api_version("v1", "Namespace")));
        assert!(!keeps_name(&Gvk::from_api_version(
            "other/v1",
            "APIService"
        )));
    }
}
