//! Operators that create a namespace for each tenant or project.

use crate::entry::{Entry, Fact, NAMESPACE, Name};

const SAME_NAME: &[Fact] = &[Fact::Creates(NAMESPACE, Name::Own)];

pub(super) const ENTRIES: &[Entry] = &[
    Entry::Kinds("hnc.x-k8s.io", &["SubnamespaceAnchor"], SAME_NAME),
    Entry::Kinds("kargo.akuity.io", &["Project"], SAME_NAME),
    Entry::Kinds("kubeflow.org", &["Profile"], SAME_NAME),
    Entry::Kinds(
        "security.giantswarm.io",
        &["Organization"],
        &[Fact::Creates(NAMESPACE, Name::Prefix("org-"))],
    ),
];
