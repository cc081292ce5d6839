//! Deprecated aliases of renamed items.

use ecow::EcoString;

use crate::{
    ClusterResourceRef, Import, Linked, Providers, RetriesExhausted, SourceLatency, SuspendedWait,
};

#[doc(hidden)]
#[deprecated(note = "renamed to `ResourceRef`")]
pub type Item = crate::ResourceRef;

#[doc(hidden)]
#[deprecated(note = "renamed to `ClusterResourceRef`")]
pub type Place = crate::ClusterResourceRef;

#[doc(hidden)]
#[deprecated(note = "renamed to `Preexisting`")]
pub type Given<'a> = crate::Preexisting<'a>;

#[doc(hidden)]
#[deprecated(note = "renamed to `Providers`")]
pub type Supply<'a> = crate::Providers<'a>;

#[doc(hidden)]
#[deprecated(note = "renamed to `TimingQuery`")]
pub type Ask = crate::TimingQuery;

#[doc(hidden)]
#[deprecated(note = "renamed to `SourceLatency`")]
pub type Pickup = crate::SourceLatency;

#[doc(hidden)]
#[deprecated(note = "renamed to `FetchTrigger`")]
pub type Basis = crate::FetchTrigger;

#[doc(hidden)]
#[deprecated(note = "renamed to `UnrenderedKind`")]
pub type Sought = crate::UnrenderedKind;

#[doc(hidden)]
#[deprecated(note = "renamed to `ApplyPolicy`")]
pub type Handling = crate::ApplyPolicy;

#[doc(hidden)]
#[deprecated(note = "renamed to `RetriesExhausted`")]
pub type Overrun = crate::RetriesExhausted;

#[doc(hidden)]
#[deprecated(note = "renamed to `ProducedBy`")]
pub type How = crate::ProducedBy;

#[doc(hidden)]
#[deprecated(note = "renamed to `Timeline`")]
pub type Lane = crate::Timeline;

#[doc(hidden)]
#[deprecated(note = "renamed to `SuspendedWait`")]
pub type Held = crate::SuspendedWait;

#[doc(hidden)]
#[deprecated(note = "renamed to `WaitRelation`")]
pub type HeldBy = crate::WaitRelation;

#[doc(hidden)]
#[deprecated(note = "renamed to `EdgeKind`")]
pub type Why = crate::EdgeKind;

#[doc(hidden)]
#[deprecated(note = "renamed to `HintTarget`")]
pub type Hinted = crate::HintTarget;

#[doc(hidden)]
#[deprecated(note = "renamed to `TimeRange`")]
pub type Span = crate::TimeRange;

#[doc(hidden)]
#[deprecated(note = "renamed to `apply_policy`")]
pub fn handling(object: &model::Object) -> crate::ApplyPolicy {
    crate::apply_policy(object)
}

impl Linked<'_> {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `providers_of`")]
    pub fn supply(&self, import: &Import) -> Providers<'_> {
        self.providers_of(import)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `suspended_waits`")]
    pub fn held(&self) -> Vec<SuspendedWait> {
        self.suspended_waits()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `partition_possible_producers`")]
    pub fn doubts(&self, import: usize) -> (Vec<usize>, Vec<usize>) {
        self.partition_possible_producers(import)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `possible_producers`")]
    pub fn suspects(&self, place: &ClusterResourceRef) -> Vec<usize> {
        self.possible_producers(place)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `possible_producers_of`")]
    pub fn suspects_of(&self, import: &Import) -> Vec<usize> {
        self.possible_producers_of(import)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `producers_of`")]
    pub fn makers(&self, import: &Import) -> Vec<usize> {
        self.producers_of(import)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `describe_import`")]
    pub fn demand(&self, import: &Import) -> EcoString {
        self.describe_import(import)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `failed_producer`")]
    pub fn lost(&self, import: &Import) -> Option<usize> {
        self.failed_producer(import)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `exhausted_retries`")]
    pub fn overruns(&self) -> Vec<RetriesExhausted> {
        self.exhausted_retries()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `source_latency`")]
    pub fn pickup(&self, component: usize) -> SourceLatency {
        self.source_latency(component)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `describe_component`")]
    pub fn described(&self, at: usize) -> EcoString {
        self.describe_component(at)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `possible_crd_creators`")]
    pub fn may_define(&self, import: &Import) -> Vec<usize> {
        self.possible_crd_creators(import)
    }
}

impl Linked<'_> {
    #[doc(hidden)]
    #[deprecated(note = "any kind can have a sibling; findings name it")]
    pub fn other_issuer_kind(&self, import: &Import) -> Option<&'static str> {
        let sibling = self.sibling_kind(import)?;
        ["Issuer", "ClusterIssuer"]
            .into_iter()
            .find(|kind| sibling == *kind)
    }
}
