//! Field specs, which select the fields that a transformer modifies.

use ecow::EcoString;

use crate::error::Error;
use crate::id::Gvk;

/// One field of the objects a pattern selects.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct FieldSpec {
    /// The objects; empty parts match anything.
    pub gvk: Gvk,
    /// The field: names joined by `/`, a `/` inside of a name written `\/`, a
    /// list marked by `[]`.
    pub path: EcoString,
    /// Whether to create the field where it is missing.
    pub create: bool,
}

/// A list of field specs without duplicates.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FieldSpecs(pub Vec<FieldSpec>);

impl FieldSpecs {
    /// Adds a spec unless a matching one exists. Fails if the two differ in `create`.
    pub fn add(&mut self, spec: FieldSpec) -> Result<(), Error> {
        // Matching is asymmetric: the new spec's pattern must select the existing one.
        let known = self
            .0
            .iter()
            .find(|known| spec.gvk.selects(&known.gvk) && known.path == spec.path);
        match known {
            Some(known) if known.create != spec.create => {
                return Err(Error::new("conflicting fieldspecs"));
            }
            Some(_) => {}
            None => self.0.push(spec),
        }
        Ok(())
    }

    /// Adds every entry of another list.
    pub fn extend(&mut self, other: &FieldSpecs) -> Result<(), Error> {
        other.0.iter().try_for_each(|spec| self.add(spec.clone()))
    }
}

/// The fields that reference objects of one type by name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NameReference {
    /// The referenced type.
    pub target: Gvk,
    /// The referencing fields.
    pub referrers: FieldSpecs,
}

/// The field specs of all transformers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FieldTables {
    /// `namePrefix`
    pub name_prefix: FieldSpecs,
    /// `nameSuffix`
    pub name_suffix: FieldSpecs,
    /// `namespace`
    pub namespace: FieldSpecs,
    /// `commonLabels`
    pub common_labels: FieldSpecs,
    /// `labels`
    pub labels: FieldSpecs,
    /// `labels` with `includeTemplates`
    pub template_labels: FieldSpecs,
    /// `commonAnnotations`
    pub common_annotations: FieldSpecs,
    /// Name references.
    pub name_reference: Vec<NameReference>,
    /// The fields in which `$(VAR)` is expanded.
    pub var_reference: FieldSpecs,
    /// `images`
    pub images: FieldSpecs,
    /// `replicas`
    pub replicas: FieldSpecs,
}
