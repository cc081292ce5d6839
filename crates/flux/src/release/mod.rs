//! Loads the chart of a HelmRelease and renders it, as source-controller and helm-controller do.

pub(crate) mod chart;
pub(crate) mod compose;
mod sharing;
