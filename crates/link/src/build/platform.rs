//! Finds the platform that provides a resource.

use crate::build::linked::Linked;
use crate::types::{Need, ProviderEvidence};

impl Linked<'_> {
    /// Returns the evidence that the cluster's distribution or cloud provides a resource.
    pub(crate) fn platform_provider(&self, _need: Need<'_>) -> Option<ProviderEvidence> {
        None
    }
}
