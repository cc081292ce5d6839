//! Decides when to request the reconciliation of sources, Kustomizations and HelmReleases.

mod assess;
mod entry;
mod object;
mod plan;
mod planner;
mod release;

pub use object::{Health, Key, Kind, Observation};
pub use plan::{Declined, Plan};
pub use planner::{Action, Event, Planner};
