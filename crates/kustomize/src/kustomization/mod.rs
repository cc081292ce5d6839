//! The typed form of a kustomization file.

use ecow::EcoString;
use yaml::{Node, Span};

use crate::field_spec::FieldSpec;
use crate::id::ResId;
use crate::selector::Selector;

mod decode;
pub(crate) mod parts;

pub(crate) use decode::generator;
pub(crate) use parts::replacements;

/// A string and its source location.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Item {
    /// The text.
    pub text: EcoString,
    /// The source location.
    pub span: Span,
}

/// Key-value pairs. For duplicate keys, the last wins.
pub type Pairs = Vec<(EcoString, Item)>;

/// A kustomization or component with deprecated fields migrated. Absent fields are empty.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Kustomization {
    /// `kind`, or its default.
    pub kind: EcoString,
    /// `apiVersion`, or its default.
    pub api_version: EcoString,
    /// Whether its kind is Component.
    pub component: bool,
    /// Any `metadata`.
    pub metadata: Option<Node>,
    /// `openapi`
    pub openapi: Pairs,
    /// `namePrefix`
    pub name_prefix: Option<Item>,
    /// `nameSuffix`
    pub name_suffix: Option<Item>,
    /// `namespace`
    pub namespace: Option<Item>,
    /// `commonLabels`
    pub common_labels: Pairs,
    /// `labels`
    pub labels: Vec<Label>,
    /// `commonAnnotations`
    pub common_annotations: Pairs,
    /// `patchesStrategicMerge`: each a path or the patch itself
    pub patches_strategic_merge: Vec<Item>,
    /// `patchesJson6902`
    pub patches_json6902: Vec<Patch>,
    /// `patches`
    pub patches: Vec<Patch>,
    /// `images`, then `imageTags`
    pub images: Vec<Image>,
    /// `replacements`
    pub replacements: Vec<ReplacementSource>,
    /// `replicas`
    pub replicas: Vec<Replica>,
    /// `vars`
    pub vars: Vec<Var>,
    /// `sortOptions`
    pub sort_options: Option<SortOptions>,
    /// `resources`, then `bases`
    pub resources: Vec<Item>,
    /// `components`
    pub components: Vec<Item>,
    /// `crds`
    pub crds: Vec<Item>,
    /// `configMapGenerator`
    pub config_maps: Vec<Generator>,
    /// `secretGenerator`
    pub secrets: Vec<Generator>,
    /// `helmCharts`, then `helmChartInflationGenerator`
    pub helm_charts: Vec<HelmChart>,
    /// Whether `helmGlobals` is set.
    pub helm_globals: bool,
    /// `generatorOptions`
    pub generator_options: Option<GeneratorOptions>,
    /// `configurations`
    pub configurations: Vec<Item>,
    /// `generators`: each a path or the object itself
    pub generators: Vec<Item>,
    /// `transformers`: each a path or the object itself
    pub transformers: Vec<Item>,
    /// `validators`: each a path or the object itself
    pub validators: Vec<Item>,
    /// `buildMetadata`
    pub build_metadata: Vec<EcoString>,
    /// kustomize's warnings about deprecated fields.
    pub deprecations: Vec<EcoString>,
}

/// An entry of `labels`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Label {
    /// The labels.
    pub pairs: Pairs,
    /// Whether selectors get them too.
    pub include_selectors: bool,
    /// Whether pod templates get them too.
    pub include_templates: bool,
    /// Further fields that get them.
    pub fields: Vec<FieldSpec>,
}

/// An entry of `patches` or `patchesJson6902`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Patch {
    /// A file.
    pub path: Option<Item>,
    /// The patch itself.
    pub patch: Option<Item>,
    /// The objects to patch.
    pub target: Option<Selector>,
    /// Allows the patch to rename its target.
    pub allow_name_change: bool,
    /// Allows the patch to change its target's kind.
    pub allow_kind_change: bool,
    /// The location of the entry.
    pub span: Option<Span>,
}

/// An entry of `images`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Image {
    /// Image without tag, used as the body of a regular expression.
    pub name: EcoString,
    /// Replaces the image's name, when not empty.
    pub new_name: EcoString,
    /// Appended to the tag.
    pub tag_suffix: EcoString,
    /// Replaces the tag.
    pub new_tag: EcoString,
    /// Replaces tag and digest.
    pub digest: EcoString,
    /// The location of the entry.
    pub span: Option<Span>,
}

