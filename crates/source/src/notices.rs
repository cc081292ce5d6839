//! Remarks on fetches that succeeded in spite of a problem.

use std::collections::{BTreeMap, BTreeSet};

use ecow::{EcoString, eco_format};

use crate::{Error, Fetcher, lock};

/// The notices of a run.
#[derive(Default)]
pub(crate) struct Notices {
    /// The first error of each host for which a cached copy was used.
    outages: BTreeMap<EcoString, EcoString>,
    others: BTreeSet<EcoString>,
}

impl Fetcher {
    /// Returns the notices so far, each once.
    #[doc(hidden)]
    pub fn notices(&self) -> Vec<EcoString> {
        let notices = lock(&self.notices);
        let outages = notices.outages.values().map(|summary| {
            eco_format!("{summary}, so its cached content is used and may be out of date")
        });
        let others = notices.others.iter().cloned().chain(self.client.notices());
        outages.chain(others).collect()
    }

    /// Records a notice. It must not contain credentials.
    pub(crate) fn notice(&self, text: EcoString) {
        lock(&self.notices).others.insert(text);
    }

    /// Records that a cached copy is used because of a temporary error.
    pub(crate) fn notice_outage(&self, error: &Error) {
        let host = error.host().unwrap_or_default().into();
        let mut notices = lock(&self.notices);
        notices.outages.entry(host).or_insert(error.summary());
    }
}
