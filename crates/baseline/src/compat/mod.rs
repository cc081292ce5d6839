//! Deprecated names and the file format of earlier releases.

pub(crate) mod version1;

use lint::Finding;
use yaml::SourceMap;

use crate::{Baseline, Matching};

impl Matching<'_> {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `suppress`")]
    pub fn leave_out(&mut self, findings: &mut Vec<Finding>, source_map: &SourceMap) {
        self.suppress(findings, source_map);
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `suppressed`")]
    pub fn left_out(&self) -> usize {
        self.suppressed()
    }
}

impl Baseline {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `keep_unchecked`")]
    pub fn keep_unseen(&mut self, old: &Baseline, checked: impl Fn(&str) -> bool) {
        self.keep_unchecked(old, checked);
    }
}