/// An entry of `replicas`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Replica {
    /// The current or a previous name of the workload.
    pub name: EcoString,
    /// The count.
    pub count: i64,
    /// The location of the entry.
    pub span: Option<Span>,
}

/// An entry of `replacements`.
#[derive(Clone, Debug, PartialEq)]
pub enum ReplacementSource {
    /// A file with one or more replacements.
    Path(Item),
    /// An inline replacement.
    Inline(Replacement),
}

impl ReplacementSource {
    /// Treats empty `targets` as unset, because upstream re-serializes the entry and omits
    /// empty lists.
    pub(crate) fn without_empty_targets(mut self) -> Self {
        if let ReplacementSource::Inline(inline) = &mut self {
            inline.targets.take_if(|targets| targets.is_empty());
        }
        self
    }
}

/// One replacement.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Replacement {
    /// The object and field to copy from.
    pub source: Option<ReplacementFrom>,
    /// A literal to copy instead.
    pub source_value: Option<Item>,
    /// The fields to copy to. An empty list is allowed, but `None` is an error.
    pub targets: Option<Vec<ReplacementTarget>>,
}

/// The source of a replacement.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ReplacementFrom {
    /// The object; empty parts match anything.
    pub id: ResId,
    /// The field; `metadata.name` when empty.
    pub field_path: EcoString,
    /// Options for reading the field.
    pub options: Option<FieldOptions>,
}

/// A target of a replacement.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ReplacementTarget {
    /// The objects.
    pub select: Option<Selector>,
    /// Objects to exclude.
    pub reject: Vec<Selector>,
    /// The fields.
    pub field_paths: Vec<EcoString>,
    /// Options for writing the fields.
    pub options: Option<FieldOptions>,
}

/// Options for reading or writing a field in a replacement.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FieldOptions {
    /// Splits the value into segments.
    pub delimiter: EcoString,
    /// The index of the segment.
    pub index: i64,
    /// Not used by kustomize.
    pub encoding: EcoString,
    /// Creates the field where it is missing.
    pub create: bool,
}

/// An entry of `vars`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Var {
    /// Name, as in `$(NAME)`.
    pub name: EcoString,
    /// The object it reads from; an empty namespace matches any.
    pub object: ResId,
    /// The field as it is written; `metadata.name` when empty.
    pub field_path: EcoString,
    /// The location of the entry.
    pub span: Option<Span>,
}

/// `sortOptions`
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SortOptions {
    /// `legacy` or `fifo`.
    pub order: EcoString,
    /// First and last kinds of the legacy order.
    pub legacy: Option<(Vec<EcoString>, Vec<EcoString>)>,
    /// The source location.
    pub span: Option<Span>,
}

/// An entry of `configMapGenerator` or `secretGenerator`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Generator {
    /// Name without hash.
    pub name: EcoString,
    /// Namespace.
    pub namespace: EcoString,
    /// `behavior`: `create`, `replace` or `merge`.
    pub behavior: EcoString,
    /// The type of a generated Secret.
    pub secret_type: EcoString,
    /// `literals`
    pub literals: Vec<Item>,
    /// `files`
    pub files: Vec<Item>,
    /// `envs`, then `env`
    pub envs: Vec<Item>,
    /// `options`
    pub options: Option<GeneratorOptions>,
    /// The location of the entry.
    pub span: Option<Span>,
}

/// `generatorOptions` and the `options` of one generator.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct GeneratorOptions {
    /// Labels for the generated objects.
    pub labels: Pairs,
    /// Annotations for the generated objects.
    pub annotations: Pairs,
    /// No hash at the end of the name.
    pub disable_name_suffix_hash: bool,
    /// Sets `immutable`.
    pub immutable: bool,
}

/// An entry of `helmCharts`. Builds reject these.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HelmChart {
    /// Its name.
    pub name: EcoString,
    /// The location of the entry.
    pub span: Option<Span>,
}

impl Replacement {
    /// The default field of a replacement or var.
    pub const DEFAULT_FIELD: &'static str = "metadata.name";
}

impl Var {
    /// The field it reads.
    pub fn field(&self) -> &str {
        match self.field_path.as_str() {
            "" => Replacement::DEFAULT_FIELD,
            path => path,
        }
    }

    /// Whether the object reference specifies a namespace.
    pub fn is_namespaced(&self) -> bool {
        !self.object.namespace.is_empty()
    }
}
