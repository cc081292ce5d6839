//! FL-D041: an update should not merge by itself.

use catalog::internal::Size;
use rustc_hash::FxHashSet;

use crate::checks::updates;
use crate::message::message;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D041",
    name: "needs-approval",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "an update should not merge by itself",
    check: |_, sink| sink.check_change(check),
};

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    // Several containers of a component often share one image.
    let mut seen = FxHashSet::default();
    for update in updates::list(change.compared()) {
        let size = match update.size {
            Some(Size::Major) => Some("is a major version"),
            Some(Size::Downgrade) => Some("is a downgrade"),
            Some(Size::Unknown) => Some("has no version that shows its size"),
            Some(Size::Digest | Size::Patch | Size::Minor) | None => None,
        };
        let unchecked = update.unchecked.is_some().then_some("was not checked");
        let reasons = [size, update.caution, unchecked].into_iter().flatten();
        let reasons: Vec<_> = reasons.collect();
        if reasons.is_empty() || !seen.insert((update.component, update.name.clone())) {
            continue;
        }

        let version = update.to.split('@').next().unwrap_or_default();
        let message = message!(
            "the update of `{}` to `{version}` {}",
            update.name,
            phrases::join(&reasons)
        );
        let help = if size.is_some() || update.caution.is_some() {
            "read its release notes before it merges"
        } else {
            "list a private image in `images.verify` in an earlier change; for `--offline`, run \
             `fluxlint vendor --images`"
        };

        let at = update.component.index();
        sink.report([at], message)
            .key(change.head.name(at))
            .key(&update.name)
            .key(&update.to)
            .at(update.span)
            .help(help)
            .done();
    }
}
