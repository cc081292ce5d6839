//! The presentation of new and existing findings in a comparison with a base revision.

use lint::{Severity, Status};

use crate::entry::Entry;
use crate::resolved::{Finding, Standing};

/// Returns the rule's name, followed by the finding's status if it has one.
pub(crate) fn labelled_name(finding: &Finding) -> String {
    match finding.status {
        Some(Status::New) => format!("{} (new)", finding.name),
        Some(Status::Existing) => format!("{} (existing)", finding.name),
        _ => finding.name.to_owned(),
    }
}

/// Whether a finding is shown only with `-v`. The effects of a change are always shown.
pub(crate) fn is_hidden(finding: Standing) -> bool {
    finding.severity == Severity::Info && finding.status != Some(Status::Transition)
}

/// Returns the suffix that splits the total of errors and warnings into new and existing ones.
pub(crate) fn breakdown(entries: &[Entry<'_>]) -> String {
    let findings = entries.iter().map(Entry::finding);
    let counted = findings.filter(|it| it.status.is_some() && it.severity > Severity::Info);
    let (existing, new): (Vec<_>, Vec<_>) = counted.partition(|it| it.is_existing());
    if existing.is_empty() && new.is_empty() {
        return String::new();
    }
    format!(" ({} new, {} existing)", new.len(), existing.len())
}
