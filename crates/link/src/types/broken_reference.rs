//! References of workloads, certificates and routes that do not resolve.

use catalog::Usage;
use catalog::internal::Obstacle;
use ecow::EcoString;
use yaml::Span;

use crate::types::Export;

/// A [`crate::Cause::Reference`] import that does not resolve.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct BrokenReference {
    /// The import, by index in [`crate::Linked::imports`].
    pub import: usize,
    /// The purpose of the reference.
    pub usage: Usage,
    /// The reason that it does not resolve.
    pub defect: Defect,
    /// Whether the referring object is certain not to work. Otherwise it blocks nothing.
    pub is_certain: bool,
}

/// The facts about a reference that has no rule of its own.
#[derive(Clone, Debug)]
pub struct Declared {
    /// The symptom in a cluster.
    pub effect: Option<EcoString>,
    /// Why the reference fails although its target exists, as a predicate of the target.
    pub failure: Option<Hindrance>,
    /// The candidates for `failure`, which depend on the settings of controllers.
    pub(crate) obstacles: Vec<Obstacle>,
    /// Whether the target is read only while the object is created.
    pub is_read_once: bool,
    /// Whether the object is not reconciled without the target.
    pub is_need: bool,
    /// Whether the object works in part without the target.
    pub is_tolerated: bool,
    /// Whether a target in another namespace needs a ReferenceGrant.
    pub needs_grant: bool,
    /// Whether the controller ignores which namespaces the target allows.
    pub(crate) is_unrestricted: bool,
}

/// An [`Obstacle`] that applies in a cluster.
#[derive(Clone, Debug)]
pub struct Hindrance {
    /// The reason, as a part of a sentence.
    pub because: EcoString,
    /// The edit that removes it.
    pub help: Option<EcoString>,
    /// The symptom in a cluster, if it differs from that of a missing target.
    pub effect: Option<EcoString>,
    /// The component and location of the controller, if its settings are the reason. That is never
    /// certain, because a cluster may have another installation.
    pub controller: Option<(usize, Span)>,
}

impl From<&Obstacle> for Hindrance {
    fn from(obstacle: &Obstacle) -> Self {
        Hindrance {
            because: obstacle.because.clone(),
            help: obstacle.help.clone(),
            effect: obstacle.effect.clone(),
            controller: None,
        }
    }
}

/// A resource or key that an object would create, but for a hindrance.
#[derive(Clone, Debug)]
pub struct Withheld {
    /// The object.
    pub export: Export,
    /// The reason, as a clause.
    pub hindrance: Hindrance,
}

/// The reason that a reference does not resolve.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Defect {
    /// Nothing creates the object.
    Missing,
    /// The object lacks the key, port or listener. It has these instead.
    MissingPart(Vec<EcoString>),
    /// No listener of the Gateway allows routes from the route's namespace.
    NotAllowed,
    /// No ReferenceGrant permits the reference to another namespace.
    NotGranted,
}
