//! The results of a check, from which reports are rendered.

use ecow::EcoString;
use link::{Timing, UnusedExternal};
use yaml::Span;

use crate::{Evidence, Finding};

/// The result of checking one entrypoint.
#[derive(Clone, Debug, Default)]
pub struct EntrypointResult {
    /// The Kubernetes release that the entrypoint was checked against.
    pub kube_release: Option<EcoString>,
    /// The findings, in any order.
    pub findings: Vec<Finding>,
    /// The bootstrap timing, if it could be computed.
    pub timing: Option<Timing>,
    /// The number of `externals` entries.
    pub externals: usize,
    /// The `externals` entries that nothing requires.
    pub unused_externals: Vec<UnusedExternal>,
    /// The number of findings suppressed by the baseline.
    pub left_out: usize,
}

/// A message about the run itself, such as a configuration key that has no effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    /// The message, as one sentence.
    pub message: EcoString,
    /// The location that the message refers to.
    pub span: Option<Span>,
}

/// Whether the problem of a finding can keep a component from becoming ready. Two owners of one
/// object, backends, assertions and slowness block nothing.
pub fn may_block(finding: &Finding) -> bool {
    let harmless = [
        "FL-A001", "FL-A002", "FL-C002", "FL-G003", "FL-R011", "FL-R017",
    ];
    finding.evidence != Evidence::Advice && !harmless.contains(&finding.rule)
}
