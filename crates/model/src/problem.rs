//! Errors and limitations found while rendering a component. Rules turn them into findings.

use ecow::EcoString;
use yaml::{Node, Span};

use crate::{Identity, Reference};

/// The category of a build failure.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Fault {
    /// A file in a directory without a kustomization file is not a Kubernetes object.
    Undecoded,
    /// A lookup confirmed that the chart or remote base does not exist.
    Absent,
    /// Anything else.
    #[default]
    Other,
    /// The source is in another namespace, and the controller has `--no-cross-namespace-refs`.
    CrossNamespace,
    /// The source is an ExternalArtifact, and the controller lacks that feature gate.
    ExternalArtifactDisabled,
    /// A file in a directory without a kustomization file is not valid YAML.
    Malformed,
    /// A path under `resources` does not exist. The rest of the build is rendered.
    MissingEntry,
}

/// One fact about a component's rendering.
#[derive(Clone, Debug)]
pub enum Problem {
    /// `spec.path` does not exist in the source.
    PathMissing {
        /// The path after substitution.
        path: EcoString,
        /// The directory that it misspells, or else those of the same name elsewhere in the source.
        candidates: Vec<EcoString>,
        /// If the path exists but the source ignores it, the span of the rules ([`Span::NONE`]
        /// for ignore files).
        ignored: Option<Span>,
        /// The location of the path.
        span: Span,
    },
    /// The build failed.
    Build {
        /// The renderer's own message, outermost step first.
        message: EcoString,
        /// The location of the failure, if known.
        span: Option<Span>,
        /// The category of the failure.
        fault: Fault,
        /// Flux objects below the failing entry, which are missing as a result.
        lost: Vec<Identity>,
    },
    /// The chart's repository is unreachable or rejected the request.
    ChartUnavailable {
        /// The cause, as a clause.
        reason: EcoString,
        /// The location of the chart reference.
        span: Span,
    },
    /// A variable without a default has no definition.
    UndefinedVariable {
        /// Its name.
        name: EcoString,
        /// The object that uses it.
        object: Identity,
        /// The location of the use.
        span: Span,
        /// Whether substitution is strict, so that the component fails. Otherwise the variable
        /// expands to an empty string.
        strict: bool,
    },
    /// A required `substituteFrom` or `valuesFrom` object that no component renders.
    MissingSubstituteSource {
        /// The reference.
        reference: Reference,
    },
    /// Text that Flux's expander rejects: the component fails.
    UnsupportedExpression {
        /// The expression's text, shortened.
        expression: EcoString,
        /// The expander's message.
        message: EcoString,
        /// The object that contains the expression.
        object: Identity,
        /// The location of the expression.
        span: Span,
    },
    /// A key of a substitution source is not a valid identifier, so the component fails.
    InvalidVariableName {
        /// The key.
        name: EcoString,
        /// The object that defines it (`Kind/namespace/name`, or `substitute`).
        provider: EcoString,
        /// The location of the key.
        span: Span,
    },
    /// An object no longer parses after substitution.
    SubstitutedTextInvalid {
        /// The parser's message.
        message: EcoString,
        /// The object.
        object: Identity,
        /// The location of the failing line.
        span: Option<Span>,
    },
    /// `postBuild` defines no variable, so nothing is substituted.
    NoVariables {
        /// The location of `postBuild`.
        span: Span,
    },
    /// The default of an undefined variable was substituted into a CRD, whose descriptions are
    /// rarely meant for Flux.
    DefaultInDefinition {
        /// The expression.
        expression: EcoString,
        /// The substituted text.
        text: EcoString,
        /// The CRD.
        object: Identity,
        /// The location of the expression.
        span: Span,
    },
    /// A string becomes a number, a boolean or null after substitution.
    Retyped {
        /// The object.
        object: Identity,
        /// The field path: keys, and `[0]` for list items.
        field: Vec<EcoString>,
        /// The string before substitution.
        written: EcoString,
        /// The string after substitution. `None` if it is long or contains data from a Secret.
        text: Option<EcoString>,
        /// The value it is parsed as.
        value: Node,
        /// Whether the string is quoted in the source file.
        quoted: bool,
        /// The location of the string.
        span: Span,
    },
    /// A SOPS document in a component without decryption.
    EncryptedWithoutDecryption {
        /// The object.
        object: Identity,
        /// The location of the document.
        span: Span,
    },
    /// A remote base or file that is fetched on every reconcile.
    RemoteBase {
        /// Its address.
        url: EcoString,
        /// Whether the address names a commit or tag.
        pinned: bool,
        /// Whether it was available in this run.
        available: bool,
        /// The location of the entry.
        span: Span,
    },
    /// A release sets values that its chart never reads.
    UnreadValues {
        /// The unused top-level keys and their spans.
        keys: Vec<(EcoString, Span)>,
        /// The keys that the chart reads, sorted.
        read: Vec<EcoString>,
    },
    /// A chart renders different objects each time.
    UnstableRender {
        /// The objects.
        objects: Vec<Identity>,
        /// The non-deterministic functions, each with its template.
        calls: Vec<(EcoString, EcoString)>,
        /// The location of the chart reference.
        span: Span,
    },
    /// A part of a spec that is not modelled.
    RenderGap {
        /// A short description of the feature.
        what: EcoString,
        /// The location of its use.
        span: Span,
    },
}
