//! The effect of reconciling a head revision on a cluster that runs the base revision.
//!
//! [`Transition::new`] pairs the components and objects of two renderings of an entrypoint, and
//! follows each deletion through Flux objects, Namespaces and CRDs.

mod build;
mod compat;
mod deletion;
mod effects;
mod gap;
mod inactive;
mod intermediate;
mod policy;
mod remediation;
mod restart;
mod revision;
mod risk;
mod sides;
mod types;
mod update;
mod upgrade;

use types::{Doubt, InactiveDeletion};

#[allow(deprecated)]
pub use compat::holds_data;
pub use policy::{is_crd, is_namespace, prunes_with_old_spec, reinstall_reason};
pub use types::{
    Cascade, Compared, ComponentPair, Fate, Pair, Removal, Retention, Side, Transition, Uncompared,
};

/// Items for fluxlint's own crates. They are not part of the public API.
#[doc(hidden)]
pub mod internal {
    pub use crate::build::{IsEdited, compare};
    pub use crate::deletion::deleted_with;
    pub use crate::effects::{Edits, Effects, Releases, Rollout};
    pub use crate::gap::{Gap, Weight};
    pub use crate::inactive::{inactive_deletions, inactive_risk, is_inactive, unbuilt_deletion};
    pub use crate::intermediate::{Intermediate, Lag, Late};
    pub use crate::policy::{
        BUILD_FIELDS, KEEP, created_by, forces, hides_data, keeps_pruning, may_hold_data,
        may_recreate, release_name, removed_by_operator, renames_only_chart, unapplied_mark,
    };
    pub use crate::remediation::Remediation;
    pub use crate::restart::{has_random_template, replaces_pods, rolls_out};
    pub use crate::risk::{Risk, data_at_risk, data_at_risk_with_failures};
    pub use crate::sides::Sides;
    pub use crate::types::{Doubt, InactiveDeletion};
    pub use crate::update::{
        ChartNote, ChartUpdate, EditedFile, ImageDescription, ImageLookup, ImageUpdate, OtherEdit,
        Updates, VersionUpdate,
    };
    pub use crate::upgrade::{Upgrade, is_applied, is_recreated, regenerated, runs_on_upgrade};
}
