//! FL-D009: a change adds `prune: disabled` to a manifest that Flux does not apply.

use ecow::eco_format;
use link::Deployed;
use transition::internal::{KEEP, Sides, unapplied_mark};

use crate::checks::removal::annotate_command;
use crate::message::message;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D009",
    name: "ineffective-protection",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a change adds `prune: disabled` to a manifest that Flux does not apply",
    check: |_, sink| sink.check_change(check),
};

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let (prune, disabled) = KEEP;
    let is_protected = |version: Deployed<'_>| version.object.is_marked(prune, disabled);

    for Sides { base, head } in change.edited_manifests() {
        if is_protected(base) || !is_protected(head) {
            continue;
        }
        let Some((key, value)) = unapplied_mark(head.object) else {
            continue;
        };

        let name = phrases::object(head.identity());
        let message = message!("`prune: disabled` does not reach the existing {name}");
        let mark = ["annotations", "labels"]
            .iter()
            .find_map(|field| head.field(&["metadata", field, prune]));
        sink.report([head.owner()], message)
            .key(head.identity())
            .object(head.identity())
            .at(mark.unwrap_or(&head.object.node).span)
            .detail(eco_format!(
                "Flux does not update an object with `{key}: {value}`, so it still deletes it \
                 when it leaves Git"
            ))
            .help(eco_format!("run `{}`", annotate_command(head.object)))
            .done();
    }
}
