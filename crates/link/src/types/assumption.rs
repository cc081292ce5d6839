//! Resources that are assumed to exist, and the evidence for them.

use ecow::{EcoString, eco_format};
use model::{FactOrigin, Object};
use yaml::{SourceMap, Span};

use crate::types::missing::Guess;
use crate::types::resource::{ClusterResourceRef, ResourceRef};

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
    /// Whether only `externals` supports it, against the cluster's record.
    pub(crate) is_only_declared: bool,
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
    /// Whether the provider is suspended or fails to build. The resource may then exist in a running
    /// cluster, but not in an empty one.
    pub(crate) is_stopped: bool,
    /// The unrendered component that is the likely provider.
    pub(crate) producer: Option<usize>,
    /// Whether the provider is only likely, because it does not name the resource.
    pub(crate) is_guess: bool,
    /// Whether it is too weak to excuse a need that a change adds, if that would be an error.
    pub(crate) is_weak: bool,
}

#[derive(Clone, Debug)]
pub(crate) enum EvidenceLocation {
    Span(Span),
    /// A line of a file that is not in the source map.
    Line(EcoString, u32, FactOrigin),
}

impl ProviderEvidence {
    /// Describes a custom resource whose operator may create the resource.
    pub(crate) fn of_object(object: &Object) -> Self {
        let reason = eco_format!("{} is a likely provider", ResourceRef::of(&object.identity));
        AssumptionBasis::Operator.because(reason, object.node.span)
    }

    /// Marks the provider as only likely.
    pub(crate) fn guessed(self) -> Self {
        ProviderEvidence {
            is_guess: true,
            ..self
        }
    }

    /// Marks the evidence as enough only for what already runs.
    pub(crate) fn weak(self) -> Self {
        ProviderEvidence {
            is_weak: true,
            ..self
        }
    }

    /// Returns the guess that the evidence rests on, if the provider is only likely.
    pub(crate) fn guess(&self) -> Option<Guess> {
        self.is_guess.then(|| Guess {
            basis: self.basis,
            reason: self.reason.clone(),
            producer: self.producer,
        })
    }

    /// Whether the provider is a component or one of its objects.
    pub(crate) fn is_in_git(&self) -> bool {
        matches!(
            self.basis,
            AssumptionBasis::Unrendered | AssumptionBasis::Operator
        )
    }

    /// Whether the evidence is a manifest that neither Flux nor a script is known to apply.
    pub(crate) fn is_unapplied(&self) -> bool {
        matches!(
            self.location,
            EvidenceLocation::Line(.., FactOrigin::Unreached)
        )
    }

    /// Returns the file and line of the evidence.
    pub fn location(&self, source_map: &SourceMap) -> Option<(EcoString, u32)> {
        match &self.location {
            EvidenceLocation::Span(span) => source_map.location(*span).map(|at| (at.file, at.line)),
            EvidenceLocation::Line(file, line, _) => Some((file.clone(), *line)),
        }
    }
}

/// A category of evidence, from weakest to strongest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum AssumptionBasis {
    /// The resource is a CRD, or of a kind that Git does not manage. It is reported as missing,
    /// but blocks nothing.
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
    /// Creates evidence of this category.
    pub(crate) fn because(self, reason: impl Into<EcoString>, span: Span) -> ProviderEvidence {
        ProviderEvidence {
            basis: self,
            reason: reason.into(),
            location: EvidenceLocation::Span(span),
            is_stopped: false,
            producer: None,
            is_guess: false,
            is_weak: false,
        }
    }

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
