//! FL-V011: a release sets a value that its chart does not read.

use ecow::{EcoString, eco_format};
use link::Linked;
use model::Problem;
use yaml::Span;

use crate::suggest::nearest;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, legacy, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-V011",
    name: "unread-value",
    severity: Severity::Info,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "a HelmRelease sets a chart value that no template, subchart or schema reads",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for (at, component) in linked.world.components.iter().enumerate() {
        for problem in &component.problems {
            if let Problem::UnreadValues { keys, read } = problem {
                report(linked, at, keys, read, sink);
            }
        }
    }
}

fn report(
    linked: &Linked<'_>,
    at: usize,
    keys: &[(EcoString, Span)],
    read: &[EcoString],
    sink: &mut Sink<'_>,
) {
    let Some((_, span)) = keys.first() else {
        return;
    };
    let names: Vec<&EcoString> = keys.iter().map(|(key, _)| key).collect();
    let mut report = sink
        .report(
            [at],
            eco_format!(
                "`{}` sets {}, which its chart does not read",
                linked.name(at),
                phrases::list(&names)
            ),
        )
        .key(linked.name(at))
        .key(legacy::names(&names))
        .at(*span);
    for (key, span) in keys.iter().skip(1) {
        report = report.detail_at(eco_format!("`{key}` is set here"), *span);
    }
    let known = read.iter().map(EcoString::as_str);
    let near = names.iter().find_map(|key| nearest(key, known.clone()));
    let help: EcoString = match near {
        Some(near) => eco_format!("did you mean `{near}`?"),
        None => "remove the value, or look up the correct key in the chart's values.yaml".into(),
    };
    report.help(help).done();
}
