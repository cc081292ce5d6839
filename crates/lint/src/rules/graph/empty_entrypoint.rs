//! FL-G015: an entrypoint has no objects.

use link::Linked;

use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-G015",
    name: "empty-entrypoint",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "an entrypoint has no objects, so nothing is checked",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let [root] = linked.world.components.as_slice() else {
        return;
    };
    if linked.world.standalone || !root.is_rendered() || !root.objects().is_empty() {
        return;
    }

    // The transition rules report a change that empties an entrypoint.
    let base = sink.change().and_then(|change| change.base.component(0));
    if base.is_some_and(|root| !root.objects().is_empty()) {
        return;
    }

    let path = match linked.world.entrypoint.as_str() {
        "" => ".",
        path => path,
    };
    sink.report([0], message!("entrypoint `{path}` has no objects"))
        .key(path)
        .at(root.span())
        .detail("nothing was checked")
        .help(
            "an entrypoint is the directory that you passed to `flux bootstrap --path`; if this is \
             it, check its `kustomization.yaml`, `.sourceignore` and `.gitignore`",
        )
        .done();
}
