//! Resources that are assumed to exist, and the evidence for them.

use ecow::EcoString;
use yaml::{SourceMap, Span};

use crate::types::resource::ClusterResourceRef;

/// Something that the analysis relies on although no rendered component provides it in time.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Assumption {
    /// The resource, or `None` for variables. One CRD stands for all of its API group.
    pub resource: Option<ClusterResourceRef>,
    /// The assumption as a clause, such as ``namespace `shop` exists``.
    pub claim: EcoString,
    /// The reason for the assumption.
    pub evidence: ProviderEvidence,
    /// The imports that rely on it, as indices into [`crate::Linked::imports`].
    pub imports: Vec<usize>,
}

/// Evidence that something other than a rendered manifest provides a resource.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ProviderEvidence {
    /// The category.
    pub basis: AssumptionBasis,
    /// The evidence as a clause.
    pub reason: EcoString,
    pub(crate) location: EvidenceLocation,
    /// Whether all plausible providers are suspended. The resource may then exist in a running
    /// cluster, but not in an empty one.
    pub(crate) is_suspended: bool,
    /// The unrendered component that is the likely provider.
    pub(crate) producer: Option<usize>,
}

#[derive(Clone, Debug)]
pub(crate) enum EvidenceLocation {
    Span(Span),
    /// A line of a file that is not in the source map.
    Line(EcoString, u32),
}

impl ProviderEvidence {
    pub(crate) fn new(basis: AssumptionBasis, reason: impl Into<EcoString>, span: Span) -> Self {
        ProviderEvidence {
            basis,
            reason: reason.into(),
            location: EvidenceLocation::Span(span),
            is_suspended: false,
            producer: None,
        }
    }

    /// Returns the file and line of the evidence.
    pub fn location(&self, source_map: &SourceMap) -> Option<(EcoString, u32)> {
        match &self.location {
            EvidenceLocation::Span(span) => source_map.location(*span).map(|at| (at.file, at.line)),
            EvidenceLocation::Line(file, line) => Some((file.clone(), *line)),
        }
    }
}

/// A category of evidence, from weakest to strongest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum AssumptionBasis {
    /// The resource is a CRD without any evidence. It is reported as missing, but blocks nothing,
    /// because Kubernetes distributions install many CRDs.
    Platform,
    /// The entrypoint was guessed, so whatever creates its root is unknown.
    GuessedRoot,
    /// Keys and credentials are normally created by hand.
    Credentials,
    /// A mutating webhook may add variables to Kustomizations.
    Webhook,
    /// A script or a file that Flux does not apply provides it.
    Bootstrap,
    /// A component that is not fully rendered may create it.
    Unrendered,
    /// A rendered operator may create it at run time.
    Operator,
}

impl AssumptionBasis {
    /// Returns the name in reports.
    pub fn name(self) -> &'static str {
        match self {
            AssumptionBasis::Platform => "platform",
            AssumptionBasis::GuessedRoot => "guessed-root",
            AssumptionBasis::Credentials => "credentials",
            AssumptionBasis::Webhook => "webhook",
            AssumptionBasis::Bootstrap => "bootstrap",
            AssumptionBasis::Unrendered => "unrendered",
            AssumptionBasis::Operator => "operator",
        }
    }
}

/// The state of an import.
#[derive(Clone, Copy, Debug)]
pub enum ImportState<'a> {
    /// A rendered component, Kubernetes, the Flux installation or `externals` provides it.
    Resolved,
    /// There is evidence of a provider. Unless that is suspended, the graph continues as if the
    /// resource exists.
    Assumed(&'a ProviderEvidence),
    /// It has no provider.
    Missing,
}
