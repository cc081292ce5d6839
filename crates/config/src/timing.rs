//! The `timing` section.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::{Duration, Error, Spanned};

/// Settings of the timing analysis.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Timing {
    /// The time budget for a bootstrap from an empty cluster. FL-T100 reports an error if the
    /// worst case exceeds it.
    #[serde(default)]
    pub max_bootstrap_bound: Option<Spanned<Duration>>,
    /// An alias of `controllers.requeueDependency`, which takes precedence.
    #[serde(default)]
    pub dependency_requeue: Option<Spanned<Duration>>,
    /// The fraction of the worst-case time at which one component counts as dominant, between 0
    /// and 1. Default: 0.4.
    #[serde(default)]
    #[schemars(range(min = 0, max = 1))]
    pub dominant_share: Option<Spanned<f64>>,
}

impl Timing {
    /// Rejects values that are out of range.
    pub(crate) fn check(&self) -> Result<(), Error> {
        match self.dominant_share {
            Some(share) if !(0.0..=1.0).contains(&share.value) => Err(Error::new(format!(
                "{} is not between 0 and 1",
                share.value
            ))
            .at(share.span)
            .under_key("dominantShare")
            .under_key("timing")),
            _ => Ok(()),
        }
    }
}
