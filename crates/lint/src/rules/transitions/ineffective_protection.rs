//! FL-D009: a change adds `prune: disabled` to a manifest that Flux does not apply.

use ecow::eco_format;
use link::Linked;
use model::Object;
use transition::internal::{KEEP, unapplied_mark};

use crate::removal::annotate_command;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D009",
    name: "ineffective-protection",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a change adds `prune: disabled` to a manifest that Flux does not apply",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(change) = sink.change() else { return };
    let is_kept = |object: &Object| object.is_marked(KEEP.0, KEEP.1);
    for pair in change
        .transition
        .paired
        .iter()
        .filter(|pair| pair.is_changed)
    {
        if let Some((_, old)) = change.old(pair.base)
            && let Some(new) = linked.world.object(pair.head)
            && is_kept(new)
            && !is_kept(old)
            && let Some((key, value)) = unapplied_mark(new)
        {
            let name = phrases::object(&new.identity);
            let message = eco_format!("`prune: disabled` does not reach the existing {name}");
            let at = ["annotations", "labels"]
                .iter()
                .find_map(|field| new.node.path(&["metadata", field, KEEP.0]));
            sink.report([pair.head.component().index()], message)
                .key(&new.identity)
                .object(&new.identity)
                .at(at.map_or(new.node.span, |node| node.span))
                .detail(eco_format!(
                    "Flux does not update an object with `{key}: {value}`, so it still deletes it when it leaves Git"
                ))
                .help(eco_format!("run `{}`", annotate_command(new)))
                .done();
        }
    }
}
